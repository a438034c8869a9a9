package lifecycle

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/webhook/event"
)

const (
	renewInterval = 20 * time.Second
	// leaseTime outlasts the minute in which a session can resume, even if its node died just before a renewal.
	leaseTime = renewInterval + 65*time.Second
	// maxLeases bounds the leases that wait to be sent, and those that a node witnesses.
	maxLeases = 1 << 17
)

// Lease tells a witness that a node serves a participant or, without a session, somebody in a meeting.
type Lease struct {
	event.Data
	Ended bool `json:"ended,omitempty"`
}

func (t *Tracker) send(l Lease) {
	if !t.passive && len(t.unsent) < maxLeases {
		t.unsent[subject(l.Data)] = l
	}
}

// SetPassive stops or resumes leases and checks. The current leases are ended, or their witness would report everybody as lost.
func (t *Tracker) SetPassive(passive bool) {
	if passive {
		for _, d := range t.served {
			t.send(Lease{Data: d, Ended: true})
		}
		clear(t.checks)
	}
	t.passive = passive
	t.renewAt = time.Time{}
}

// Leases returns the leases to send now. With renew, because the witness has changed, they include all current ones.
func (t *Tracker) Leases(now time.Time, renew bool) []Lease {
	if renew || !now.Before(t.renewAt) {
		t.renewAt = now.Add(renewInterval)
		for _, d := range t.served {
			t.send(Lease{Data: d})
		}
	}
	leases := slices.Collect(maps.Values(t.unsent))
	clear(t.unsent)
	return leases
}

// Witness takes a peer's leases.
func (t *Tracker) Witness(now time.Time, leases []Lease) {
	for _, l := range leases {
		id := subject(l.Data)
		switch c := t.checks[id]; {
		case len(id) != len(room.DeriveID()), c != nil && c.isOwn():
		case l.Ended:
			delete(t.checks, id)
		case c != nil || len(t.checks) < maxLeases:
			t.checks[id] = &check{data: l.Data, due: now.Add(leaseTime)}
		}
	}
}
