package liveness

import (
	"net/netip"
	"testing"
	"time"
)

// sparsePair returns a pair in which media flows from a to b, and a function that lets it flow on.
func sparsePair(t *testing.T) (*pair, func(d time.Duration, source netip.AddrPort)) {
	p := newPair(t, true, true)
	p.a.w.AllowSparse(p.now, true)
	p.b.w.AllowSparse(p.now, true)
	flow := func(d time.Duration, source netip.AddrPort) {
		p.a.addr = source
		for range d / time.Millisecond {
			p.a.w.OnMediaSent(p.now)
			p.a.w.Tick(p.now, 0)
			p.b.w.OnMediaFrom(p.now, source)
			p.run(time.Millisecond)
		}
	}
	flow(2*time.Second, addrA)
	return p, flow
}

func TestMediaShowsANewPath(t *testing.T) {
	p, flow := sparsePair(t)
	for port := range uint16(5) {
		moved := netip.AddrPortFrom(addrA.Addr(), port+1)
		flow(45*time.Millisecond, moved)
		if got := p.b.w.Path(); got != moved {
			t.Errorf("path %v, want %v", got, moved)
		}
	}
}

func TestMediaHidesNoBadPath(t *testing.T) {
	for name, worsen := range map[string]func(p *pair){
		"jitter": func(p *pair) { p.b.delay += 60 * time.Millisecond },
		"loss":   func(p *pair) { p.a.lose = func(b Heartbeat) bool { return b.Sequence%4 == 0 } },
	} {
		p, flow := sparsePair(t)
		p.a.sent = 0
		flow(2*time.Second, addrA)
		steady := p.a.sent
		worsen(p)
		flow(2*time.Second, addrA)
		if after := p.a.sent - steady; steady != 10 || after < 15 {
			t.Errorf("%s: %d heartbeats before, %d after", name, steady, after)
		}
	}
}

func TestHeartbeatsWaitForMediaOnlyOnASteadyPath(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		mediaAt, want time.Duration // after a heartbeat
		lossy         bool
	}{
		"too early": {mediaAt: 17 * ms, want: 25 * ms},
		"in time":   {mediaAt: 18 * ms, want: 18 * ms},
		"loss":      {mediaAt: 17 * ms, want: 20 * ms, lossy: true},
	} {
		p := newPair(t, true, true)
		p.run(2*time.Second + c.mediaAt)
		if c.lossy {
			p.a.w.OnMediaLost(p.now)
		}
		p.a.w.OnMediaSent(p.now)
		if got := p.a.w.Next().Sub(start) - 2*time.Second; got != c.want {
			t.Errorf("%s: the next heartbeat follows after %v, want %v", name, got, c.want)
		}
		p.run(100 * ms)
		p.a.sent = 0
		p.run(time.Second)
		if p.a.sent != 50 {
			t.Errorf("%s: %d heartbeats a second after the media, want 50", name, p.a.sent)
		}
	}
}
