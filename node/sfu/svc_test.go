package sfu

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"pgregory.net/rapid"
)

// bitWriter writes single bits.
type bitWriter struct {
	b []byte
	n int
}

func (w *bitWriter) put(n int, values ...uint32) {
	for _, v := range values {
		for i := range n {
			if w.n%8 == 0 {
				w.b = append(w.b, 0)
			}
			w.b[w.n/8] |= byte(v>>(n-1-i)&1) << (7 - w.n%8)
			w.n++
		}
	}
}

// keySVC returns the template structure of three spatial layers that reference each other only in keyframes, as in
// L3T1_KEY. Template 2i describes layer i in a keyframe, and 2i+1 in other frames.
func keySVC() []byte {
	w := &bitWriter{}
	w.put(1, 1, 0, 0, 0, 0) // structure
	w.put(6, 0)             // template id offset
	w.put(5, 2)             // three decode targets
	w.put(2, 0, 2, 0, 2, 0, 3)
	const no, yes = 0, 2
	w.put(2, yes, yes, yes, yes, no, no) // layer 0
	w.put(2, no, yes, yes, no, yes, no)
	w.put(2, no, no, yes, no, no, yes)
	w.put(1, 0, 0, 0, 0, 0, 0) // frame differences
	w.put(2, 0)                // no chains
	w.put(1, 1)
	for s := range uint32(3) {
		w.put(16, 320<<s-1, 180<<s-1)
	}
	return w.b
}

// svcFrame builds one frame of an AV1 SVC stream, with two packets for each given layer.
func (p *client) svcFrame(key bool, layers ...int) [][]byte {
	p.ts[0] += 3000
	var out [][]byte
	for k, l := range layers {
		for i := range 2 {
			h := rtp.Header{Version: 2, PayloadType: payloadType(AV1), SSRC: cameraSSRC(0), SequenceNumber: p.seq[0], Timestamp: p.ts[0]}
			h.Marker = k == len(layers)-1 && i == 1
			p.seq[0]++
			template := byte(2*l + 1)
			if key {
				template--
			}
			d := []byte{[]byte{0x80, 0x40}[i] | template, byte(p.frameNum[0] >> 8), byte(p.frameNum[0])}
			first := byte(0x10)
			if key && l == 0 && i == 0 {
				d, first = append(d, keySVC()...), 0x18
			}
			if err := h.SetExtension(11, d); err != nil {
				p.r.t.Fatal(err)
			}
			meta := byte(l)
			if key {
				meta |= 0x80
			}
			out = append(out, p.marshal(h, []byte{first, p.n, meta, byte(i)}))
		}
		p.frameNum[0]++
	}
	return out
}

// checkDecodable checks that a receiver's frames are decodable, have their marker bit and, unless holes is set, have no
// gaps. It returns the layer of the last frame.
func checkDecodable(t fataler, got []receivedPacket, holes bool) int {
	t.Helper()
	slices.SortStableFunc(got, func(x, y receivedPacket) int { return int(int16(x.SequenceNumber - y.SequenceNumber)) })
	at, next := none, 0
	for i, m := range got {
		layer, key, part := int(m.layer&0x7f), m.layer&0x80 != 0, int(m.body[3])
		if i > 0 && !holes {
			if step := m.SequenceNumber - got[i-1].SequenceNumber; step != 1 {
				t.Fatalf("number %d after %d", m.SequenceNumber, got[i-1].SequenceNumber)
			}
			if int16(m.frame-got[i-1].frame) < 0 {
				t.Fatalf("frame %d after %d", m.frame, got[i-1].frame)
			}
		}
		switch {
		case key && layer == 0 && part == 0:
			at, next = 0, 0
		case key && layer == at+1 && part == 0:
			at = layer
		case !key && part == 0 && layer != at:
			t.Fatalf("a frame of layer %d for a receiver at layer %d", layer, at)
		}
		if !holes && part != next {
			t.Fatalf("part %d of layer %d, want %d", part, layer, next)
		}
		next = 1 - part
		if !key && m.Marker != (part == 1) {
			t.Fatalf("marker %v at part %d of layer %d", m.Marker, part, layer)
		}
	}
	return at
}

