// Package scale tests what large clusters cost. The tests named TestScale run at full size, print their figures, and
// are part of make bench and make long.
//
// Up to 50 whole nodes run in virtual time, where the tests count. CPU time and traffic at 200 nodes are measured at
// one real process among stand-ins (tools/standin).
package scale
