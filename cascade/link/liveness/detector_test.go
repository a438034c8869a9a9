package liveness

import (
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const ms = time.Millisecond

func TestAliveWhenBothReceive(t *testing.T) {
	p := newPair(t, false, false)
	p.run(10 * time.Second)
	// Both send at 0 and receive at 40 ms. The Receiving flag reaches the other at 80 ms.
	want := []event{{80 * ms, Alive}}
	if diff := cmp.Diff([][]event{want, want}, [][]event{p.a.events, p.b.events}); diff != "" {
		t.Error(diff)
	}
	if p.a.sent < 11 || p.a.sent > 12 {
		t.Errorf("%d heartbeats in ten seconds", p.a.sent)
	}
	if rtt, minRTT := p.a.w.RTT(p.now); rtt != 80*ms || minRTT != 80*ms || p.a.w.Loss() != 0 {
		t.Errorf("RTT %v, minimum %v, loss %v", rtt, minRTT, p.a.w.Loss())
	}
}

func TestFastWhenOneWantsIt(t *testing.T) {
	p := newPair(t, true, false)
	p.run(10 * time.Second)
	if p.a.sent < 495 || p.a.sent > 505 || p.b.sent < 490 || p.b.sent > 505 {
		t.Errorf("%d and %d heartbeats", p.a.sent, p.b.sent)
	}
	p.a.w.Configure(p.now, false, nil)
	a, b := p.a.sent, p.b.sent
	p.run(10 * time.Second)
	if a, b = p.a.sent-a, p.b.sent-b; a < 18 || a > 22 || b < 18 || b > 24 {
		t.Errorf("%d and %d heartbeats at the slow rate", a, b)
	}
	if len(p.a.events)+len(p.b.events) != 2 {
		t.Errorf("%v %v", p.a.events, p.b.events)
	}
}

func TestTimeout(t *testing.T) {
	cases := map[string]struct {
		fast bool
		want time.Duration // from the last heartbeat that arrives to death
	}{
		"slow": {false, 3 * time.Second},
		"fast": {true, 80 * ms},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			p := newPair(t, c.fast, c.fast)
			p.run(20*time.Second + ms) // the last heartbeats were sent at 20 s and arrive 40 ms later
			p.a.events, p.b.events = nil, nil
			p.a.lose = func(Heartbeat) bool { return true }
			p.b.lose = p.a.lose
			p.run(10 * time.Second)
			want := []event{{20*time.Second + 40*ms + c.want, Dead}}
			if diff := cmp.Diff([][]event{want, want}, [][]event{p.a.events, p.b.events}); diff != "" {
				t.Fatal(diff)
			}
			p.a.events, p.b.events = nil, nil
			p.a.lose, p.b.lose = nil, nil
			healed := p.now.Sub(start)
			p.run(5 * time.Second)
			if len(p.a.events) != 1 || len(p.b.events) != 1 {
				t.Fatalf("%v %v", p.a.events, p.b.events)
			}
			// At the fast rate: 40 ms for three heartbeats, 40 ms in flight, 40 ms for the reply, and the rest of an interval.
			limit := time.Second + 120*ms
			if c.fast {
				limit = 150 * ms
			}
			if took := p.a.events[0].After - healed; took > limit {
				t.Errorf("alive %v after healing", took)
			}
		})
	}
}

