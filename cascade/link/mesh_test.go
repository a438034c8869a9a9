package link

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestFullMesh links ten nodes with each other, uses every link, and prints what an idle one costs.
func TestFullMesh(t *testing.T) {
	tier.Sim(t)
	simulate(t, 10, func(t *testing.T, r *rig) {
		runtime.GC()
		var before runtime.MemStats
		runtime.ReadMemStats(&before)
		r.mesh(false)
		took := r.linked(5*time.Second, r.nodes...)
		links := len(r.nodes) * (len(r.nodes) - 1) / 2
		time.Sleep(2 * time.Second)
		for _, a := range r.nodes {
			for _, b := range r.nodes {
				if a == b {
					continue
				}
				if !a.e.Send(b.name(), 1, wire.Claim{Room: "r"}) || !a.e.SendMedia(b.name(), Audio, []byte("x")) {
					t.Fatal("not sent")
				}
			}
		}
		within(t, time.Second, "frames and media", func() bool {
			for _, n := range r.nodes {
				if n.frameCount() != len(r.nodes)-1 || n.mediaCount() != len(r.nodes)-1 {
					return false
				}
			}
			return true
		})
		time.Sleep(10 * time.Second)
		synctest.Wait()
		runtime.GC()
		var after runtime.MemStats
		runtime.ReadMemStats(&after)
		t.Logf("%d links after %v; for each end of a link %d bytes of heap, %.1f goroutines", links, took,
			(after.HeapAlloc-before.HeapAlloc)/uint64(2*links), float64(runtime.NumGoroutine())/float64(2*links))
		packets, bytes := r.traffic()
		const minutes = 5
		time.Sleep(minutes * time.Minute)
		morePackets, moreBytes := r.traffic()
		each := float64(2 * links * minutes * 60)
		t.Logf("an idle link: %.2f packets and %.0f bytes a second in each direction", float64(morePackets-packets)/each, float64(moreBytes-bytes)/each)
		if each := float64(moreBytes-bytes) / each; each > 150 {
			t.Error("an idle link uses too much bandwidth")
		}
		for _, n := range r.nodes {
			if got := n.takeEvents(); len(got) != 2*(len(r.nodes)-1) {
				t.Errorf("%d events", len(got))
			}
			if n.logged() != "" {
				t.Errorf("log %q", n.logged())
			}
		}
	})
}

// traffic returns what arrived in all directions.
func (r *rig) traffic() (packets, bytes uint64) {
	for _, a := range r.nodes {
		for _, b := range r.nodes {
			if a != b {
				s := r.net.Stats(a.host, b.host)
				packets += s.Delivered
				bytes += s.Bytes
			}
		}
	}
	return packets, bytes
}

// TestHeartbeatsAlone prints what a pair of members costs that has no link.
func TestHeartbeatsAlone(t *testing.T) {
	for name, media := range map[string]bool{"slow": false, "fast": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 2, func(t *testing.T, r *rig) {
				r.net.SetDefault(simnet.Link{Delay: 40 * time.Millisecond, MTU: minPacketSize - 1}) // too narrow for QUIC
				r.mesh(media)
				time.Sleep(10 * time.Second)
				packets, bytes := r.traffic()
				time.Sleep(time.Minute)
				morePackets, moreBytes := r.traffic()
				rate := float64(morePackets-packets) / 120
				t.Logf("%.1f packets and %.0f bytes a second in each direction", rate, float64(moreBytes-bytes)/120)
				if want := map[bool]float64{false: 1, true: 50}[media]; rate < 0.9*want || rate > 1.1*want {
					t.Errorf("%v heartbeats a second", rate)
				}
			})
		})
	}
}

func TestOldAndNewVersion(t *testing.T) {
	for which := range 2 {
		simulate(t, 2, func(t *testing.T, r *rig) {
			old, now := r.nodes[which], r.nodes[1-which]
			now.stop()
			now.oldest = wire.Version
			now.newest = wire.Version + 1
			now.start()
			r.mesh(false)
			r.linked(2*time.Second, old, now)
			state := wire.LinkState{Seq: 1, Rows: []wire.LinkRow{{Node: old.name(), RTT: time.Millisecond, Loss: 7, Up: true}}}
			if !old.e.Send(now.name(), 0, state) || !now.e.Send(old.name(), 0, state) {
				t.Fatal("not sent")
			}
			within(t, time.Second, "frames", func() bool { return old.frameCount() == 1 && now.frameCount() == 1 })
			for _, n := range r.nodes {
				if f := n.receivedFrames()[0].(wire.LinkState); f.Rows[0] != state.Rows[0] {
					t.Errorf("%+v, want %+v", f, state)
				}
			}
			if got, want := now.report(old).FramesOut.Bytes, len(wire.AppendFramed(nil, state, wire.Version)); got != uint64(want) {
				t.Errorf("%d bytes were sent, want %d", got, want)
			}
			if old.report(now).Version != wire.Version || now.report(old).Version != wire.Version {
				t.Error("the negotiated version is not the common one")
			}
		})
	}
}

// TestLongUptime runs a link until its certificates have been renewed.
func TestLongUptime(t *testing.T) {
	tier.Sim(t)
	if testing.Short() {
		t.Skip("days of heartbeats are minutes under the race detector; the plain run has them")
	}
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		r.mesh(false)
		r.linked(2*time.Second, a, b)
		for range 2 {
			first, _ := a.e.Certificate()
			time.Sleep(13 * time.Hour)
			if next, _ := a.e.Certificate(); !next.Leaf.NotAfter.After(first.Leaf.NotAfter) {
				t.Error("the certificate was not renewed")
			}
			if !a.linked(b) {
				t.Error("the link is down")
			}
			a.setPeers(false)
			time.Sleep(time.Second)
			a.setPeers(false, b)
			r.linked(2*time.Second, a, b)
		}
	})
}
