package sfu

import (
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// upstreamRecorder is an Upstream that records NACKs and PLIs.
type upstreamRecorder struct {
	lost      []uint16
	keyframes int
	encoding  int
}

func (u *upstreamRecorder) Feedback(_ room.SourceName, encoding int, b []byte) {
	ps, err := rtcp.Unmarshal(b)
	if err != nil {
		panic(err)
	}
	for _, p := range ps {
		switch p := p.(type) {
		case *rtcp.TransportLayerNack:
			for _, n := range p.Nacks {
				u.lost = append(u.lost, n.PacketList()...)
			}
		case *rtcp.PictureLossIndication:
			u.keyframes++
			u.encoding = encoding
		}
	}
}

// remoteRig has one remote participant, whose packets the test builds, and one local receiver.
type remoteRig struct {
	*rig
	a  *client
	m  *Remote
	up *upstreamRecorder
	b  *client
}

func newRemoteRig(t testing.TB, encodings int) *remoteRig {
	f := &remoteRig{rig: newRig(t), up: &upstreamRecorder{}}
	f.a = f.newClient(1)
	delete(f.clients, 1) // it is at another node
	f.m = f.room.JoinRemote(f.now, f.a.id, f.up)
	f.apply(f.room.SetSources(f.now, f.a.id, f.a.sources(encodings)))
	f.b = f.join(2, 1)
	return f
}

// deliver injects packets with the given cycle.
func (f *remoteRig) deliver(layer int, cycle uint32, key bool, packets ...[]byte) {
	for i, b := range packets {
		m := packet.NewRelayExtension(uint8(layer)).WithCycle(cycle).WithVideo(key && i == 0, &packet.Descriptor{})
		f.m.RTP("upstream", f.a.camera(), layer, packet.AppendWithRelayExtension(nil, b, m), f.now)
	}
}

func (f *remoteRig) wait(d time.Duration) {
	for end := f.now.Add(d); f.now.Before(end); {
		f.rig.wait(20 * time.Millisecond)
		f.m.Tick(f.now)
	}
}

func (f *remoteRig) takeVideo(t testing.TB) []receivedPacket {
	ssrc, _ := f.b.ssrc(f.a.camera())
	return withSSRC(f.b.egress.takeRTP(t), ssrc)
}

// So many packets are lost that the 16-bit sequence number is misleading. The origin's extended numbers reveal the gap,
// and the client sees the next keyframe follow without one.
func TestGapLongerThanSequenceCycle(t *testing.T) {
	for name, gap := range map[string]uint32{"a little more than half": 33_000, "almost a cycle": 65_000, "a cycle and a little": 65_540, "many": 3*65_536 + 20_000} {
		t.Run(name, func(t *testing.T) {
			f := newRemoteRig(t, 1)
			f.a.seq[0] = 1000
			f.deliver(0, 7, true, f.a.frame(0, true)...)
			f.wait(40 * time.Millisecond)
			before := f.takeVideo(t)
			n := uint32(f.a.seq[0]) + gap
			f.a.seq[0] = uint16(n)
			f.deliver(0, 7+n>>16, false, f.a.frame(0, false)...)
			f.wait(40 * time.Millisecond)
			if n := len(f.takeVideo(t)); n != 0 || f.up.keyframes != 1 || len(f.up.lost) != 0 {
				t.Errorf("%d packets, %d keyframe requests, %v lost", n, f.up.keyframes, f.up.lost)
			}
			f.deliver(0, 7+n>>16, true, f.a.frame(0, true)...)
			after := f.takeVideo(t)
			if len(after) != 3 || after[0].SequenceNumber != before[len(before)-1].SequenceNumber+1 {
				t.Errorf("%d packets, from %d on after %d", len(after), after[0].SequenceNumber, before[len(before)-1].SequenceNumber)
			}
		})
	}
}

// Packets arrive over a fast route and again, up to half a second later, over a slow one. Each is accepted once, also
// across a wrap.
func TestDuplicatesFromTwoRoutes(t *testing.T) {
	f := newRemoteRig(t, 1)
	f.a.seq[0] = 65_400
	f.deliver(0, 7, true, f.a.frame(0, true)...)
	type copied struct {
		cycle   uint32
		packets [][]byte
	}
	var slow []copied
	cycle := uint32(7)
	for range 100 {
		before := f.a.seq[0]
		c := copied{cycle, f.a.frame(0, false)}
		if f.a.seq[0] < before {
			c.packets, cycle = c.packets[:0], cycle+1 // rebuild the frame at the wrap, so that it lies in one cycle
			f.a.seq[0] = 0
			for range 3 {
				c.packets = append(c.packets, f.a.packet(0, false, false, false))
			}
			c.cycle = cycle
		}
		slow = append(slow, c)
		f.deliver(0, c.cycle, false, c.packets...)
		if len(slow) > 60 {
			f.deliver(0, slow[0].cycle, false, slow[0].packets...)
			slow = slow[1:]
		}
		f.wait(20 * time.Millisecond)
	}
	got := f.takeVideo(t)
	seen := map[uint16]bool{}
	for _, m := range got {
		if seen[m.SequenceNumber] {
			t.Fatalf("sequence number %d twice", m.SequenceNumber)
		}
		seen[m.SequenceNumber] = true
	}
	if n := f.m.Counters().Duplicates; len(got) != 303 || n != 120 {
		t.Errorf("%d packets, %d duplicates", len(got), n)
	}
}

// The very first packet of a stream arrives after later ones.
func TestFirstPacketIsReordered(t *testing.T) {
	f := newRemoteRig(t, 1)
	p := f.a.frame(0, true)
	ext := func(i int) []byte {
		return packet.AppendWithRelayExtension(nil, p[i], packet.NewRelayExtension(0).WithCycle(3).WithVideo(i == 0, &packet.Descriptor{}))
	}
	for _, i := range []int{1, 0, 2} {
		f.m.RTP("upstream", f.a.camera(), 0, ext(i), f.now)
	}
	got := f.takeVideo(t)
	if len(got) != 2 {
		t.Fatalf("%d packets", len(got))
	}
	ssrc, rtx := f.b.ssrc(f.a.camera())
	f.b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: []rtcp.NackPair{{PacketID: got[0].SequenceNumber + 1}}})
	if n := len(withSSRC(f.b.egress.takeRTP(t), rtx)); n != 1 {
		t.Errorf("the packet that arrived early is not cached: %d packets", n)
	}
}