// streamSVC sends SVC frames for d, one every 40 ms with keyframes on request.
func (p *client) streamSVC(d time.Duration, layers ...int) {
	for end := p.r.now.Add(d); p.r.now.Before(end); {
		p.send(p.svcFrame(len(p.egress.takePLIs(p.r.t)) > 0, layers...)...)
		p.r.wait(40 * time.Millisecond)
	}
}

// Each receiver gets the spatial layer of the height it wants, and of other layers only what that one depends on.
func testSVCLayerSelection(t *testing.T, where placement) {
	r := where.rig(t)
	a, b, c := r.joinSender(1, 1), r.join(2, 1), r.join(3, 1)
	for _, step := range []struct{ b, c, wantB, wantC int }{{720, 720, 2, 2}, {180, 720, 0, 2}, {360, 180, 1, 0}, {90, -1, 0, 2}} {
		b.setConstraints(-1, step.b)
		c.setConstraints(-1, step.c)
		a.streamSVC(time.Second, 0, 1, 2)
		b.egress.takeRTP(t)
		c.egress.takeRTP(t)
		a.send(a.svcFrame(true, 0, 1, 2)...)
		a.streamSVC(time.Second, 0, 1, 2)
		for who, want := range map[*client]int{b: step.wantB, c: step.wantC} {
			got := who.egress.takeRTP(t)
			if at := checkDecodable(t, got, false); at != want || len(got) != 2*(want+1)+50 {
				t.Errorf("layer %d in %d packets for %d and %d, want %d", at, len(got), step.b, step.c, want)
			}
		}
	}
}

// streamSVC is client.streamSVC on the mesh's clock.
func (m *mesh) streamSVC(a *client, d time.Duration, layers ...int) {
	for end := m.now.Add(d); m.now.Before(end); {
		a.send(a.svcFrame(len(a.egress.takePLIs(m.t)) > 0, layers...)...)
		m.wait(40 * time.Millisecond)
	}
}

// layers returns how many packets of each spatial layer crossed the link since the last call, excluding keyframes.
func (c *simLink) layers() (n [3]int) {
	for _, b := range c.packets {
		if p := unmarshal(c.m.t, b); p.PayloadType == payloadType(AV1) && p.Payload[2]&0x80 == 0 {
			n[p.Payload[2]]++
		}
	}
	c.packets = nil
	return n
}

// Only the needed layers cross the first and the second hop, with and without loss.
func TestLinkCarriesOnlyNeededSpatialLayers(t *testing.T) {
	m, a, first, second, b := threeNodes(t, 1, false)
	c := m.nodes[2].join(11, 1)
	first.recording, second.recording = true, true
	for _, step := range []struct{ b, c, wantB, wantC int }{{180, 180, 0, 0}, {720, 180, 2, 0}, {180, 360, 0, 1}, {720, 0, 2, none}} {
		b.setConstraints(-1, step.b)
		c.setConstraints(-1, step.c)
		m.streamSVC(a, 5*time.Second, 0, 1, 2)
		first.layers()
		second.layers()
		for _, loss := range []float64{0, 0.02} {
			first.loss, second.loss = loss, loss
			b.egress.takeRTP(t)
			c.egress.takeRTP(t)
			m.streamSVC(a, 2*time.Second, 0, 1, 2)
			first.loss, second.loss = 0, 0
			m.wait(time.Second)
			var crossed [2][3]int
			crossed[0], crossed[1] = first.layers(), second.layers()
			for hop, n := range crossed {
				for l := range n {
					if needed := l == step.wantB || l == step.wantC; needed != (n[l] > 40) {
						t.Errorf("%+v, loss %v: %v packets of the layers over hop %d", step, loss, n, hop)
					}
				}
			}
			for who, want := range map[*client]int{b: step.wantB, c: step.wantC} {
				ssrc, _ := who.ssrc(a.camera())
				got := withSSRC(who.egress.takeRTP(t), ssrc)
				if want == none {
					continue
				}
				got = checkReceived(t, got, ssrc, int(5000*loss)) // a client would NACK the reserved numbers and get empty packets
				if last := got[len(got)-1]; int(last.layer&0x7f) != want || len(got) < 95 {
					t.Errorf("%+v, loss %v: layer %d in %d packets, want %d", step, loss, last.layer, len(got), want)
				}
			}
		}
	}
}

