package sfu

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// placement is the number of links between the senders and the receivers of a scenario.
type placement struct {
	name  string
	links int
}

var (
	sameNode   = placement{"local", 0}
	oneLink    = placement{"remote", 1}
	threeLinks = placement{"relayed", 3}
)

// TestScenarios holds remote sources to the same expectations as local ones.
func TestScenarios(t *testing.T) {
	tier.Sim(t)
	both, all := []placement{sameNode, oneLink}, []placement{sameNode, oneLink, threeLinks}
	for _, scenario := range []struct {
		name       string
		run        func(*testing.T, placement)
		placements []placement
	}{
		{"SlowDownlink", testSlowDownlink, all},
		{"RecoveryWhileMuted", testRecoveryWhileMuted, both},
		{"LateSpeaker", testLateSpeaker, all},
		{"ScreenThumbnail", testScreenThumbnail, both},
		{"StillScreenIsEnlarged", testStillScreenIsEnlarged, both},
		{"SlowScreenNeedsNoKeyframes", testSlowScreenNeedsNoKeyframes, both},
		{"StaticScreen", testStaticScreen, all},
		{"StaticScreenOnCongestedDownlink", testStaticScreenOnCongestedDownlink, both},
		{"CongestedDownlink", testCongestedDownlink, both},
		{"DownlinkOutage", testDownlinkOutage, both},
		{"BandwidthDrop", testBandwidthDrop, both},
		{"BandwidthForOneVideo", testBandwidthForOneVideo, both},
		{"VideoOverLossyDownlink", testVideoOverLossyDownlink, both},
		{"VideoWhileQueueDrains", testVideoWhileQueueDrains, both},
		{"CapacityCollapse", testCapacityCollapse, both},
		{"StallingDownlink", testStallingDownlink, both},
		{"DownlinkStatus", testDownlinkStatus, both},
		{"AssumedBandwidth", testAssumedBandwidth, both},
		{"StallingCamera", testStallingCamera, both},
		{"REMB", testREMB, both},
		{"SwitchDownWhenEncodingStops", testSwitchDownWhenEncodingStops, both},
		{"OnlyHighestEncodingIsSent", testOnlyHighestEncodingIsSent, both},
		{"HeightsComeFromKeyframes", testHeightsComeFromKeyframes, both},
		{"SpatialLayerStops", testSpatialLayerStops, both},
		{"SVCLayerSelection", testSVCLayerSelection, both},
	} {
		for _, where := range scenario.placements {
			if testing.Short() && where != sameNode && len(scenario.placements) < len(all) {
				continue
			}
			t.Run(scenario.name+"/"+where.name, func(t *testing.T) { scenario.run(t, where) })
		}
	}
}

// chain is the row of nodes from the senders' node to the rig's, which is the last.
type chain struct {
	*mesh
	links  []*simLink
	ticked time.Time
	limits []*bottleneck
}

// rig returns the receivers' node. The round trip to the senders' node takes 60 ms.
func (p placement) rig(t testing.TB) *rig {
	if p.links == 0 {
		return newRig(t)
	}
	var names []string
	for i := range p.links + 1 {
		names = append(names, fmt.Sprint("node", i))
	}
	c := &chain{mesh: newMesh(t, names...)}
	for i, s := range c.nodes {
		s.observe = func(e Effect) { c.route(s, e) }
		if i > 0 {
			link := c.link(c.nodes[i-1], s, 30*time.Millisecond/time.Duration(p.links))
			link.use()
			c.links = append(c.links, link)
		}
	}
	r := c.nodes[p.links].rig
	r.upstream = c
	return r
}

// route handles an effect as a conference does.
func (c *chain) route(at *simNode, e Effect) {
	switch e := e.(type) {
	case UpstreamSubscription:
		at.subscribe(e.Source, e.Heights)
	case Speaking:
		for _, s := range c.nodes {
			if s != at {
				c.after(30*time.Millisecond, func() { s.apply(s.room.SetSpeaking(c.now, e.Sources)) })
			}
		}
	}
}

