package conference

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/broadcast"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// allHands is a broadcast from node 0. Every other node has one viewer and no participant.
type allHands struct {
	*wan
	screens  map[int]*screen // by node
	vanished map[int]bool
}

// screen records the video that a viewer of the broadcast gets.
type screen struct {
	viewer
	w         *wan
	admission *broadcast.Admission
}

func (s *screen) WriteRTCP([]byte) error { return nil }

func (s *screen) WriteRTP(h *rtp.Header, payload []byte) error {
	if id, ok := idOf(payload); ok && h.SSRC == 2 {
		s.w.locked(func() { s.arrivals[id] = time.Now() })
	}
	return nil
}

// newAllHands has only the presenter.
func newAllHands(w *wan) *allHands {
	w.sender = w.nodes[0].client()
	w.sender.threeLayers = true
	w.sender.join()
	wait(time.Second)
	w.keyframes[0] = true
	return &allHands{w, make(map[int]*screen), make(map[int]bool)}
}

func startAllHands(w *wan) *allHands {
	a := newAllHands(w)
	w.sender.commandBroadcast("start")
	for _, i := range w.otherNodes() {
		admission, err := w.nodes[i].viewers.Watch(w.t.Context(), testRoom, broadcast.Viewer{})
		w.must(err)
		a.screens[i] = &screen{viewer{arrivals: make(map[packetID]time.Time)}, w, admission}
		_, err = admission.Audience().Add(a.screens[i], audience.Formats{
			Audio: audience.Stream{SSRC: 1, Formats: sfu.DefaultFormats[:1]},
			Video: audience.Stream{SSRC: 2, RTX: 3, Formats: sfu.DefaultFormats[1:]},
		})
		w.must(err)
	}
	w.play(6 * time.Second)
	return a
}

// freeze plays for a while, and returns the longest freeze of any viewer.
func (a *allHands) freeze() (longest time.Duration) {
	first := a.frame - 20
	a.play(4 * time.Second)
	a.locked(func() {
		for node, s := range a.screens {
			freeze, _ := s.stalls(2, 1, first, a.frame-20, func(frame int) bool { return a.keyframes[frame] })
			longest = max(longest, freeze)
			if s.arrivals[packetID{2, a.frame - 20}].IsZero() {
				a.t.Errorf("the viewer at node %d has no video", node)
			}
		}
	})
	return longest
}

// crossings counts the copies of a recent packet that were sent to each region from another, directly or via a backup.
func (a *allHands) crossings(layer int) (direct, backups map[string]int) {
	direct, backups = make(map[string]int), make(map[string]int)
	a.locked(func() {
		for _, hop := range a.copies[packetID{layer, a.frame - 20}] {
			switch to := a.regions[hop[len(hop)-1]]; {
			case to == a.regions[hop[0]]:
			case a.vanished[hop[len(hop)-1]]: // its subscriptions last until the link times out
			case len(hop) == 2:
				direct[to]++
			default:
				backups[to]++
			}
		}
	})
	return direct, backups
}

func (a *allHands) wantOneCopyPerRegion() {
	a.t.Helper()
	want := make(map[string]int)
	for _, region := range slices.Compact(slices.Clone(a.regions))[1:] {
		want[region] = 1
	}
	for layer := range wanAudio + 1 {
		direct, backups := a.crossings(layer)
		isRedundant := layer == wanAudio && maps.Equal(backups, want)
		if !maps.Equal(direct, want) || len(backups) > 0 && !isRedundant {
			a.t.Fatalf("layer %d enters the regions %v times, and %v times through backups", layer, direct, backups)
		}
	}
}

var ingressLosses = map[string]func(*allHands, int){
	"vanishes": func(a *allHands, i int) {
		a.nodes[i].host.Close()
		a.vanished[i] = true
	},
	"stops": func(a *allHands, i int) { go a.stop(a.nodes[i]) },
	"drains": func(a *allHands, i int) {
		a.must(a.nodes[i].mesh.SetDraining(true))
		go func() {
			a.nodes[i].rooms.AwaitHandOff(a.t.Context())
			a.stop(a.nodes[i])
		}()
	},
	"loses its last viewer": func(a *allHands, i int) { a.screens[i].admission.Release() },
}

// loseIngress takes away the ingress of a node's region, and returns the longest freeze of the other viewers.
func (a *allHands) loseIngress(how string, node int) time.Duration {
	ingress := a.path(node)[1]
	ingressLosses[how](a, ingress)
	delete(a.screens, ingress)
	freeze := a.freeze()
	if freeze >= time.Second {
		a.t.Errorf("the ingress %s: viewers freeze for %v", how, freeze)
	}
	a.wantOneCopyPerRegion()
	return freeze
}

func TestViewersShareAnIngress(t *testing.T) {
	tier.Sim(t)
	inWAN(t, []string{"eu", "us", "us", "us", "us"}, func(t *testing.T, w *wan) {
		a := startAllHands(w)
		a.wantOneCopyPerRegion()
		if freeze := a.loseIngress("loses its last viewer", 1); freeze > 100*time.Millisecond {
			t.Errorf("a planned change freezes viewers for %v", freeze)
		}
		a.loseIngress("vanishes", slices.Min(slices.Collect(maps.Keys(a.screens))))
	})
}

// A node of version 18 elects among the nodes with participants, and neither sends nor reads wire.Receiving.
func TestIngressBesideAnOlderNode(t *testing.T) {
	tier.Sim(t)
	inWAN(t, []string{"eu", "us", "us", "us"}, func(t *testing.T, w *wan) {
		w.locked(func() { w.older = w.nodes[1].key.Name() })
		a := startAllHands(w)
		w.wantPath(0, 1)
		w.wantEntries(2, "us", 2)
		w.nodes[1].client().join()
		if freeze := a.freeze(); freeze > 100*time.Millisecond {
			t.Errorf("viewers freeze for %v", freeze)
		}
		w.wantPath(0, 1, 2)
		a.wantOneCopyPerRegion()
	})
}

type fullStore struct{ *memoryStore }

func (fullStore) Ready() error { return errors.New("the disk is full") }

func TestRecordersShareAnIngress(t *testing.T) {
	tier.Sim(t)
	inWAN(t, []string{"eu", "us", "us"}, func(t *testing.T, w *wan) {
		stores := w.giveStores(1, 2)
		w.nodes[0].recorder.Store = fullStore{stores[0]}
		a := newAllHands(w)
		w.sender.askJibri("start")
		w.play(6 * time.Second)
		for node := 1; node <= 2; node++ {
			if !stores[node].has(1) || w.path(node) == nil {
				t.Fatalf("node %d does not record the sender", node)
			}
		}
		for _, layer := range []int{2, wanAudio} {
			direct, _ := a.crossings(layer)
			if direct["us"] != 1 {
				t.Errorf("layer %d enters the region %d times", layer, direct["us"])
			}
		}
	})
}