// The sender stops its upper layers for lack of bandwidth, and later resumes them.
func testSpatialLayerStops(t *testing.T, where placement) {
	r := where.rig(t)
	a, b := r.joinSender(1, 1), r.join(2, 1)
	for _, layers := range [][]int{{0, 1, 2}, {0, 1}, {0}, {0, 1, 2}} {
		a.streamSVC(2*time.Second, layers...)
		b.egress.takeRTP(t)
		a.send(a.svcFrame(true, layers...)...)
		a.streamSVC(time.Second, layers...)
		if at, want := checkDecodable(t, b.egress.takeRTP(t), false), layers[len(layers)-1]; at != want {
			t.Errorf("layer %d of %v", at, layers)
		}
	}
}

// Each receiver gets the layer of its height and all below it. No keyframe is requested when the highest layer stops,
// as it does when the sender is short of bandwidth.
func TestVP9SpatialLayers(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 1), r.join(2, 1), r.join(3, 1)
	a.codec = VP9
	c.setConstraints(-1, 180)
	sendFrame := func(layers int) {
		packets := a.frame(0, len(a.egress.takePLIs(t)) > 0)
		a.seq[0] -= uint16(3 - layers)
		a.send(packets[:layers]...)
		r.wait(40 * time.Millisecond)
	}
	sendFrame(3)
	a.sendFrames(true, 0)
	for _, layers := range []int{3, 2, 3} {
		a.sendFrames(true, 0)
		b.egress.takeRTP(t)
		c.egress.takeRTP(t)
		a.egress.takePLIs(t)
		for range 50 {
			sendFrame(layers)
			if n := len(a.egress.takePLIs(t)); n != 0 {
				t.Fatalf("%d keyframe requests with %d layers", n, layers)
			}
		}
		for who, want := range map[*client]int{b: layers, c: 1} {
			got := who.egress.takeRTP(t)
			ssrc, _ := who.ssrc(a.camera())
			got = checkReceived(t, got, ssrc, 0)
			if len(got) != 50*want {
				t.Errorf("%d packets of %d layers, want %d", len(got), layers, 50*want)
			}
			for _, m := range got {
				if last := int(m.vp9.SID) == want-1; m.Marker != last && (want == 1 || layers == 3) {
					t.Fatalf("marker %v at layer %d", m.Marker, m.vp9.SID)
				}
			}
		}
	}
}