// After a request for the fast rate, a dead peer is detected quickly and a live one stays alive.
func TestFastRateRequest(t *testing.T) {
	for name, c := range map[string]struct {
		cut  bool
		want []event
	}{
		"dead":  {true, []event{{20*time.Second + 500*ms + 2*80*ms + maxFastTimeout, Dead}}},
		"alive": {false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t, false, false)
			p.run(20*time.Second + 100*ms) // the last heartbeats have arrived
			p.a.events = nil
			p.b.lose = func(Heartbeat) bool { return c.cut }
			p.run(400 * ms)
			p.a.w.Configure(p.now, true, []netip.AddrPort{addrB})
			p.run(time.Second)
			if diff := cmp.Diff(c.want, p.a.events); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestRecoveryAtFastRate(t *testing.T) {
	p := newPair(t, true, true)
	p.run(5 * time.Second)
	p.a.dropIncoming = true
	p.run(5 * time.Second)
	p.a.dropIncoming = false
	received := 0
	for !p.a.w.Receiving() && received < 10 {
		before := p.a.w.received
		p.run(ms)
		received += int(p.a.w.received - before)
	}
	if received != recoveryHeartbeats {
		t.Errorf("receiving after %d heartbeats, want %d", received, recoveryHeartbeats)
	}
}

func TestTimeoutAdaptsToJitter(t *testing.T) {
	var g intervalStats
	if g.timeout() != 80*ms {
		t.Errorf("initial timeout %v", g.timeout())
	}
	for range 100 {
		g.add(20 * ms)
	}
	if g.timeout() != 80*ms || g.mean != 20*ms {
		t.Errorf("timeout %v for a steady peer, mean %v", g.timeout(), g.mean)
	}
	for i := range 100 {
		g.add(time.Duration(i%2) * 40 * ms)
	}
	if g.timeout() < 120*ms || g.timeout() > 160*ms {
		t.Errorf("timeout %v for a jittery peer, want about 20+6*20 ms", g.timeout())
	}
	for range 100 {
		g.add(time.Second)
	}
	if g.timeout() != 250*ms {
		t.Errorf("timeout %v for a very slow peer", g.timeout())
	}
}

func TestMediaResetsTimeout(t *testing.T) {
	p := newPair(t, true, true)
	p.run(5 * time.Second)
	p.a.events = nil
	p.b.lose = func(Heartbeat) bool { return true }
	p.b.dropIncoming = true
	for range 100 {
		p.a.w.OnMedia(p.now)
		p.run(50 * ms)
	}
	if len(p.a.events) != 0 {
		t.Errorf("%v while media arrives", p.a.events)
	}
	last := p.now.Add(-50 * ms).Sub(start)
	p.run(time.Second)
	if diff := cmp.Diff([]event{{last + 80*ms, Dead}}, p.a.events); diff != "" {
		t.Error(diff)
	}
}

// Both ends detect a one-way outage. The one that still receives learns it from the flags.
func TestOneDirectionCut(t *testing.T) {
	p := newPair(t, true, true)
	p.run(5*time.Second + ms)
	p.a.events, p.b.events = nil, nil
	p.a.lose = func(Heartbeat) bool { return true } // b receives nothing
	p.run(time.Second)
	at := 5*time.Second + 40*ms + 80*ms
	if diff := cmp.Diff([][]event{{{at + 40*ms, Dead}}, {{at, Dead}}}, [][]event{p.a.events, p.b.events}); diff != "" {
		t.Error(diff)
	}
	if !p.a.w.Receiving() || p.b.w.Receiving() {
		t.Error("Receiving does not match the direction of the outage")
	}
}

func TestLateTickGrace(t *testing.T) {
	p := newPair(t, true, true)
	p.run(5 * time.Second)
	w := p.a.w
	now := p.now.Add(300 * ms) // the process was stalled
	w.Tick(now, 290*ms)
	if _, changed := w.State(); changed {
		t.Error("declared dead without a grace period")
	}
	if w.Next().After(now.Add(40 * ms)) {
		t.Errorf("next at %v", w.Next().Sub(now))
	}
	w.Tick(now.Add(40*ms), 0)
	if s, changed := w.State(); !changed || s != Dead {
		t.Error("not dead after the grace period")
	}
}

func TestReplay(t *testing.T) {
	p := newPair(t, false, false)
	var kept []Heartbeat
	p.b.lose = func(b Heartbeat) bool { kept = append(kept, b); return false }
	p.run(20 * time.Second)
	p.b.lose = func(Heartbeat) bool { return true }
	p.run(10 * time.Second)
	if p.a.w.Receiving() {
		t.Fatal("still receiving")
	}
	for _, b := range kept {
		if p.a.w.Receive(p.now, addrB, &b) {
			t.Errorf("replayed heartbeat %d was accepted", b.Sequence)
		}
	}
	if p.a.w.Receiving() {
		t.Error("replayed heartbeats revived the peer")
	}

	// A node that started later accepts them, but they echo none of its own.
	later := p.now.Add(time.Hour)
	fresh := NewDetector(later, NewClock(later), nameA, nameB, 3)
	for _, b := range kept {
		fresh.Receive(later, addrB, &b)
		fresh.Tick(later, 0)
		if s, _ := fresh.State(); s != Dead {
			t.Fatal("alive because of heartbeats to an earlier run")
		}
	}
}

func TestRestartWithClockSetBack(t *testing.T) {
	p := newPair(t, false, false)
	p.run(20 * time.Second)
	p.a.w.lastSent += uint64(time.Hour.Microseconds()) // the previous clock was an hour ahead
	p.b.w = NewDetector(p.now, NewClock(p.now), nameB, nameA, 77)
	p.b.w.Configure(p.now, false, []netip.AddrPort{addrA})
	p.run(5 * time.Second)
	if s := p.a.w.LastState(); s != Alive || p.a.w.Started() != 77 {
		t.Errorf("%v, started %d", s, p.a.w.Started())
	}
}

func TestPathFollowsThePeer(t *testing.T) {
	p := newPair(t, false, false)
	other := netip.MustParseAddrPort("10.0.0.9:1")
	p.run(5 * time.Second)
	if got := p.a.w.Targets(nil); !cmp.Equal(got, []netip.AddrPort{addrB}, cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })) {
		t.Fatalf("targets %v", got)
	}
	beat := func(from netip.AddrPort) {
		b := p.b.w.Send(p.now)
		b.Sent += uint64(p.now.UnixNano() % 1000)
		p.a.w.Receive(p.now, from, &b)
	}
	p.now = p.now.Add(500 * ms)
	beat(other)
	if p.a.w.Path() != addrB {
		t.Error("one stray heartbeat moved the path")
	}
	for range 4 {
		p.now = p.now.Add(time.Second)
		p.a.w.Tick(p.now, 0)
		beat(other)
	}
	if p.a.w.Path() != other {
		t.Error("the path stayed at the silent address")
	}
	p.b.lose = func(Heartbeat) bool { return true }
	p.run(5 * time.Second)
	if got := len(p.a.w.Targets(nil)); got != 2 {
		t.Errorf("%d targets for a silent peer, want both addresses", got)
	}
}

