package sfu

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

func TestPacerSendsRetransmissionsFirstAndPaddingLast(t *testing.T) {
	var p pacer
	now := startTime
	p.setRates(800_000, 800_000, limitedBurst, now) // 10 ms per packet
	for i, isRetransmit := range []bool{false, true, false, true} {
		p.push(pacedPacket{b: make([]byte, 1000-packetOverheadBytes), twccOffset: i}, isRetransmit)
	}
	var order []int
	for !p.paddingDue() {
		if q, ok := p.pop(); ok {
			order = append(order, q.twccOffset)
			p.charge(len(q.b))
			continue
		}
		wait, _ := p.nextSend()
		now = now.Add(wait)
		p.refill(now)
	}
	if took := now.Sub(startTime).Round(ms); !slices.Equal(order, []int{1, 3, 0, 2}) || took != 40*ms-limitedBurst || p.queuedBytes != 0 {
		t.Errorf("order %v, padding after %v, %d bytes left", order, took, p.queuedBytes)
	}
}

// Under an estimate, no more leaves at once than a short queue holds, whether it is video, RTX or padding.
func TestNothingBypassesThePacer(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 3), r.join(2, 3), r.join(3, 1)
	v := newViewer(newSimDownlink(c, 2e6, 50_000))
	r.runWithViewer(v, 3*time.Second, a, b)
	v.loss = 0.05
	bursts, padding := map[time.Time]int{}, 0
	v.observe = func(b []byte, _ time.Time, _ bool) {
		if b[1]&0x7f != payloadType(Opus) {
			bursts[r.now] += len(b)
		}
		if len(b) == packet.PaddingSize {
			padding++
		}
	}
	r.runWithViewer(v, 10*time.Second, a, b)
	if padding == 0 || c.Counters().Retransmitted == 0 {
		t.Fatalf("%d padding packets, %+v", padding, c.Counters())
	}
	for at, size := range bursts {
		if size > 5000 {
			t.Fatalf("%d bytes at %v", size, at.Sub(startTime))
		}
	}
}

// A frame takes the downlink for 2.6 s. That of a camera is dropped after a second and the video resyncs, whereas that of
// a screen is worth the wait.
func TestLargeFrameOnSlowDownlink(t *testing.T) {
	const packets = 200
	for _, screen := range []bool{false, true} {
		r := newRig(t)
		r.room.settings.slowStart = true
		a, c := r.join(1, 1), r.join(2, 1)
		if screen {
			r.shareScreen(a)
		}
		v := newViewer(newSimDownlink(c, 700_000, 60_000))
		for i := range packets {
			a.send(append(a.packet(0, i == 0, true, i == packets-1), make([]byte, 1100)...))
		}
		r.runWithViewer(v, maxQueueDelay-100*ms)
		if len(c.down.pacer.queue) == 0 {
			t.Fatal("nothing is queued")
		}
		r.runWithViewer(v, 200*ms)
		if queued, layer := len(c.down.pacer.queue), c.slot(a.camera()).currentLayer.Load(); !screen && (queued > 0 || layer != none) {
			t.Errorf("camera: %d packets queued after %v, layer %d", queued, maxQueueDelay, layer)
		}
		r.runWithViewer(v, 3*time.Second)
		if shown, _ := v.takeStats(); screen && shown != 1 {
			t.Errorf("screen: %d frames shown, %d packets lost", shown, v.lost)
		}
	}
}

// Feedback about other packets must not set the pace for a sender that omits the TWCC extension.
func TestVideoWithoutTWCCIsNotHeldBack(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 1), r.join(2, 1)
	l := newSimDownlink(c, 20e6, 200_000)
	sent := 0
	for range 200 {
		a.sendAudio(100)
		for range 10 { // 4.5 Mbit/s
			var p rtp.Packet
			if err := p.Unmarshal(append(a.packet(0, true, true, true), make([]byte, 1100)...)); err != nil {
				t.Fatal(err)
			}
			p.Extension, p.Extensions = false, nil
			b, err := p.Marshal()
			if err != nil {
				t.Fatal(err)
			}
			a.send(b)
			sent++
		}
		for range 4 {
			r.step()
			l.advance(t, r.now)
		}
	}
	if got := len(withSSRC(l.got, c.slot(a.camera()).ssrc)); got < sent-20 {
		t.Errorf("%d of %d packets", got, sent)
	}
}