// Constraints change and packets are lost and reordered. Apart from the lost packets the stream is decodable, and a
// NACK for an unused number is answered with an empty packet.
func TestSVCStreamIsRepairable(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newRig(t)
		a, b := r.join(1, 1), r.join(2, 1)
		ssrc, rtx := b.ssrc(a.camera())
		var held [][]byte
		have := map[uint16]string{}
		last, any := uint16(0), false
		take := func() {
			for _, m := range b.egress.takeRTP(t) {
				seq, body := m.SequenceNumber, m.body
				if m.SSRC == rtx {
					seq = uint16(m.Payload[0])<<8 | uint16(m.Payload[1])
				} else if m.SSRC != ssrc {
					continue
				}
				if _, twice := have[seq]; twice && m.SSRC == ssrc {
					rt.Fatalf("sequence number %d twice", seq)
				}
				have[seq] = fmt.Sprint(len(body))
				if !any || int16(seq-last) > 0 {
					last, any = seq, true
				}
			}
		}
		for range rapid.IntRange(5, 40).Draw(rt, "frames") {
			if rapid.IntRange(0, 5).Draw(rt, "want") == 0 {
				b.setConstraints(-1, rapid.SampledFrom([]int{180, 360, 720}).Draw(rt, "height"))
			}
			for _, packet := range a.svcFrame(len(a.egress.takePLIs(t)) > 0 || rapid.IntRange(0, 9).Draw(rt, "key") == 0, 0, 1, 2) {
				if rapid.IntRange(0, 9).Draw(rt, "fate") == 0 {
					held = append(held, packet) // it arrives by retransmission
				} else {
					a.send(packet)
				}
			}
			r.wait(40 * time.Millisecond)
			a.send(held...)
			held = nil
			take()
		}
		if !any {
			return
		}
		for range 3 {
			var lost []uint16
			for n := range uint16(40) {
				if _, ok := have[last-n]; !ok && len(have) > 60 {
					lost = append(lost, last-n)
				}
			}
			if len(lost) == 0 {
				return
			}
			b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: rtcp.NackPairsFromSequenceNumbers(lost)})
			r.wait(300 * time.Millisecond)
			take()
		}
		for n := range uint16(40) {
			if _, ok := have[last-n]; !ok && len(have) > 60 {
				rt.Fatalf("sequence number %d never arrives", last-n)
			}
		}
	})
}

// temporalVP8 returns the template structure of three temporal layers.
func temporalVP8() []byte {
	w := &bitWriter{}
	w.put(1, 1, 0, 0, 0, 0) // structure
	w.put(6, 0)             // template id offset
	w.put(5, 2)             // three decode targets
	w.put(2, 1, 1, 3)
	w.put(2, 2, 2, 2) // layer 0
	w.put(2, 0, 2, 2)
	w.put(2, 0, 0, 1)
	w.put(1, 0, 0, 0) // frame differences
	w.put(2, 0)       // no chains
	w.put(1, 1)
	w.put(16, 320-1, 180-1)
	return w.b
}

// vp8WithDependencyDescriptor builds a one-packet frame as Chromium sends it with a dependency descriptor: the VP8
// descriptor omits the temporal layer.
func (p *client) vp8WithDependencyDescriptor(n int) []byte {
	p.ts[0] += 3000
	tid, first := temporalPattern[n%4], byte(1)
	d := []byte{0xc0 | tid, byte(n >> 8), byte(n)}
	if n == 0 {
		d, first = append(d, temporalVP8()...), 0
	}
	h := rtp.Header{Version: 2, PayloadType: 100, SSRC: cameraSSRC(0), SequenceNumber: p.seq[0], Timestamp: p.ts[0], Marker: true}
	p.seq[0]++
	if err := h.SetExtension(11, d); err != nil {
		p.r.t.Fatal(err)
	}
	return p.marshal(h, []byte{0x10, first, p.n, 0, 0x9d, 1, 0x2a, 64, 1, 180, 0, tid})
}

// A receiver gets the frame rate it wants, also at another node.
func TestVP8TemporalLayersFromDependencyDescriptor(t *testing.T) {
	m, a, _, bs := twoNodes(t, 1, 2)
	all, few := bs[0], bs[1]
	few.slot(a.camera()).maxFrameRate.Store(8)
	for n := range 100 {
		a.send(a.vp8WithDependencyDescriptor(n))
		m.wait(33 * time.Millisecond)
	}
	m.wait(100 * time.Millisecond)
	for p, want := range map[*client]int{all: 100, few: 25} {
		ssrc, _ := p.ssrc(a.camera())
		got := withSSRC(p.egress.takeRTP(t), ssrc)
		if len(got) != want {
			t.Errorf("%d frames, want %d", len(got), want)
		}
		for i, g := range got {
			if i > 0 && g.SequenceNumber != got[i-1].SequenceNumber+1 {
				t.Fatalf("number %d follows %d", g.SequenceNumber, got[i-1].SequenceNumber)
			}
		}
	}
}