// Keyframe starts of encodings that the origin has already left arrive after that of the current one.
func TestStaleKeyframeDoesNotSwitch(t *testing.T) {
	f := newRemoteRig(t, 3)
	low, middle, old := f.a.frame(0, true), f.a.frame(1, true), f.a.frame(2, true)
	f.deliver(2, 9, true, f.a.frame(2, true)...)
	f.deliver(0, 7, true, low...)
	f.deliver(1, 8, true, middle...)
	f.deliver(2, 5, true, old...)
	f.deliver(2, 9, false, f.a.frame(2, false)...)
	f.wait(100 * time.Millisecond)
	got := f.takeVideo(t)
	if len(got) != 6 || got[0].layer != 2 || f.up.keyframes != 0 {
		t.Errorf("%d packets, the first of encoding %d, %d keyframe requests", len(got), got[0].layer, f.up.keyframes)
	}
}

// Only the signaled streams of a remote participant are accepted.
func TestUnannouncedStreamsAreDropped(t *testing.T) {
	f := newRemoteRig(t, 2)
	key := f.a.frame(0, true)[0]
	hasExt := func(encoding uint8) []byte {
		return packet.AppendWithRelayExtension(nil, key, packet.NewRelayExtension(encoding).WithCycle(1).WithVideo(true, &packet.Descriptor{}))
	}
	rtx := slices.Clone(key)
	rtx[1] = rtx[1]&0x80 | 96
	f.m.RTP("upstream", "00000009-v0", 0, hasExt(0), f.now)
	f.m.RTP("upstream", "", 0, hasExt(0), f.now)
	f.m.RTP("upstream", f.a.mic(), 0, hasExt(0), f.now)
	f.m.RTP("upstream", f.a.camera(), 2, hasExt(2), f.now)
	f.m.RTP("upstream", f.a.camera(), -1, key, f.now)
	f.m.RTP("upstream", f.a.camera(), 1, hasExt(1), f.now) // another encoding's SSRC
	f.m.RTP("upstream", f.a.camera(), 0, rtx, f.now)
	f.m.RTP("upstream", f.a.camera(), 0, hasExt(1), f.now)
	f.m.RTP("upstream", f.a.camera(), 0, hasExt(0)[:20], f.now)
	if n := f.m.Counters(); len(f.takeVideo(t)) != 0 || n.Unknown != 7 || n.Malformed != 2 {
		t.Errorf("counted %+v", n)
	}
	f.m.RTP("upstream", f.a.camera(), 0, hasExt(0), f.now)
	if n := len(f.takeVideo(t)); n != 1 {
		t.Errorf("%d packets", n)
	}
	f.apply(f.room.Leave(f.now, f.a.id))
	f.m.RTP("upstream", f.a.camera(), 0, hasExt(0), f.now)
	f.m.Tick(f.now)
}

