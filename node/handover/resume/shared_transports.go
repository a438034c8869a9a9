package resume

import (
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// sharedTransport is a local transport whose keys have been sent to a standby.
type sharedTransport struct {
	protector    session.Protector
	session      *stream.Session
	reservations standby.Reservations
	sharedAt     time.Time
}

func (t *sharedTransport) updateCeilings() { t.protector.SetCeilings(t.reservations.Ceilings()) }

// sharedTransports keeps each shared transport below the ceilings of its records. It tracks a transport until that ends, also while the
// session has no standby.
type sharedTransports struct {
	mu         sync.Mutex
	byEndpoint map[room.EndpointID][]*sharedTransport
}

func newSharedTransports() *sharedTransports {
	return &sharedTransports{byEndpoint: make(map[room.EndpointID][]*sharedTransport)}
}

// reserve leaves the SRTP indices from a record's ceilings on to its standby. It reports whether the record may be sent.
func (ts *sharedTransports) reserve(now time.Time, p *standbyRecord) bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if !p.ceilings.IsZero() && !ts.addCeilings(now, p) {
		return false
	}
	for _, t := range ts.byEndpoint[p.session.Endpoint()] {
		switch {
		case t.session != p.session:
		case t.protector == p.protector:
			t.reservations.Add(now, p.standby, p.replicator.LastUpdate(), p.ceilings)
		default: // the record replaces one with the keys of t
			t.reservations.Add(now, p.standby, p.replicator.LastUpdate(), session.Ceilings{})
		}
	}
	return true
}

func (ts *sharedTransports) addCeilings(now time.Time, p *standbyRecord) bool {
	if p.protector == nil {
		return false
	}
	endpoint := p.session.Endpoint()
	all := ts.byEndpoint[endpoint]
	i := slices.IndexFunc(all, func(t *sharedTransport) bool { return t.protector == p.protector })
	if i < 0 {
		ts.byEndpoint[endpoint] = append(all, &sharedTransport{protector: p.protector, session: p.session, sharedAt: now})
	} else if all[i].reservations.IsFull() {
		return false
	}
	return p.protector.AddCeilings(p.ceilings)
}

// handleAck raises the ceilings after an acknowledgement, which may come from a former standby.
func (ts *sharedTransports) handleAck(now time.Time, sess *stream.Session, from identity.Name, sum uint64) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for _, t := range ts.byEndpoint[sess.Endpoint()] {
		if t.session == sess {
			t.reservations.HandleAck(now, from, sum)
			t.updateCeilings()
		}
	}
}

// tick forgets the transports that have ended, and releases expired reservations whose client is still here.
func (ts *sharedTransports) tick(now time.Time, departed []identity.Name) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for endpoint, all := range ts.byEndpoint {
		all = slices.DeleteFunc(all, func(t *sharedTransport) bool { return !t.protector.Connected() })
		if len(all) == 0 {
			delete(ts.byEndpoint, endpoint)
			continue
		}
		ts.byEndpoint[endpoint] = all
		for _, t := range all {
			if t.reservations.Expire(now, departed) {
				t.probeClient()
			}
		}
	}
}

func (t *sharedTransport) probeClient() {
	contact := t.session.Probe()
	t.reservations.HandleClient(standby.Client{MediaAt: t.protector.LastUplink(), SignallingAt: contact.AckedAt, ResumedAt: contact.ResumedAt})
	t.updateCeilings()
}

// standbys returns the nodes for which SRTP indices of a participant are reserved.
func (ts *sharedTransports) standbys(endpoint room.EndpointID) (nodes []identity.Name) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for _, t := range ts.byEndpoint[endpoint] {
		if t.protector.Connected() {
			nodes = append(nodes, t.reservations.Standbys()...)
		}
	}
	return nodes
}

// isSilent reports whether a session has a shared transport that has received nothing since a time.
func (ts *sharedTransports) isSilent(address string, since time.Time) bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for _, all := range ts.byEndpoint {
		if t := all[len(all)-1]; t.session.TokenAddress() == address {
			return t.sharedAt.Before(since) && t.protector.LastUplink().Before(since) // it may have just moved here
		}
	}
	return false
}
