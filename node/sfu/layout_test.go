package sfu

import (
	"slices"
	"testing"
	"time"
)

var (
	allHeights   = []int{180, 360, 720}
	vp8Simulcast = encoderConfig{codec: VP8, heights: allHeights, simulcast: true}
)

func svcConfig(codec Codec, heights ...int) encoderConfig {
	return encoderConfig{codec: codec, heights: heights}
}

// layoutRoom has a sender that signals three SSRCs, as lib-jitsi-meet does for every codec, and its receivers.
type layoutRoom struct {
	*rig
	sender    *layeredEncoder
	receivers []*layeredDecoder
}

// newLayoutRoom adds a receiver for each wanted height.
func newLayoutRoom(r *rig, c encoderConfig, wanted ...int) *layoutRoom {
	l := &layoutRoom{rig: r, sender: &layeredEncoder{client: r.joinSender(1, 3)}}
	l.sender.configure(c)
	for i, height := range wanted {
		receiver := r.join(byte(2+i), 1)
		receiver.setConstraints(-1, height)
		l.receivers = append(l.receivers, l.sender.newDecoder(receiver))
	}
	return l
}

// settle plays for d and returns the most pictures that a receiver missed.
func (r *layoutRoom) settle(d time.Duration) (missed int) {
	r.sender.play(d)
	for _, receiver := range r.receivers {
		missed = max(missed, int(d/layeredFrameInterval)-len(receiver.decode(r.t).heights))
	}
	return missed
}

// expect checks that for the next second each receiver gets every picture at its height, and needs no keyframe.
func (r *layoutRoom) expect(heights ...int) (got []playback) {
	r.t.Helper()
	r.sender.plis = nil
	r.sender.play(time.Second)
	for i, receiver := range r.receivers {
		got = append(got, receiver.decode(r.t))
		if !got[i].steadyAt(heights[i], 25) {
			r.t.Errorf("%+v: receiver %d got %+v, want %dp", r.sender.config, i, got[i], heights[i])
		}
	}
	if len(r.sender.plis) > 0 {
		r.t.Errorf("%+v: PLIs for %v", r.sender.config, r.sender.plis)
	}
	return got
}

// forEachLayout runs a test for both scalable codecs, with the sender at the same and at another node.
func forEachLayout(t *testing.T, test func(t *testing.T, where placement, codec Codec)) {
	for _, where := range []placement{sameNode, oneLink} {
		t.Run(where.name+"/VP9", func(t *testing.T) { test(t, where, VP9) })
		t.Run(where.name+"/AV1", func(t *testing.T) { test(t, where, AV1) })
	}
}

// Receivers get their heights and no more bytes than those need, and the allocator knows what each layer costs.
func TestKeyframesDecideTheLayout(t *testing.T) {
	forEachLayout(t, func(t *testing.T, where placement, codec Codec) {
		for _, c := range []encoderConfig{
			svcConfig(codec, allHeights...),
			{codec: codec, heights: allHeights, fullSVC: true},
			{codec: codec, heights: allHeights, simulcast: true},
		} {
			r := newLayoutRoom(where.rig(t), c, allHeights...)
			r.settle(3 * time.Second)
			want := 0
			for layer, got := range r.expect(allHeights...) {
				if c.simulcast || codec == AV1 && !c.fullSVC {
					want = 0
				}
				want += layerBitrateOf(allHeights[layer])
				allocated := int(r.room.sources[r.sender.camera()].bitrate(layer))
				if sent := 8 * got.octets; sent < want*9/10 || sent > want*11/10 || allocated < sent || allocated > want*3/2 {
					t.Errorf("%+v: layer %d takes %d bit/s and is allocated %d, want %d", c, layer, sent, allocated, want)
				}
			}
		}
	})
}

