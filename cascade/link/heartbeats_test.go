package link

import (
	"context"
	"errors"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

func TestBlockedHandlerStarvesNoHeartbeats(t *testing.T) {
	simulate(t, 4, func(t *testing.T, r *rig) {
		a, dying, flapping, healthy := r.nodes[0], r.nodes[1], r.nodes[2], r.nodes[3]
		r.mesh(true)
		time.Sleep(time.Second)
		a.takeEvents()
		a.stall.Store(int64(4 * time.Second))
		r.cutPair(a, dying, true)
		for range 3 {
			time.Sleep(500 * time.Millisecond)
			r.cutPair(a, flapping, true)
			time.Sleep(200 * time.Millisecond)
			r.cutPair(a, flapping, false)
		}
		time.Sleep(3 * time.Second)
		wantOutages(t, a, healthy, 0)
		wantOutages(t, a, flapping, 3)
		if diff := cmp.Diff([]string{"dead", "dead", "alive"}, a.takeEvents()); diff != "" {
			t.Error(diff)
		}
	})
}

func wantOutages(t *testing.T, a, b *node, want uint64) {
	t.Helper()
	if atA, atB := a.report(b).Outages, b.report(a).Outages; atA != want || atB != want {
		t.Errorf("the ends count %d and %d outages, want %d", atA, atB, want)
	}
}

const sparseDelay = 60 * time.Millisecond

// stream sends a packet at each interval until it is stopped.
func (n *node) stream(to *node, size int, interval time.Duration) (stop func()) {
	return background(context.Background(), func(ctx context.Context) {
		for sleep(ctx, interval) {
			n.e.SendMedia(to.name(), Audio, make([]byte, size))
		}
	})
}

// wantBeats counts each node's heartbeats for a second.
func wantBeats(t *testing.T, least, most int64, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		n.beats.Store(0)
	}
	time.Sleep(time.Second)
	for i, n := range nodes {
		if got := n.beats.Load(); got < least || got > most {
			t.Errorf("node %d sends %d heartbeats a second, want %d to %d", i, got, least, most)
		}
	}
}

