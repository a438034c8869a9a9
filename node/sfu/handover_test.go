package sfu

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// importAtNewNode creates a room at another node with the same participants and imports b into it. The others join
// there as new participants; the test sends their packets to both rooms.
func importAtNewNode(r *rig, f *session.Forwarding, b *client, early bool) (*rig, *client, *client) {
	to := newRig(r.t)
	to.now = r.now
	n := uint32(5_000_000)
	to.room = NewRoom(Config{Rand: func() uint32 { n += 7919; return n }})
	a := to.newClient(1)
	join := func() {
		a.Participant = to.room.Join(to.now, a.id, a.egress)
		a.Connected(to.now)
		to.apply(to.room.SetSources(to.now, a.id, a.sources(3)))
	}
	if early {
		join()
	}
	moved := to.newClient(2)
	moved.Participant = to.room.Import(to.now, b.id, moved.egress, false, f)
	moved.Connected(to.now)
	if !early {
		join()
	}
	to.apply(to.room.SetSources(to.now, moved.id, moved.sources(3)))
	moved.setConstraints(-1, 720)
	return to, a, moved
}

func TestHandoverIsSeamless(t *testing.T) {
	for name, early := range map[string]bool{"sources are there first": true, "sources come later": false} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			a, b := r.join(1, 3), r.join(2, 3)
			b.constraints.Raw = []byte(`{"lastN":-1}`)
			ssrc, rtx := b.ssrc(a.camera())
			mic, _ := b.ssrc(a.mic())
			a.sendFrames(true, 2)
			a.sendFrames(false, 2)
			a.sendAudio(100)
			b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: []rtcp.NackPair{{PacketID: 0}}})
			before := b.egress.takeRTP(t)
			for range 10 {
				b.sendAudio(100)
			}
			r.wait(100 * time.Millisecond)
			f := b.Export()
			a.sendFrames(false, 2)
			if len(b.egress.takeRTP(t)) != 0 {
				t.Error("the old node is still sending")
			}
			if string(f.Constraints) != `{"lastN":-1}` || f.NextTransportSeq != 11 || f.FeedbackCount == 0 {
				t.Errorf("exported %+v", f)
			}
			to, a2, b2 := importAtNewNode(r, &f, b, early)
			a2.seq, a2.ts, a2.pictureID = a.seq, a.ts, a.pictureID
			s2, x2 := b2.ssrc(a2.camera())
			m2, _ := b2.ssrc(a2.mic())
			if s2 != ssrc || x2 != rtx || m2 != mic {
				t.Fatalf("SSRCs %d, %d, %d, were %d, %d, %d", s2, x2, m2, ssrc, rtx, mic)
			}
			a2.sendFrames(false, 2)
			a2.sendAudio(100)
			after := b2.egress.takeRTP(t)
			video, was := withSSRC(after, ssrc), withSSRC(before, ssrc)
			if len(video) != 3 {
				t.Fatalf("%d video packets without a keyframe, want 3", len(video))
			}
			// The three packets of the frame sent during the hand-over are lost in this test.
			if got, want := video[0].SequenceNumber, was[5].SequenceNumber+4; got != want {
				t.Errorf("sequence number %d, want %d", got, want)
			}
			if got, want := video[0].Timestamp, was[5].Timestamp+6000; got != want {
				t.Errorf("timestamp %d, want %d", got, want)
			}
			if got, want := video[0].vp8.PictureID, was[5].vp8.PictureID+2; got != want {
				t.Errorf("picture ID %d, want %d", got, want)
			}
			audio, wasAudio := withSSRC(after, mic), withSSRC(before, mic)
			if len(audio) != 1 || audio[0].SequenceNumber != wasAudio[0].SequenceNumber+1 {
				t.Errorf("audio %+v after %+v", audio, wasAudio)
			}
			_ = to
		})
	}
}

// An AV1 stream that is not the first in its slot continues its frame numbers at the new node, as does the stream that
// follows it.
func TestHandoverKeepsFrameNumbers(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	ssrc, _ := b.ssrc(a.camera())
	a.codec, a.frameNum[0], a.frameNum[2] = AV1, 60_000, 100
	a.sendFrames(true, 0)
	a.sendFrames(true, 2)
	f := b.Export()
	got := withSSRC(b.egress.takeRTP(t), ssrc)
	_, a2, b2 := importAtNewNode(r, &f, b, true)
	a2.codec, a2.seq, a2.ts, a2.frameNum = a.codec, a.seq, a.ts, a.frameNum
	a2.sendFrames(false, 2)
	b2.setConstraints(-1, 0)
	b2.setConstraints(-1, 720)
	a2.sendFrames(true, 2)
	got = append(got, withSSRC(b2.egress.takeRTP(t), ssrc)...)
	if len(got) != 12 {
		t.Errorf("%d packets, want 12", len(got))
	}
	for i, m := range got {
		if m.frame != got[0].frame+uint16(i) {
			t.Errorf("packet %d has frame number %d, the first %d", i, m.frame, got[0].frame)
		}
	}
}