// The sender changes codec and reconfigures its layers on the same SSRCs, as lib-jitsi-meet does when the room or its
// sender constraints change. The keyframe that it sends for that is all that receivers need, also when they alone
// decide which layers are forwarded.
func TestLayoutChanges(t *testing.T) {
	forEachLayout(t, func(t *testing.T, where placement, codec Codec) {
		for _, wanted := range [][]int{allHeights, {720}} {
			r := newLayoutRoom(where.rig(t), vp8Simulcast, wanted...)
			r.settle(2 * time.Second)
			for _, c := range []encoderConfig{
				svcConfig(codec, allHeights...), svcConfig(codec, 180, 360), svcConfig(codec, 180), svcConfig(codec, allHeights...),
				vp8Simulcast, svcConfig(codec, 720), svcConfig(codec, 180, 360), svcConfig(VP9+AV1-codec, allHeights...),
				{codec: codec, heights: allHeights, simulcast: true},
				vp8Simulcast,
			} {
				r.sender.configure(c)
				if missed := r.settle(1200 * time.Millisecond); missed > 0 {
					t.Errorf("%+v for %v: %d pictures missed", c, wanted, missed)
				}
				var heights []int
				for _, h := range wanted {
					heights = append(heights, min(max(h, c.heights[0]), slices.Max(c.heights)))
				}
				r.expect(heights...)
			}
			if reorders := effectsOf[Reorder](r.effects()); len(reorders) > 0 {
				t.Errorf("%+v", reorders)
			}
		}
	})
}

// The keyframe that starts a new layout is lost for good, or its first packet arrives last.
func TestLayoutChangeWithLossAndReordering(t *testing.T) {
	forEachLayout(t, func(t *testing.T, where placement, codec Codec) {
		for _, lost := range []bool{true, false} {
			r := newLayoutRoom(where.rig(t), vp8Simulcast, allHeights...)
			r.settle(time.Second)
			for _, c := range []encoderConfig{svcConfig(codec, allHeights...), vp8Simulcast} {
				old := r.sender.encode()
				r.sender.configure(c)
				packets := r.sender.encode()
				r.sender.send(old[:len(old)-1]...)
				if !lost {
					r.sender.send(slices.Concat(packets[1:], old[len(old)-1:], packets[:1])...)
				}
				r.settle(400 * time.Millisecond)
				for _, receiver := range r.receivers { // a browser cannot decode an incomplete keyframe either
					receiver.requestKeyframe(r.sender.client)
				}
				r.settle(2 * time.Second)
				r.expect(allHeights...)
			}
		}
	})
}

// A sender that is short of bandwidth stops its upper layers without a keyframe. With full SVC it also resumes them
// without one.
func TestSenderStopsAndResumesSpatialLayers(t *testing.T) {
	forEachLayout(t, func(t *testing.T, where placement, codec Codec) {
		for _, full := range []bool{false, true} {
			r := newLayoutRoom(where.rig(t), encoderConfig{codec: codec, heights: allHeights, fullSVC: full}, allHeights...)
			for _, active := range []int{1, 2, 3, 2, 1, 3} {
				r.sender.setActive(active)
				r.settle(2 * time.Second)
				top := allHeights[active-1]
				r.expect(180, min(360, top), top)
			}
		}
	})
}

// A node that subscribes after the sender has changed its layout still has the old one.
func TestLayoutChangesWhileUnsubscribed(t *testing.T) {
	r := newLayoutRoom(oneLink.rig(t), svcConfig(AV1, allHeights...), 720)
	r.settle(time.Second)
	for _, c := range []encoderConfig{vp8Simulcast, svcConfig(VP9, allHeights...)} {
		r.receivers[0].setConstraints(0, 0)
		r.settle(time.Second)
		r.sender.configure(c)
		r.settle(time.Second)
		r.receivers[0].setConstraints(-1, 720)
		r.settle(40 * time.Millisecond)
		r.upstream.links[0].cut = true // the first keyframe is lost
		r.settle(200 * time.Millisecond)
		r.upstream.links[0].cut = false
		r.settle(2 * time.Second)
		r.expect(720)
	}
}

func TestTemporalLayersOfSVC(t *testing.T) {
	forEachLayout(t, func(t *testing.T, where placement, codec Codec) {
		for _, height := range allHeights {
			r := newLayoutRoom(where.rig(t), svcConfig(codec, allHeights...), height)
			r.settle(2 * time.Second)
			receiver := r.receivers[0]
			for _, step := range []struct{ maxFrameRate, pictures int }{{15, 12}, {8, 6}, {0, 24}} {
				receiver.slot(r.sender.camera()).maxFrameRate.Store(int32(step.maxFrameRate))
				r.settle(400 * time.Millisecond)
				r.sender.play(24 * layeredFrameInterval)
				if got := receiver.decode(t); !got.steadyAt(height, step.pictures) {
					t.Errorf("%dp at %d fps: %+v", height, step.maxFrameRate, got)
				}
			}
		}
	})
}