// Packets without the relay header extension are judged by their own contents.
func TestPacketsWithoutRelayExtension(t *testing.T) {
	f := newRemoteRig(t, 2)
	plain := func(layer int, packets ...[]byte) {
		for _, b := range packets {
			f.m.RTP("upstream", f.a.camera(), layer, slices.Clone(b), f.now)
		}
	}
	first, second := f.a.frame(0, true), f.a.frame(1, true)
	late := f.a.frame(0, true)
	plain(0, first...)
	plain(1, second...)
	plain(1, second...)
	plain(0, late[1], late[0])
	plain(1, f.a.frame(1, false)...)
	var layers []byte
	for _, m := range f.takeVideo(t) {
		layers = append(layers, m.layer)
	}
	if !slices.Equal(layers, []byte{0, 0, 0, 1, 1, 1, 1, 1, 1}) {
		t.Errorf("encodings %v", layers)
	}
}

// The upstream node gets a NACK for a gap once per round trip, no second PLI before a keyframe could have arrived, and
// nothing else.
func TestNACKAndPLIToUpstream(t *testing.T) {
	f := newRemoteRig(t, 1)
	f.m.SetRTT(400 * time.Millisecond)
	f.deliver(0, 1, true, f.a.frame(0, true)...)
	p := f.a.frame(0, false)
	f.deliver(0, 1, false, p[0], p[2])
	start := f.now
	ssrc, _ := f.b.ssrc(f.a.camera())
	for f.now.Sub(start) < 580*time.Millisecond {
		f.deliver(0, 1, false, f.a.frame(0, false)...)
		if f.now.Sub(start) > 100*time.Millisecond {
			f.b.sendRTCP(&rtcp.PictureLossIndication{MediaSSRC: ssrc})
		}
		f.wait(20 * time.Millisecond)
	}
	lost := f.a.seq[0] - uint16(3*(f.now.Sub(start)/(20*time.Millisecond))) - 2
	if !slices.Equal(f.up.lost, []uint16{lost, lost}) || f.up.keyframes != 1 {
		t.Errorf("NACKed %v, want %d twice; %d keyframe requests", f.up.lost, lost, f.up.keyframes)
	}
	f.wait(600 * time.Millisecond)
	f.deliver(0, 1, false, f.a.frame(0, false)...)
	f.b.sendRTCP(&rtcp.PictureLossIndication{MediaSSRC: ssrc})
	f.wait(20 * time.Millisecond)
	if f.up.keyframes != 2 {
		t.Errorf("%d keyframe requests after a second without a keyframe", f.up.keyframes)
	}
}

// A participant that moves to another node continues there with the packets that the links deliver.
func TestHandoverWithRemoteSources(t *testing.T) {
	f := newRemoteRig(t, 2)
	f.deliver(0, 1, true, f.a.frame(0, true)...)
	f.deliver(0, 1, false, f.a.frame(0, false)...)
	before := f.takeVideo(t)
	out := f.b.Export()
	n := newRemoteRig(t, 2)
	n.a.seq, n.a.ts, n.a.pictureID = f.a.seq, f.a.ts, f.a.pictureID
	n.apply(n.room.Leave(n.now, n.b.id))
	n.b.Participant = n.room.Import(n.now, n.b.id, n.b.egress, false, &out)
	n.b.Connected(n.now)
	n.apply(n.room.SetSources(n.now, n.b.id, n.b.sources(1)))
	n.b.setConstraints(-1, 720)
	n.deliver(0, 1, false, n.a.frame(0, false)...)
	after := n.takeVideo(t)
	if len(after) != 3 || after[0].SSRC != before[0].SSRC || after[0].SequenceNumber != before[5].SequenceNumber+1 {
		t.Fatalf("%d packets after the move", len(after))
	}
	n.deliver(1, 2, true, n.a.frame(1, true)...)
	if got := n.takeVideo(t); len(got) != 3 || got[0].SequenceNumber != after[2].SequenceNumber+1 || got[0].layer != 1 {
		t.Errorf("%d packets after a switch", len(got))
	}
}

// A participant of another node joins this one, and then the reverse happens.
func TestRemoteBecomesLocalAndBack(t *testing.T) {
	f := newRemoteRig(t, 1)
	f.deliver(0, 1, true, f.a.frame(0, true)...)
	f.takeVideo(t)
	old := f.m
	a := f.join(1, 1)
	a.seq = f.a.seq
	a.sendFrames(true, 0)
	if n := len(f.takeVideo(t)); n != 3 {
		t.Errorf("%d packets from the local participant", n)
	}
	old.RTP("upstream", f.a.camera(), 0, f.a.frame(0, true)[0], f.now)
	if n := len(f.takeVideo(t)); n != 0 {
		t.Error("the replaced Remote is still forwarded")
	}
	f.m = f.room.JoinRemote(f.now, a.id, f.up)
	delete(f.clients, 1)
	f.apply(f.room.SetSources(f.now, a.id, a.sources(1)))
	f.deliver(0, 9, true, f.a.frame(0, true)...)
	if n := len(f.takeVideo(t)); n != 3 {
		t.Errorf("%d packets from the remote participant", n)
	}
}