func TestLoss(t *testing.T) {
	p := newPair(t, true, true)
	n := 0
	p.a.lose = func(Heartbeat) bool { n++; return n%10 == 0 }
	p.run(60 * time.Second)
	if l := p.a.w.Loss(); l < 0.08 || l > 0.12 {
		t.Errorf("loss %.3f, want 0.1", l)
	}
	if l := p.b.w.Loss(); l != 0 {
		t.Errorf("loss %.3f in the other direction", l)
	}
	before := p.a.w.Loss()
	p.a.lose = func(Heartbeat) bool { return true }
	p.run(5 * time.Second)
	p.a.lose = nil
	p.run(200 * ms)
	if l := p.a.w.Loss(); l > before {
		t.Errorf("loss %.3f includes an outage", l)
	}
}

func TestMinRTTWindow(t *testing.T) {
	p := newPair(t, false, false)
	p.run(20 * time.Second)
	p.a.delay = 90 * ms
	p.run(9 * time.Second)
	if rtt, minRTT := p.a.w.RTT(p.now); minRTT != 80*ms || rtt <= 80*ms {
		t.Errorf("RTT %v, minimum %v", rtt, minRTT)
	}
	p.run(5 * time.Second)
	if _, minRTT := p.a.w.RTT(p.now); minRTT != 130*ms {
		t.Errorf("minimum RTT %v after the old one expired", minRTT)
	}
}

// A node of wire version 18 dials only on request.
func TestEveryHeartbeatRequestsALink(t *testing.T) {
	p := newPair(t, false, false)
	for range 3 {
		if p.a.w.Send(p.now).Flags&WantsLink == 0 {
			t.Error("the heartbeat requests no link")
		}
		p.run(5 * time.Second)
	}
}

func TestDeadPeerGetsSlowRate(t *testing.T) {
	p := newPair(t, true, true)
	p.b.lose = func(Heartbeat) bool { return true }
	p.run(31 * time.Second)
	sent := p.a.sent
	p.run(10 * time.Second)
	if n := p.a.sent - sent; n > 11 {
		t.Errorf("%d heartbeats in ten seconds to a peer that has long been dead", n)
	}
}

// A node that is always late still notices a death.
func TestGraceEnds(t *testing.T) {
	w := NewDetector(time.Unix(1e9, 0), NewClock(time.Unix(1e9, 0)), nameA, nameB, 1)
	now := time.Unix(1e9, 0)
	w.receiving, w.peerReceiving, w.lastActivity = true, true, now
	ticks := 0
	for now = now.Add(time.Minute); w.receiving && ticks < 100; now = now.Add(100 * ms) {
		w.Tick(now, 60*ms)
		ticks++
	}
	if ticks != maxGraces+1 {
		t.Errorf("dead after %d late ticks, want %d", ticks, maxGraces+1)
	}
}