// A receiver's own limit selects a spatial layer.
func TestSVCUnderBandwidthLimit(t *testing.T) {
	forEachLayout(t, func(t *testing.T, where placement, codec Codec) {
		r := newLayoutRoom(where.rig(t), svcConfig(codec, 720), 720)
		r.settle(2 * time.Second)
		r.sender.configure(svcConfig(codec, allHeights...)) // the first layer no longer has the bitrate of 720p
		for _, step := range []struct{ limit, height int }{{250e3, 180}, {900e3, 360}, {5e6, 720}} {
			r.apply(r.room.SetConstraints(r.now, r.receivers[0].id, Constraints{LastN: -1, DefaultHeight: 720, MaxBitrate: step.limit}))
			r.settle(3 * time.Second)
			r.expect(step.height)
		}
	})
}

// A screen goes to everybody at its full size, and a static one gets keyframe requests only on the SSRC that it uses.
func TestSVCScreenShare(t *testing.T) {
	forEachLayout(t, func(t *testing.T, where placement, codec Codec) {
		for _, heights := range [][]int{{720}, allHeights} {
			r := newLayoutRoom(where.rig(t), svcConfig(codec, heights...), 180)
			r.shareScreen(r.sender.client)
			r.settle(2 * time.Second)
			r.expect(720)
			r.wait(3 * time.Second)
			late := r.sender.newDecoder(r.join(9, 1))
			r.wait(200 * time.Millisecond)
			r.sender.send(r.sender.encode()...)
			r.wait(200 * time.Millisecond)
			if got := late.decode(t); !got.steadyAt(720, 1) || !slices.Equal(slices.Compact(r.sender.plis), []uint32{cameraSSRC(0)}) {
				t.Errorf("%v: %+v after PLIs for %v", heights, got, r.sender.plis)
			}
		}
	})
}

func TestShedSVCOnSimulcastSSRCs(t *testing.T) {
	for _, codec := range []Codec{VP9, AV1} {
		r := newLayoutRoom(threeLinks.rig(t), svcConfig(codec, allHeights...), 720)
		link := r.upstream.limit(1)
		for _, step := range []struct{ budget, height int }{{0, 720}, {900e3, 360}, {250e3, 180}, {6e6, 720}} {
			link.budget = step.budget
			r.settle(6 * time.Second)
			link.octets = 0
			r.expect(step.height)
			if step.budget > 0 && 8*link.octets > step.budget || link.nacks > 0 {
				t.Errorf("codec %d, %+v: %d bit/s, %d NACKs", codec, step, 8*link.octets, link.nacks)
			}
		}
	}
}

// The receiver moves to the sender's node, where its spatial layer continues without a keyframe.
func TestHandoverOfSVCReceiver(t *testing.T) {
	for _, codec := range []Codec{VP9, AV1} {
		r := newLayoutRoom(oneLink.rig(t), svcConfig(codec, allHeights...), 360)
		r.settle(2 * time.Second)
		receiver, origin := r.receivers[0], r.upstream.nodes[0]
		state := receiver.Export()
		receiver.Participant = origin.room.Import(r.now, receiver.id, receiver.egress, false, &state)
		receiver.Connected(r.now)
		origin.clients[receiver.n] = receiver.client
		origin.apply(origin.room.SetConstraints(r.now, receiver.id, Constraints{LastN: -1, DefaultHeight: 360}))
		r.expect(360)
	}
}

// The sender moves to the receivers' node. It once used its other SSRCs too, which must not be taken for spatial layers.
func TestHandoverOfSVCSender(t *testing.T) {
	for _, codec := range []Codec{VP9, AV1} {
		r := newLayoutRoom(oneLink.rig(t), vp8Simulcast, allHeights...)
		r.settle(time.Second)
		r.sender.configure(svcConfig(codec, 135, 270, 540))
		r.settle(2 * time.Second)
		sender, origin := r.sender, r.upstream.nodes[0]
		state := sender.Export()
		_, state.Layers, _ = origin.room.Depart(r.now, sender.id, origin)
		delete(origin.clients, sender.n)
		delete(r.upstream.nodes[1].remotes, sender.n)
		sender.Participant = r.room.Import(r.now, sender.id, sender.egress, false, &state)
		sender.Connected(r.now)
		r.clients[sender.n] = sender.client
		r.apply(r.room.SetSources(r.now, sender.id, sender.sources(3)))
		r.expect(135, 270, 540)
	}
}
