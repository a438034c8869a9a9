package handover

import (
	"math"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// Candidates returns the candidates of an edge, for another node to offer.
func Candidates(e *edge.Edge) []wire.Candidate {
	var all []wire.Candidate
	for _, c := range e.Candidates() {
		all = append(all, wire.Candidate{Addr: c.Addr, Priority: c.Priority, Foundation: c.Foundation})
	}
	return all
}

// jingleCandidates raises the priorities of a node's candidates above those of any lower rank. A standby needs a higher
// rank than its holder, because Firefox follows no other nomination. No later offer may have a lower rank than the pair
// in use, because Chromium does not check pairs that are worse than a working one.
func jingleCandidates(candidates []wire.Candidate, rank uint32) []focus.Candidate {
	const rankStep = 16 << 8 // the local preferences of 16 addresses (RFC 8445 5.1.2.1)
	var all []focus.Candidate
	for _, c := range candidates {
		priority := min(uint64(c.Priority)+uint64(rank)*rankStep, math.MaxInt32)
		all = append(all, focus.Candidate{Foundation: c.Foundation, Protocol: "udp", Priority: uint32(priority), Addr: c.Addr, Type: "host"})
	}
	return all
}

// jingleTransport returns the transport to signal to a client for an ICE session at another node.
func jingleTransport(f wire.Prepared, rank uint32) focus.Transport {
	return focus.Transport{
		Ufrag: f.Ufrag, Pwd: f.Pwd, Fingerprint: f.Fingerprint, Socket: f.Socket, SCTP: f.SCTP, Candidates: jingleCandidates(f.Candidates, rank),
	}
}
