package conference

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestEachLayerEntersEachRegionOnce(t *testing.T) {
	tier.Sim(t)
	regions := twelveNodes
	if testing.Short() {
		regions = regions[:6]
	}
	inWAN(t, regions, func(t *testing.T, w *wan) {
		w.meet(w.otherNodes()...)
		check := func(what string, top int) {
			t.Helper()
			w.lossless(what, 1500*time.Millisecond)
			for first := 3; first < len(regions); first += 3 {
				w.wantEntries(2, w.regions[first], top)
				w.wantEntries(layerAt(first), w.regions[first], 1)
				w.wantEntries(1-layerAt(first), w.regions[first], 0)
			}
			w.wantEntries(2, "eu", 0)
		}
		check("with ingress nodes", 1)
		w.locked(func() { w.hideRegions = true })
		w.lossless("to direct routes", 3*time.Second)
		check("control, nodes without regions", 2)
	})
}

// TestIngressIsReplaced: the next node in the hash order takes over, without loss unless the ingress dies.
func TestIngressIsReplaced(t *testing.T) {
	tier.Sim(t)
	for name, remove := range map[string]func(w *wan, n *clusterNode, v *viewer){
		"drains": func(w *wan, n *clusterNode, _ *viewer) {
			w.must(n.mesh.SetDraining(true))
			go func() {
				n.rooms.AwaitHandOff(w.t.Context())
				n.host.Close()
			}()
			w.lossless("drain", 4*time.Second)
		},
		"leaves the room": func(w *wan, n *clusterNode, v *viewer) {
			v.send(`<presence type="unavailable" to="` + testRoom + `/` + string(v.id) + `" xmlns="jabber:client"/>`)
			w.lossless("leave", 4*time.Second)
			if len(n.rooms.Reports(w.t.Context())) > 0 {
				w.t.Error("the empty room stays open")
			}
		},
		"dies": func(w *wan, n *clusterNode, _ *viewer) {
			n.host.Close()
			p := w.during(func() { w.play(4 * time.Second) })
			w.t.Log(p)
			if p.lostVideo+p.duplicates > 0 || p.freeze > 500*time.Millisecond {
				w.t.Error("want all video once, within 500 ms")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWAN(t, []string{"eu", "us", "us", "us"}, func(t *testing.T, w *wan) {
				w.meet(1, 2, 3)
				ingress := w.path(1)[1]
				v := w.viewers[ingress-1]
				w.viewers = slices.Delete(w.viewers, ingress-1, ingress)
				remove(w, w.nodes[ingress], v)
				a, b := w.path(1+ingress%3), w.path(1+(ingress+1)%3)
				if a[1] == ingress || a[1] != b[1] {
					t.Errorf("paths %v and %v after node %d", a, b, ingress)
				}
			})
		})
	}
}

// TestIngressTakesADetour: a cut link of an ingress makes paths of four nodes, and no second copy.
func TestIngressTakesADetour(t *testing.T) {
	tier.Sim(t)
	for name, regions := range map[string][]string{
		"through the origin's region": {"eu", "us", "us", "eu"},
		"through its own leaf":        {"eu", "us", "us", "us"},
	} {
		t.Run(name, func(t *testing.T) {
			inWAN(t, regions, func(t *testing.T, w *wan) {
				w.meet(1, 2, 3)
				ingress := w.path(1)[1]
				w.cut(0, ingress)
				p := w.during(func() { w.play(3 * time.Second) })
				t.Log(p)
				if p.duplicates > 0 || p.freeze > 500*time.Millisecond {
					t.Error("want no duplicate, and video within 500 ms")
				}
				relay := w.path(ingress)[1]
				leaf := 6 - ingress - relay
				w.wantPath(0, relay, ingress, leaf)
				w.wantEntries(2, "us", 1)
				w.net.Heal()
				w.lossless("return", 6*time.Second)
				w.wantPath(0, ingress, leaf)
				w.wantEntries(2, "us", 1)
			})
		})
	}
}

// TestHandOverBetweenRegions: a viewer and then the sender move while an ingress is in use.
func TestHandOverBetweenRegions(t *testing.T) {
	tier.Sim(t)
	inWAN(t, []string{"eu", "us", "us", "eu", "us"}, func(_ *testing.T, w *wan) {
		w.meet(1, 2, 3)
		ingress := w.path(1)[1]
		v := w.viewers[ingress-1]
		_, wants, err := v.rig.rooms.Media(w.t.Context(), testRoom, v.id)
		w.must(err)
		w.must(w.nodes[4].rooms.Expect(testRoom, v.id, wants, time.Now().Add(time.Minute), func() {}))
		w.play(time.Second)
		w.handOver(v.client, 4)
		w.lossless("the last viewer leaves the ingress", 3*time.Second)
		move := func(to, maxRevisits int) {
			w.handOver(w.sender, to)
			w.lossless("hand-over", time.Second)
			w.locked(func() {
				t.Logf("to node %d: %d packets revisit a node", to, w.revisits)
				if w.revisits <= maxRevisits {
					w.revisits = 0
				}
			})
			w.lossless("after the hand-over", 2*time.Second)
		}
		move(3, 0)
		w.wantEntries(2, "us", 1)
		// The new origin was a leaf. Until its ingress has switched, the three nodes form a ring: one RTT of packets, in four streams.
		move(4, 16)
		w.wantPath(4, 3-ingress)
		w.wantPath(4, 3)
	})
}

func (w *wan) handOver(c *client, to int) {
	from := identity.Name(c.rig.rooms.cfg.Node)
	tap := c.rig.transport(c).tap
	released, err := c.rig.rooms.HandOver(w.t.Context(), testRoom, c.id, w.nodes[to].key.Name())
	w.must(err)
	c.rig = w.nodes[to].rig
	open := func(to TransportReceiver) (Transport, error) {
		transport, _, err := c.rig.Open(to)
		transport.(*fakeTransport).tap = tap
		return transport, err
	}
	w.must(c.rig.rooms.Adopt(w.t.Context(), testRoom, []Arrival{{Participant: released.Participant, Session: c, From: from, Subscriptions: released.Subscriptions, Open: open}}))
	c.rig.router.Resumed(c)
}