func TestHandoverResumesPendingSwitch(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	a.sendFrames(true, 0)
	a.sendFrames(false, 0, 1, 2)
	r.wait(40 * time.Millisecond)
	f := b.Export()
	_, a2, b2 := importAtNewNode(r, &f, b, true)
	a2.seq, a2.ts, a2.pictureID = a.seq, a.ts, a.pictureID
	ssrc, _ := b2.ssrc(a2.camera())
	got := withSSRC(a2.streamVideo(time.Second, b2.egress, 0, 1, 2), ssrc)
	if len(got) == 0 || got[0].layer != 0 || got[len(got)-1].layer != 2 {
		t.Fatalf("%d packets", len(got))
	}
}

func TestUnknownEncodingWaitsForKeyframe(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	ssrc, _ := b.ssrc(a.camera())
	a.sendFrames(true, 2)
	last := b.egress.takeRTP(t)[2]
	f := b.Export()
	for i := range f.Slots {
		if f.Slots[i].SSRC == ssrc {
			f.Slots[i].Rewrite.InSSRC = 4711 // an encoding that the new node does not know
		}
	}
	to, a2, b2 := importAtNewNode(r, &f, b, true)
	a2.sendFrames(false, 2)
	if n := len(b2.egress.takeRTP(t)); n != 0 {
		t.Errorf("%d packets without a keyframe", n)
	}
	to.now = to.now.Add(100 * time.Millisecond)
	a2.sendFrames(true, 2)
	got := b2.egress.takeRTP(t)
	if len(got) != 3 || got[0].SequenceNumber != last.SequenceNumber+1 || got[0].Timestamp != last.Timestamp+9000 || got[0].vp8.PictureID != last.vp8.PictureID+1 {
		t.Errorf("%d packets, first %+v after %+v", len(got), got[0].Header, last.Header)
	}
}

// A source that was vetoed during the hand-over returns from a new media session, with its old SSRC and lower sequence
// numbers.
func TestLateSourceStartsANewSegment(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	mic, _ := b.ssrc(a.mic())
	for range 500 {
		a.sendAudio(100)
	}
	f := b.Export()
	to := newRig(t)
	to.now = r.now
	moved := to.newClient(2)
	moved.Participant = to.room.Import(to.now, b.id, moved.egress, false, &f)
	moved.Connected(to.now)
	to.wait(orphanTimeout + time.Second)
	to.join(1, 3).sendAudio(100)
	before, after := withSSRC(b.egress.takeRTP(t), mic), withSSRC(moved.egress.takeRTP(t), mic)
	if len(after) != 1 || after[0].SequenceNumber != before[len(before)-1].SequenceNumber+1 {
		t.Errorf("audio %+v after %+v", after, before[len(before)-1])
	}
}

// The slot's previous source does not exist at the new node. Another source whose encoding has the same SSRC must start
// with a keyframe.
func TestRestoredSlotIsReassigned(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	b.setConstraints(1, 720)
	ssrc, _ := b.ssrc(a.camera())
	a.sendFrames(true, 0)
	last := b.egress.takeRTP(t)[2]
	f := b.Export()
	to := newRig(t)
	to.now = r.now.Add(time.Second)
	c := to.join(3, 1)
	b2 := to.newClient(2)
	b2.Participant = to.room.Import(to.now, b.id, b2.egress, false, &f)
	b2.Connected(to.now)
	var slots []session.Slot
	for _, s := range f.Slots {
		if s.SSRC == ssrc {
			slots = append(slots, s)
		}
	}
	if len(slots) != 1 || slots[0].Source != a.camera() {
		t.Fatalf("exported %+v", f.Slots)
	}
	b2.setConstraints(1, 720)
	if s, _ := b2.ssrc(c.camera()); s != ssrc {
		t.Fatalf("SSRC %d, want the restored %d", s, ssrc)
	}
	c.sendFrames(false, 0)
	if n := len(b2.egress.takeRTP(t)); n != 0 {
		t.Errorf("%d packets before a keyframe", n)
	}
	c.sendFrames(true, 0)
	got := b2.egress.takeRTP(t)
	if len(got) != 3 || got[0].SequenceNumber != last.SequenceNumber+1 || got[0].sender != 3 {
		t.Errorf("%d packets", len(got))
	}
}

