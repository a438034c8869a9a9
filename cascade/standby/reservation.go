package standby

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
)

const (
	// maxReservations exceeds the records that a holder sends while the oldest waits for its expiry.
	maxReservations = 256
	// maxTransit is how long the packets of a client that has left may still arrive.
	maxTransit = 2 * time.Second
	// revivedLifetime is how long a revived transport keeps its keys without hearing its client.
	revivedLifetime = 30 * time.Second
)

// Update identifies a value that a [Replicator] has sent.
type Update struct {
	Sum     uint64
	IsDelta bool
}

// reservation is a record that may be revived with its keys, or may have been.
type reservation struct {
	standby  identity.Name
	sum      uint64
	chain    int // shared by a full value and the deltas that follow it
	ceilings session.Ceilings

	sentAt    time.Time
	storedAt  time.Time // when it was acknowledged, and until then sentAt
	expiredAt time.Time // when the holder noticed that the keys are no longer lent; zero until then
}

func (r *reservation) isExpired() bool { return !r.expiredAt.IsZero() }

func (r *reservation) expire(now time.Time) {
	if !r.isExpired() {
		r.expiredAt = now
	}
}

// Reservations are the SRTP indices that a holder has left to the standbys of one transport. The zero value is empty.
type Reservations struct {
	list  []reservation // oldest first
	chain int
}

// IsFull reports whether no further record may be sent.
func (rs *Reservations) IsFull() bool { return len(rs.list) >= maxReservations }

// Add notes a record that is about to be sent.
func (rs *Reservations) Add(now time.Time, to identity.Name, u Update, c session.Ceilings) {
	if !u.IsDelta {
		rs.chain++
	}
	rs.list = append(rs.list, reservation{standby: to, sum: u.Sum, chain: rs.chain, ceilings: c, sentAt: now, storedAt: now})
}

// HandleAck releases the records that a standby has replaced by deltas. Those that a full value has replaced may have been lent before, so
// they only expire.
func (rs *Reservations) HandleAck(now time.Time, from identity.Name, sum uint64) {
	first, last := -1, -1
	for i := range rs.list {
		r := &rs.list[i]
		if r.standby != from || r.sum != sum {
			continue
		}
		r.storedAt = now
		r.expiredAt = time.Time{}
		if first < 0 {
			first = i
		}
		last = i
	}
	if first < 0 {
		return
	}
	for i := range first {
		if r := &rs.list[i]; r.standby == from {
			r.expire(now)
		}
	}
	chain := rs.list[last].chain
	if rs.list[first].chain != chain { // a full value repeats the checksum of a delta, which may have failed
		return
	}
	begin := slices.IndexFunc(rs.list, func(r reservation) bool { return r.chain == chain })
	rs.list = slices.Delete(rs.list, begin, last)
}

// Expire notes the records that are too old to be lent with keys, or whose standby has left the cluster. It reports whether any record awaits
// [Reservations.HandleClient].
func (rs *Reservations) Expire(now time.Time, departed []identity.Name) bool {
	for i := range rs.list {
		r := &rs.list[i]
		if now.Sub(r.storedAt) >= maxRecordAge || slices.Contains(departed, r.standby) {
			r.expire(now)
		}
	}
	rs.list = slices.DeleteFunc(rs.list, func(r reservation) bool { return r.isExpired() && r.ceilings.IsZero() })
	return slices.ContainsFunc(rs.list, func(r reservation) bool { return r.isExpired() })
}

// Client is a client's latest activity at its holder.
type Client struct {
	MediaAt, SignallingAt time.Time
	ResumedAt             time.Time
}

// HandleClient releases the expired records that the client has not followed: both its media and its signalling are still at the holder.
func (rs *Reservations) HandleClient(c Client) {
	rs.list = slices.DeleteFunc(rs.list, func(r reservation) bool {
		heardAfter := func(t time.Time) bool { return c.MediaAt.After(t) && c.SignallingAt.After(t) }
		if !r.isExpired() || !heardAfter(r.expiredAt.Add(maxTransit)) {
			return false
		}
		if c.ResumedAt.Before(r.sentAt) {
			return true
		}
		// The client may have tried another node first, where a revived transport still waits for it.
		return heardAfter(c.ResumedAt.Add(revivedLifetime)) || heardAfter(r.expiredAt.Add(revivedLifetime))
	})
}

// Ceilings returns the ceilings that the holder must stay below.
func (rs *Reservations) Ceilings() []session.Ceilings {
	all := make([]session.Ceilings, len(rs.list), len(rs.list)+1)
	for i := range rs.list {
		all[i] = rs.list[i].ceilings
	}
	return all
}

// Standbys returns the nodes that indices are reserved for, once per record.
func (rs *Reservations) Standbys() (nodes []identity.Name) {
	for _, r := range rs.list {
		if !r.ceilings.IsZero() {
			nodes = append(nodes, r.standby)
		}
	}
	return nodes
}