// Each case begins with media from a to b that has replaced the heartbeats in that direction.
func TestSparseHeartbeats(t *testing.T) {
	oneWayOutage := func(t *testing.T, from, to *node) {
		from.rig.net.Cut(from.host, to.host)
		within(t, sparseDelay+81*time.Millisecond, "death", func() bool { return !to.report(from).Alive })
		within(t, sparseDelay+21*time.Millisecond, "the other end", func() bool { return !from.report(to).Alive })
		from.rig.net.Mend(from.host, to.host)
		within(t, 2*sparseDelay+81*time.Millisecond, "life", func() bool { return from.report(to).Alive })
	}
	for name, c := range map[string]struct {
		outages uint64
		run     func(t *testing.T, a, b *node, stop func())
	}{
		"media is cut":    {1, func(t *testing.T, a, b *node, _ func()) { oneWayOutage(t, a, b) }},
		"feedback is cut": {1, func(t *testing.T, a, b *node, _ func()) { oneWayOutage(t, b, a) }},
		"media ends": {0, func(t *testing.T, a, b *node, stop func()) {
			stop()
			wantBeats(t, 40, 51, a, b)
		}},
		"one voice each way, with jitter": {0, func(t *testing.T, a, b *node, stop func()) {
			stop()
			a.rig.net.SetDefault(simnet.Link{Delay: sparseDelay, Jitter: 5 * time.Millisecond})
			defer a.stream(b, 100, 20*time.Millisecond)()
			defer b.stream(a, 100, 20*time.Millisecond)()
			wantBeats(t, 4, 7, a, b)
		}},
		"one end does not agree": {0, func(t *testing.T, a, b *node, _ func()) {
			a.e.SetPeers([]Peer{{Name: b.name(), Addrs: []netip.AddrPort{b.addr}, Media: true, Watched: true}})
			wantBeats(t, 45, 52, a, b)
			if age := time.Since(a.e.Contact(b.name()).Confirmed); age > 2*sparseDelay+40*time.Millisecond {
				t.Errorf("confirmed %v ago", age)
			}
		}},
		"loss": {0, func(t *testing.T, a, b *node, _ func()) {
			a.rig.net.SetDefault(simnet.Link{Delay: sparseDelay, Loss: 0.03})
			within(t, 5*time.Second, "loss", func() bool { return a.report(b).Carrier.Lost > 0 })
			wantBeats(t, 40, 52, a, b)
		}},
		"congestion": {0, func(_ *testing.T, a, _ *node, _ func()) {
			a.rig.net.SetDefault(simnet.Link{Delay: sparseDelay, Rate: 1e6})
			time.Sleep(2 * time.Second)
		}},
		"black hole": {0, func(_ *testing.T, a, b *node, stop func()) {
			stop()
			defer a.stream(b, 1160, 5*time.Millisecond)()
			a.rig.net.SetDefault(simnet.Link{Delay: sparseDelay, MTU: minPacketSize})
			time.Sleep(time.Second)
		}},
		"new media connection": {0, func(_ *testing.T, a, b *node, _ func()) { a.e.link(b.name()).media.renew() }},
		"new link, just after a heartbeat": {0, func(t *testing.T, a, b *node, _ func()) {
			a.beats.Store(0)
			within(t, time.Second, "a heartbeat", func() bool { return a.beats.Load() > 0 })
			time.Sleep(sparseDelay)
			b.e.link(a.name()).fail(codeOverflow, errors.New("test"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 2, func(t *testing.T, r *rig) {
				a, b := r.nodes[0], r.nodes[1]
				r.net.SetDefault(simnet.Link{Delay: sparseDelay})
				r.mesh(true)
				time.Sleep(5 * time.Second)
				stop := a.stream(b, 1000, 7*time.Millisecond)
				defer stop()
				time.Sleep(200 * time.Millisecond)
				wantBeats(t, 4, 6, a)
				c.run(t, a, b, stop)
				time.Sleep(time.Second)
				wantOutages(t, a, b, c.outages)
			})
		})
	}
}

func TestSendAllAndChangedLinks(t *testing.T) {
	simulate(t, 3, func(t *testing.T, r *rig) {
		a, b, c := r.nodes[0], r.nodes[1], r.nodes[2]
		r.mesh(false)
		time.Sleep(2 * time.Second)
		a.e.SendAll([]identity.Name{b.name(), "unknown", c.name()}, 0, wire.Claim{Room: "r"})
		within(t, time.Second, "frames", func() bool { return b.frameCount() == 1 && c.frameCount() == 1 })
		a.e.AppendChanged(nil)
		r.cutPair(a, c, true)
		time.Sleep(4 * time.Second)
		want := []Quality{{Name: c.name(), Media: true, RTT: 80 * time.Millisecond, MinRTT: 80 * time.Millisecond}}
		if diff := cmp.Diff(want, a.e.AppendChanged(nil), cmp.Comparer(func(x, y time.Duration) bool {
			return (x - y).Abs() < time.Millisecond
		})); diff != "" {
			t.Error(diff)
		}
	})
}

func TestAudioTakesHeartbeatsAndFeedbackAlong(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		a.e.SetPeers([]Peer{{Name: b.name(), Addrs: []netip.AddrPort{b.addr}, Media: true, Watched: true}})
		b.e.SetPeers([]Peer{{Name: a.name(), Addrs: []netip.AddrPort{a.addr}, Media: true, Watched: true}})
		time.Sleep(5007 * time.Millisecond)
		defer a.stream(b, 100, 20*time.Millisecond)()
		time.Sleep(1001 * time.Millisecond) // just after a packet has left, and another has arrived
		take := func() int64 { return a.beats.Swap(0) + b.beats.Swap(0) }
		take()
		var between, along int64
		for range 50 {
			time.Sleep(18 * time.Millisecond)
			between += take()
			time.Sleep(2 * time.Millisecond)
			along += take()
		}
		if between+along != 100 || between > 2 { // QUIC's own rare packets take heartbeats along too
			t.Errorf("%d heartbeats leave with the audio, and %d between its packets", along, between)
		}
	})
}

func TestFormerMemberGetsNoHeartbeats(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		r.mesh(true)
		time.Sleep(1010 * time.Millisecond)
		r.nodes[0].e.SetPeers(nil)
		wantBeats(t, 0, 0, r.nodes[0])
	})
}