func TestTWCCReferenceTimeJumpsOnHandover(t *testing.T) {
	r := newRig(t)
	b := r.join(2, 3)
	reference := func(p *client) (ref uint32, base uint16, count uint8) {
		for range 10 {
			p.sendAudio(100)
		}
		p.r.wait(100 * time.Millisecond)
		for _, f := range p.egress.takeRTCP(t) {
			if f, ok := f.(*rtcp.TransportLayerCC); ok {
				ref, base, count = f.ReferenceTime, f.BaseSequenceNumber+f.PacketStatusCount, f.FbPktCount
			}
		}
		return ref, base, count
	}
	before, next, count := reference(b)
	f := b.Export()
	_, _, b2 := importAtNewNode(r, &f, b, true)
	b2.tcc = b.tcc
	after, next2, count2 := reference(b2)
	if next2 != next+10 || count2 <= count {
		t.Errorf("feedback continues at %d, %d after %d, %d", next2, count2, next, count)
	}
	if jump := time.Duration(after-before) * 64 * time.Millisecond; jump < 9*time.Second {
		t.Errorf("the reference time jumps by %v", jump)
	}
}

func TestImportExportRoundTrip(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	a.sendFrames(true, 2)
	f := b.Export()
	empty := NewRoom(Config{})
	p := empty.Import(r.now, b.id, &recordingEgress{}, false, &f)
	g := p.Export()
	if diff := cmp.Diff(f.Slots, g.Slots); diff != "" {
		t.Error(diff)
	}
}

// TWCC sequence numbers continue, and the first frame at the new node may belong to a higher temporal layer.
func TestHandoverKeepsTWCCSequenceAndTemporalLayers(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	a.sendFrames(true, 2)
	last := b.egress.takeRTP(t)[2]
	f := b.Export()
	_, there, b := importAtNewNode(r, &f, b, true)
	a.tid = 2
	there.send(a.frame(2, false)...)
	got := b.egress.takeRTP(t)
	if len(got) != 3 {
		t.Fatalf("%d of 3 packets", len(got))
	}
	if step := binary.BigEndian.Uint16(got[0].GetExtension(5)) - binary.BigEndian.Uint16(last.GetExtension(5)); step != 1 {
		t.Errorf("the TWCC sequence number steps by %d", step)
	}
}

// However often its node crashes, a receiver's last packet on every SSRC is within one jump of the next.
func TestIdleStreamsFollowJumps(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	a.sendFrames(true, 2)
	a.sendAudio(100)
	first := b.egress.takeRTP(t)[0]
	b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: first.SSRC, Nacks: []rtcp.NackPair{{PacketID: first.SequenceNumber}}})
	last := map[uint32]uint16{}
	value := session.Participant{Forwarding: b.Export()}
	for _, s := range value.Forwarding.Slots {
		last[s.SSRC] = s.Rewrite.LastSeq
		if s.RTX != 0 {
			last[s.RTX] = s.RTXSeq - 1
		}
		value.Media.Sent = append(value.Media.Sent, session.SentRTP{SSRC: s.SSRC})
	}
	for crash := range 4 {
		value.Jump()
		out := new(recordingEgress)
		p := NewRoom(Config{}).Import(r.now, b.id, out, false, &value.Forwarding)
		p.MarkJumped()
		p.Connected(r.now)
		for _, raw := range out.rtp {
			var got rtp.Packet
			if err := got.Unmarshal(raw); err != nil || len(got.Payload) != 0 {
				t.Fatalf("%x is not padding: %v", raw, err)
			}
			if step := got.SequenceNumber - last[got.SSRC]; step != session.JumpRTP+1 {
				t.Errorf("crash %d: ssrc %d steps by %d", crash, got.SSRC, step)
			}
			last[got.SSRC] = got.SequenceNumber
		}
		if len(out.rtp) != 3 {
			t.Fatalf("crash %d: %d packets, want one each for audio, video and RTX", crash, len(out.rtp))
		}
		value.Forwarding = p.Export()
	}
}