// Packets of an encoding that the origin switched to arrive without the start of their keyframe. The node waits briefly
// in case it is in flight, and then requests a keyframe of that encoding.
func TestMissingKeyframeStartOfNewEncoding(t *testing.T) {
	f := newRemoteRig(t, 2)
	f.deliver(0, 4, true, f.a.frame(0, true)...)
	f.takeVideo(t)
	key := f.a.frame(1, true)
	f.deliver(1, 5, false, key[1:]...)
	f.wait(20 * time.Millisecond)
	if f.up.keyframes != 0 || len(f.takeVideo(t)) != 0 {
		t.Error("did not wait for the start of the keyframe")
	}
	f.deliver(1, 5, false, f.a.frame(1, false)...)
	f.wait(40 * time.Millisecond)
	if f.up.keyframes != 1 || f.up.encoding != 1 {
		t.Errorf("%d keyframe requests, of encoding %d", f.up.keyframes, f.up.encoding)
	}
	f.deliver(1, 5, true, key[0])
	if got := f.takeVideo(t); len(got) != 1 || got[0].layer != 1 {
		t.Errorf("%d packets after the keyframe start arrived", len(got))
	}
}

// The chosen encoding stops arriving, and nothing indicates that the other one is newer.
func TestChosenEncodingStops(t *testing.T) {
	f := newRemoteRig(t, 2)
	f.deliver(1, 5, true, f.a.frame(1, true)...)
	f.up.encoding = -1
	for range 30 {
		f.deliver(0, 4, false, f.a.frame(0, false)...)
		f.wait(20 * time.Millisecond)
	}
	if f.up.keyframes != 1 || f.up.encoding != 0 {
		t.Errorf("%d keyframe requests, of encoding %d", f.up.keyframes, f.up.encoding)
	}
}

// A node that changes its route in mid-stream needs no keyframe.
func TestRelayForwardsBeforeFirstKeyframe(t *testing.T) {
	f := newRemoteRig(t, 2)
	out := &relayRecorder{}
	f.room.JoinRelay(f.now, "far", out)
	f.apply(f.room.Subscribe(f.now, "far", f.a.camera(), []int{720}))
	p := f.a.frame(1, false)
	f.deliver(1, 5, false, p[0], p[0], p[1])
	if len(out.rtp) != 2 || len(f.takeVideo(t)) != 0 {
		t.Errorf("%d packets to the other node", len(out.rtp))
	}
	y := f.room.relays["far"]
	out.clear()
	y.Feedback(f.a.camera(), 1, compound(t, nackOf(f.a.seq[1]-3)), f.now)
	if len(out.rtp) != 1 || packet.ReadRelayExtension(out.rtp[0]).Cycle() != 5 {
		t.Errorf("%d retransmissions", len(out.rtp))
	}
}

// wakingUpstream is an Upstream that counts the requests for a tick.
type wakingUpstream struct {
	upstreamRecorder
	wakes int
}

func (u *wakingUpstream) Wake(*Remote) { u.wakes++ }

// A Remote asks for ticks while it has something to request, once per tick, and not for ever.
func TestRemoteAsksForTicksOnlyToRepair(t *testing.T) {
	for name, cause := range map[string]func(f *remoteRig){
		"a lost packet": func(f *remoteRig) { f.deliver(0, 7, false, f.a.frame(0, false)[1:]...) },
		"a keyframe request within the rate limit": func(f *remoteRig) {
			for range 2 {
				f.m.p.sources[1].encodings[0].requestKeyframe(f.now, f.now, true)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, up := newRemoteRig(t, 1), new(wakingUpstream)
			f.m.p.up.ingest.(*remoteIngest).upstream = up
			for i := range 30 {
				f.deliver(0, 7, i == 0, f.a.frame(0, i == 0)...)
				f.wait(40 * time.Millisecond)
			}
			if up.wakes > 0 {
				t.Fatalf("%d requests without a cause", up.wakes)
			}
			cause(f)
			f.deliver(0, 7, false, f.a.frame(0, false)...)
			if up.wakes != 1 {
				t.Fatalf("%d requests before the next tick, want 1", up.wakes)
			}
			f.wait(20 * time.Millisecond)
			if up.wakes != 2 {
				t.Fatalf("%d requests after it, want 2", up.wakes)
			}
			f.wait(10 * time.Second)
			wakes := up.wakes
			if f.wait(time.Second); up.wakes > wakes {
				t.Error("the requests go on after the last packet")
			}
		})
	}
}
