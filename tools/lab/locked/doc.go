// Package locked tests who is in a meeting and who moderates it while real node processes fail or are replaced.
//
// Each node has a network namespace behind one router. The clients are those of package participant, with tickets and five audio
// packets a second, so that many meetings run side by side. A verdict rests only on what the clients have received.
package locked