// Numbered packets that wait in the pacer leave before a hand-over, because the next node could not send them.
func TestExportFlushesThePacer(t *testing.T) {
	r := newRig(t)
	r.room.settings.slowStart = true
	a, c := r.join(1, 3), r.join(2, 1)
	a.sendPacedFrames(true)
	if len(c.down.pacer.queue) == 0 {
		t.Fatal("nothing is queued")
	}
	c.Export()
	if got := c.egress.takeRTP(t); !got[len(got)-1].Marker || uint64(len(got)) != c.Counters().ForwardedPackets {
		t.Errorf("%d packets sent, %+v", len(got), c.Counters())
	}
}

// A frame that was forwarded is retransmitted whole, even if its temporal layer has been dropped since. The RTX stream
// then has sender reports.
func TestRTXOfDroppedTemporalLayer(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 1), r.join(2, 1)
	a.sendRTCP(&rtcp.SenderReport{SSRC: cameraSSRC(0), NTPTime: packet.NTP(r.now), RTPTime: 1})
	a.sendFrames(true, 0)
	a.tid = 2
	a.sendFrames(false, 0)
	lost := c.egress.takeRTP(t)[4]
	r.apply(r.room.SetConstraints(r.now, c.id, Constraints{LastN: -1, DefaultHeight: 720, DefaultFrameRate: 5}))
	r.wait(100 * ms)
	a.tid = 0
	a.sendFrames(false, 0)
	c.egress.takeRTP(t)
	c.egress.takeRTCP(t)
	c.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: lost.SSRC, Nacks: []rtcp.NackPair{{PacketID: lost.SequenceNumber}}})
	got := c.egress.takeRTP(t)
	if len(got) != 1 || binary.BigEndian.Uint16(got[0].Payload) != lost.SequenceNumber || !slices.Equal(got[0].body, lost.body) {
		t.Fatalf("%v, want %v", got, lost)
	}
	r.wait(1200 * ms)
	reported := slices.ContainsFunc(c.egress.takeRTCP(t), func(p rtcp.Packet) bool {
		sr, ok := p.(*rtcp.SenderReport)
		return ok && sr.SSRC == got[0].SSRC && sr.PacketCount == 1 && int(sr.OctetCount) == len(got[0].Payload)
	})
	if !reported {
		t.Error("no sender report for the RTX stream")
	}
}

// The pacer keeps its rate when its timer is late, and its queue stops allocating.
func TestPacerUnderLoad(t *testing.T) {
	var p pacer
	now, sent, b := startTime, 0, make([]byte, 1000-packetOverheadBytes)
	p.setRates(8e6, 0, limitedBurst, now)
	second := func() {
		for range time.Second / (15 * ms) {
			for len(p.queue) < 40 {
				p.push(pacedPacket{b: b}, len(p.queue)%7 == 0)
			}
			now = now.Add(15 * ms)
			p.refill(now)
			for _, ok := p.pop(); ok; _, ok = p.pop() {
				p.charge(len(b))
				sent++
			}
		}
	}
	if allocs := testing.AllocsPerRun(1, second); allocs > 0 || sent < 2*950 || sent > 2*1010 {
		t.Errorf("%d packets in 2 s, %v allocations", sent, allocs)
	}
}

// What is queued of one source does not follow the announcement of the next.
func TestQueueIsDroppedWhenSlotChangesSource(t *testing.T) {
	r := newRig(t)
	r.room.settings.slowStart = true
	a, c := r.join(1, 3), r.join(2, 1)
	a.sendPacedFrames(true)
	s := c.slot(a.camera())
	if len(c.down.pacer.queue) == 0 {
		t.Fatal("nothing is queued")
	}
	c.down.setSlotSource(s, nil)
	if len(c.down.pacer.queue) > 0 || c.down.pacer.queuedBytes != 0 {
		t.Errorf("%d packets, %d bytes", len(c.down.pacer.queue), c.down.pacer.queuedBytes)
	}
}

func TestPacerFreesTheStorageOfALongQueue(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	senders := []*client{a, b}
	r.play(senders, time.Second)
	p := &b.down.pacer
	for range 4 * keptStorage {
		p.push(pacedPacket{}, false)
	}
	p.drop(nil)
	if r.play(senders, storageTimeout/2); len(p.storage) == 0 {
		t.Error("the storage was freed while a queue may form again")
	}
	if r.play(senders, storageTimeout); len(p.storage) > keptStorage {
		t.Errorf("storage for %d packets is kept", len(p.storage))
	}
}
