package sfu

import (
	"fmt"
	"testing"
	"time"
)

// placement says how many links lie between the senders and the receivers of a scenario.
type placement struct {
	name  string
	links int
}

var (
	sameNode   = placement{"local", 0}
	oneLink    = placement{"remote", 1}
	threeLinks = placement{"relayed", 3}
)

// TestScenarios holds a remote source to the expectations of a local one.
func TestScenarios(t *testing.T) {
	both, all := []placement{sameNode, oneLink}, []placement{sameNode, oneLink, threeLinks}
	for _, scenario := range []struct {
		name       string
		run        func(*testing.T, placement)
		placements []placement
	}{
		{"SlowDownlink", slowDownlink, all},
		{"RecoveryWhileMuted", recoveryWhileMuted, both},
		{"LateSpeaker", lateSpeaker, all},
		{"StillScreen", stillScreen, all},
		{"StillScreenOnAThinDownlink", stillScreenOnAThinDownlink, both},
		{"AThinLine", testAThinLine, both},
		{"AfterAnOutage", testAfterAnOutage, both},
		{"ALineThatFalls", testALineThatFalls, both},
		{"ALineForOnePicture", testALineForOnePicture, both},
		{"PicturesOverALossyLine", testPicturesOverALossyLine, both},
		{"APictureWhileAQueueDrains", testAPictureWhileAQueueDrains, both},
		{"ALineThatStandsStill", testALineThatStandsStill, both},
		{"AReceiverIsToldOfItsLine", testAReceiverIsToldOfItsLine, both},
		{"AssumedBandwidth", testAssumedBandwidth, both},
		{"ACameraThatStalls", testACameraThatStalls, both},
		{"REMB", testREMB, both},
		{"DownWhenTheEncodingFallsSilent", testDownWhenTheEncodingFallsSilent, both},
		{"OnlyTheTopIsSent", testOnlyTheTopIsSent, both},
		{"HeightsAreThoseOfKeyFrames", testHeightsAreThoseOfKeyFrames, both},
		{"ALayerThatEnds", testALayerThatEnds, both},
		{"LayersOfAScalableStream", testLayersOfAScalableStream, both},
	} {
		for _, where := range scenario.placements {
			if testing.Short() && where != sameNode && len(scenario.placements) < len(all) {
				continue
			}
			t.Run(scenario.name+"/"+where.name, func(t *testing.T) { scenario.run(t, where) })
		}
	}
}

// chain is the nodes from the senders' to that of a rig, which is the last.
type chain struct {
	*mesh
	cables []*cable
	ticked time.Time
	limits []*bottleneck
}

// rig returns the node of the receivers. The round trip to that of the senders takes 60 ms.
func (p placement) rig(t testing.TB) *rig {
	if p.links == 0 {
		return newRig(t)
	}
	var names []string
	for i := range p.links + 1 {
		names = append(names, fmt.Sprint("node", i))
	}
	c := &chain{mesh: newMesh(t, names...)}
	for i, s := range c.sites {
		s.observe = func(e Effect) { c.route(s, e) }
		if i > 0 {
			link := c.link(c.sites[i-1], s, 30*time.Millisecond/time.Duration(p.links))
			link.use()
			c.cables = append(c.cables, link)
		}
	}
	r := c.sites[p.links].rig
	r.upstream = c
	return r
}

// route does with an effect what a conference does.
func (c *chain) route(at *site, e Effect) {
	switch e := e.(type) {
	case UpstreamSubscription:
		at.want(e.Source, e.Heights)
	case Speaking:
		for _, s := range c.sites {
			if s != at {
				c.after(30*time.Millisecond, func() { s.do(s.room.SetSpeaking(c.now, e.Sources)) })
			}
		}
	}
}

// advance brings the other nodes, if there are any, to the time of the rig.
func (c *chain) advance(now time.Time) {
	if c == nil {
		return
	}
	c.until(now)
	if now.Sub(c.ticked) >= 20*time.Millisecond {
		c.ticked = now
		c.tick()
		for _, b := range c.limits {
			b.tick(now)
		}
	}
}

// sender is join at the node of the senders.
func (r *rig) sender(n byte, encodings int) *person {
	c := r.upstream
	if c == nil {
		return r.join(n, encodings)
	}
	p := c.sites[0].join(n, encodings)
	p.want(0, 0)
	p.r = r
	for _, link := range c.cables {
		link.to.remote(p, encodings).SetRTT(2 * link.delay)
	}
	return p
}

// slowDownlink: the only viewer wants 720p. It gets the layer that fits, is told so, and gets 720p back.
func slowDownlink(t *testing.T, where placement) {
	r := where.rig(t)
	a, c := r.sender(1, 3), r.join(3, 1)
	v := newViewer(newThinLine(c, 5e6, 30_000))
	r.film(v, 5*time.Second, a)
	v.rate = 300_000
	r.film(v, 2*time.Second, a)
	v.look()
	for second := range 15 {
		r.film(v, time.Second, a)
		if shown, _ := v.look(); shown < 10 || len(c.downlinkStatus().Reduced) != 1 {
			t.Fatalf("second %d: %d frames, %+v", second, shown, c.downlinkStatus())
		}
	}
	v.rate = 5e6
	r.film(v, 20*time.Second, a)
	if layer := c.slot(a.camera()).currentLayer.Load(); layer != 2 {
		t.Errorf("layer %d after the recovery", layer)
	}
}

// recoveryWhileMuted: a limit that ends while the camera is off leaves no cap behind.
func recoveryWhileMuted(t *testing.T, where placement) {
	for _, limit := range []int{1, 300_000} {
		r := where.rig(t)
		a, c := r.sender(1, 3), r.join(3, 1)
		v := newViewer(newThinLine(c, 20e6, 60_000))
		for _, step := range []struct {
			limit int
			muted bool
		}{{0, false}, {limit, false}, {0, true}, {0, false}} {
			r.do(r.room.SetVideoType(r.now, a.camera(), a.source(3)[1].VideoType, step.muted))
			r.do(r.room.SetConstraints(r.now, c.id, Constraints{LastN: -1, DefaultHeight: 720, MaxBitrate: step.limit}))
			r.film(v, 2*time.Second, a)
		}
		if layer, told := c.slot(a.camera()).currentLayer.Load(), c.downlinkStatus(); layer != 2 || !told.unconstrained() {
			t.Errorf("after a limit of %d: layer %d, %+v", limit, layer, told)
		}
	}
}

// lateSpeaker: the last of 120 microphones is heard within half a second, and the silent ones do not all cross the links.
func lateSpeaker(t *testing.T, where placement) {
	r := where.rig(t)
	listener := r.join(1, 1)
	var late *person
	for n := range byte(120) {
		late = r.sender(2+n, 1)
		r.do(r.room.SetConstraints(r.now, late.id, Constraints{}))
	}
	r.do(r.room.SetDominant(r.now, listener.id, nil))
	r.wait(time.Second)
	for range 50 {
		late.speak(100)
		r.wait(20 * time.Millisecond)
	}
	if heard := len(listener.wire.take(t)); heard < 25 {
		t.Errorf("%d of 50 packets heard", heard)
	}
	if r.upstream == nil {
		return
	}
	microphones := 0
	for name := range r.upstream.cables[0].relay.subscriptions {
		if name.Kind() == late.mic().Kind() {
			microphones++
		}
	}
	if microphones > maxSlots {
		t.Errorf("%d microphones are subscribed to", microphones)
	}
}
