package backchannel

import (
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
)

const (
	sumInterval = 5 * time.Second
	// settleTime after the last new ballot, a node with another checksum has missed something.
	settleTime = 2 * time.Second
	// maxDifference is how long checksums may differ while viewers go on voting.
	maxDifference = 3 * sumInterval
)

// repair gives the ballots to the nodes that have joined the room late or have missed a frame.
type repair struct {
	*part.Room
	hub *Hub

	due       time.Time // zero while no poll is open to viewers
	changedAt time.Time
	differing map[identity.Name]time.Time // since when
}

func (r *repair) setRunning(now time.Time, on bool) {
	switch {
	case !on:
		r.due = time.Time{}
		r.differing = nil
	case r.due.IsZero():
		r.due = now
		r.differing = map[identity.Name]time.Time{}
	}
}

func (r *repair) sum() (sum uint64) {
	r.hub.withLedger(func(l ledger) { sum = l.sum() })
	return sum
}

// tick reports whether it has sent the checksum.
func (r *repair) tick(now time.Time) bool {
	if !part.IsDue(r.due, now) {
		return false
	}
	r.due = now.Add(sumInterval)
	maps.DeleteFunc(r.differing, func(node identity.Name, _ time.Time) bool { return !r.Peers.IsHolder(node) })
	r.Peers.Broadcast(wire.ViewerInput{Room: r.JID, Sum: r.sum()})
	return true
}

func (r *repair) handleSum(now time.Time, from identity.Name, sum uint64) {
	if r.due.IsZero() || sum == r.sum() {
		delete(r.differing, from)
		return
	}
	if r.differing[from].IsZero() {
		r.differing[from] = now
	}
	isSettled := now.Sub(r.changedAt) >= settleTime && r.hub.waitingSince().IsZero()
	if isSettled || now.Sub(r.differing[from]) >= maxDifference {
		delete(r.differing, from)
		all := wire.ViewerInput{Room: r.JID}
		r.hub.withLedger(func(l ledger) { all.Ballots = l.export(r.Repairs(from)) })
		send(r.Room, from, all)
	}
}