// advance brings the other nodes, if any, up to the rig's time.
func (c *chain) advance(now time.Time) {
	if c == nil {
		return
	}
	c.runUntil(now)
	if now.Sub(c.ticked) >= 20*time.Millisecond {
		c.ticked = now
		c.tick()
		for _, b := range c.limits {
			b.tick(now)
		}
	}
}

// joinSender is join at the senders' node.
func (r *rig) joinSender(n byte, encodings int) *client {
	c := r.upstream
	if c == nil {
		return r.join(n, encodings)
	}
	p := c.nodes[0].join(n, encodings)
	p.setConstraints(0, 0)
	p.r = r
	for _, link := range c.links {
		link.to.addRemote(p, encodings).SetRTT(2 * link.delay)
	}
	return p
}

// The only viewer wants 720p. It gets the layer that fits and is told so, and gets 720p again after the downlink
// recovers.
func testSlowDownlink(t *testing.T, where placement) {
	r := where.rig(t)
	a, c := r.joinSender(1, 3), r.join(3, 1)
	v := newViewer(newSimDownlink(c, 5e6, 30_000))
	r.runWithViewer(v, 5*time.Second, a)
	v.rate = 300_000
	r.runWithViewer(v, 2*time.Second, a)
	v.takeStats()
	for second := range 15 {
		r.runWithViewer(v, time.Second, a)
		if shown, _ := v.takeStats(); shown < 10 || len(c.downlinkStatus().Reduced) != 1 {
			t.Fatalf("second %d: %d frames, %+v", second, shown, c.downlinkStatus())
		}
	}
	v.rate = 5e6
	r.runWithViewer(v, 20*time.Second, a)
	if layer := c.slot(a.camera()).currentLayer.Load(); layer != 2 {
		t.Errorf("layer %d after the recovery", layer)
	}
}

// A limit that ends while the camera is muted leaves no cap behind.
func testRecoveryWhileMuted(t *testing.T, where placement) {
	for _, limit := range []int{1, 300_000} {
		r := where.rig(t)
		a, c := r.joinSender(1, 3), r.join(3, 1)
		v := newViewer(newSimDownlink(c, 20e6, 60_000))
		for _, step := range []struct {
			limit int
			muted bool
		}{{0, false}, {limit, false}, {0, true}, {0, false}} {
			r.apply(r.room.SetVideoType(r.now, a.camera(), a.sources(3)[1].VideoType, step.muted))
			r.apply(r.room.SetConstraints(r.now, c.id, Constraints{LastN: -1, DefaultHeight: 720, MaxBitrate: step.limit}))
			r.runWithViewer(v, 2*time.Second, a)
		}
		if layer, told := c.slot(a.camera()).currentLayer.Load(), c.downlinkStatus(); layer != 2 || !told.unconstrained() {
			t.Errorf("after a limit of %d: layer %d, %+v", limit, layer, told)
		}
	}
}

// The last of 120 microphones is heard within half a second, and the silent ones do not all cross the links.
func testLateSpeaker(t *testing.T, where placement) {
	r := where.rig(t)
	listener := r.join(1, 1)
	var late *client
	for n := range byte(120) {
		late = r.joinSender(2+n, 1)
		r.apply(r.room.SetConstraints(r.now, late.id, Constraints{}))
	}
	r.apply(r.room.SetDominant(r.now, listener.id, nil))
	r.wait(time.Second)
	for range 50 {
		late.sendAudio(100)
		r.wait(20 * time.Millisecond)
	}
	if heard := len(listener.egress.takeRTP(t)); heard < 25 {
		t.Errorf("%d of 50 packets heard", heard)
	}
	if r.upstream == nil {
		return
	}
	microphones := 0
	for name := range r.upstream.links[0].relay.subscriptions {
		if name.Kind() == late.mic().Kind() {
			microphones++
		}
	}
	if microphones > maxSlots {
		t.Errorf("%d microphones are subscribed to", microphones)
	}
}
