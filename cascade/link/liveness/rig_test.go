package liveness

import (
	"cmp"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

var (
	start = time.Date(2026, 8, 1, 12, 0, 0, 0, time.UTC)
	addrA = netip.MustParseAddrPort("10.0.0.1:7947")
	addrB = netip.MustParseAddrPort("10.0.0.2:7947")
)

const nameA, nameB = identity.Name("aaaaaaaaaa"), identity.Name("bbbbbbbbbb")

// end is one of two nodes that monitor each other.
type end struct {
	w            *Detector
	addr         netip.AddrPort
	dropIncoming bool // nothing arrives
	lose         func(b Heartbeat) bool
	delay        time.Duration // of incoming heartbeats
	sent         int
	events       []event
}

// event is a change of state, and when.
type event struct {
	After time.Duration
	State State
}

// flight is a heartbeat in flight.
type flight struct {
	at time.Time
	to *end
	b  Heartbeat
}

// pair simulates two nodes and their path in virtual time.
type pair struct {
	t        *testing.T
	now      time.Time
	a, b     *end
	inFlight []flight
	clock    Clock
}

func newPair(t *testing.T, fastA, fastB bool) *pair {
	p := &pair{t: t, now: start, clock: NewClock(start)}
	p.a = &end{w: NewDetector(start, p.clock, nameA, nameB, 1), addr: addrA, delay: 40 * time.Millisecond}
	p.b = &end{w: NewDetector(start, p.clock, nameB, nameA, 2), addr: addrB, delay: 40 * time.Millisecond}
	p.a.w.Configure(start, fastA, []netip.AddrPort{addrB})
	p.b.w.Configure(start, fastB, []netip.AddrPort{addrA})
	return p
}

func (p *pair) run(d time.Duration) {
	p.t.Helper()
	until := p.now.Add(d)
	for steps := 0; ; steps++ {
		if steps > 1e6 {
			p.t.Fatal("virtual time does not advance")
		}
		next := until
		for _, e := range []*end{p.a, p.b} {
			if at := e.w.Next(); at.Before(next) {
				next = at
			}
		}
		if len(p.inFlight) > 0 && p.inFlight[0].at.Before(next) {
			next = p.inFlight[0].at
		}
		if next.After(p.now) {
			p.now = next
		}
		if !p.now.Before(until) {
			return
		}
		for len(p.inFlight) > 0 && !p.inFlight[0].at.After(p.now) {
			f := p.inFlight[0]
			p.inFlight = p.inFlight[1:]
			if !f.to.dropIncoming {
				f.to.w.Receive(p.now, p.other(f.to).addr, &f.b)
			}
		}
		for _, e := range []*end{p.a, p.b} {
			p.step(e)
		}
	}
}

func (p *pair) other(e *end) *end {
	if e == p.a {
		return p.b
	}
	return p.a
}

func (p *pair) step(e *end) {
	e.w.Tick(p.now, 0)
	if s, changed := e.w.State(); changed {
		e.events = append(e.events, event{p.now.Sub(start), s})
	}
	if !e.w.Due(p.now) {
		return
	}
	b := e.w.Send(p.now)
	e.sent++
	if e.lose != nil && e.lose(b) {
		return
	}
	to := p.other(e)
	p.inFlight = append(p.inFlight, flight{p.now.Add(to.delay), to, b})
	slices.SortStableFunc(p.inFlight, func(a, b flight) int { return cmp.Compare(a.at.UnixNano(), b.at.UnixNano()) })
}
