// Package interpreters tests interpreters' channels with real RTP, in whole clusters and virtual time. It contains only tests.
//
// Clients are 15 ms from the nodes, and the nodes 50 ms from each other. A listener asks for the microphones of its language as
// the page does. Every packet names its sender, and all is judged at the clients. The long tier has 100 listeners.
package interpreters
