package sfu

import (
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

// downlink is what one participant is sent.
type downlink struct {
	// What every packet needs stands together: it is in no cache when one comes.
	p         *Participant
	mu        sync.Mutex
	connected bool
	frozen    bool   // moved to another node: nothing is sent any more
	thin      bool   // the line has a limit, by which pictures are chosen and wait
	jumped    bool   // see Participant.Jumped
	transport uint16 // next transport-wide sequence number
	packets   uint64 // that were forwarded
	octets    uint64 // of them
	line      bwe.Estimator

	slots    []*slot
	bySSRC   map[uint32]*slot
	assumed  int // bits a second that the receiver takes at most, 0 for no limit
	planned  time.Time
	least    int   // bits a second of sound and the most important picture, which go on while a queue drains
	padding  int   // bytes that are due to probe with
	spent    int   // bytes that were sent since that was looked at
	changed  stamp // when pictures got other rungs for the line's sake, last
	raised   stamp // when they got higher ones, unless that did not fit
	wary     uint8 // how often that was so
	queue    []paced
	tokens   float64 // bytes that may go just now
	released time.Time
	budget   budget
	repeats  repeats
	sounds   *soundCache // nil while the receiver asks for none again
	counters Counters

	began time.Time // by the clock of the day; sender reports count on from it by the monotonic one
	rtcp  []byte
	one   [1][]byte // a packet that is sent alone
}

// connect opens the downlink when the transport is up.
func (d *downlink) connect(now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.connected {
		return
	}
	d.connected = true
	for _, s := range d.slots {
		s.since = stampOf(now)
	}
	if d.jumped {
		d.announceJump()
	}
}

// forward sends packets of the source in s, of the encodings that go there. The list, which it may grow, is for its own use.
func (d *downlink) forward(s *slot, takes encodingSet, packets []inbound, out [][]byte) [][]byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range packets {
		if takes&packets[i].rungs == 0 {
			continue
		}
		b := d.pass(s, &packets[i])
		switch {
		case b == nil:
		case d.pace(s, b, &packets[i].header, packets[i].at):
		default:
			d.stamp(b, packets[i].header.TransportSeq, packets[i].header.SendTime, packets[i].sent)
			if s.kind != room.Audio || !d.repeat(b, &packets[i].header, packets[i].at) {
				out = append(out, b)
			}
		}
	}
	d.send(out...)
	clear(out)
	return out
}

// pass returns a packet of the source in s as it is to be sent, nil when it is not.
func (d *downlink) pass(s *slot, in *inbound) []byte {
	if !d.connected || d.frozen || !s.open || s.source != in.origin.layer.source {
		return nil
	}
	from, begins, needed := s.meet(in)
	if needed && s.thin(in) {
		s.stream.SkipFrame(from, &in.rtp)
		return nil
	}
	if in.rungs&numbered != 0 && !in.late {
		left := in.mark.Skipped() // those that a node before this one left out
		if !needed {
			left++
		}
		s.skip(in, left, needed)
	}
	if !needed {
		return nil
	}
	in.rtp.Start = begins
	m, verdict := s.stream.Map(from, &in.rtp, in.header.End-in.header.Payload, in.at)
	switch verdict {
	case rewrite.Drop:
		return nil
	case rewrite.Wait:
		d.wait(s, in)
		return nil
	case rewrite.Forward:
		if in.rtp.Start {
			running, _ := s.stream.Running()
			if s.at.Store(running.rung); d.thin && s.kind == room.Video && !in.late {
				d.outdate(s, m.Seq)
			}
		}
		s.waiting = s.waiting && in.late
	}
	b := append(d.p.out.Buffer(), in.bytes...)
	packet.Patch(b, m.Seq, m.TS, s.ssrc)
	in.picture.patch(b, &m)
	in.mend(b, from)
	d.packets++
	d.octets += uint64(len(b))
	if in.marked {
		packet.DropRelayExtension(b)
	}
	return b
}

// mend sets the marker in b, the packet in as a receiver at the rung of from gets it, when it is the last of a picture there.
func (in *inbound) mend(b []byte, from origin) {
	if in.rungs&numbered != 0 && in.picture.End && int32(in.picture.SID) == from.rung {
		packet.SetMarker(b)
	}
}

// wait takes note that in needs a key frame before it.
func (d *downlink) wait(s *slot, in *inbound) {
	if at := int(s.at.Load()); !in.late && !s.waiting && (at == none || at == int(in.origin.rung) || in.rungs&numbered != 0) {
		s.waiting = true
		d.p.gets.stir()
	}
}

// stamp writes the leg's own extensions into b, where they are, and takes note that it is sent, at sent, an abs-send-time.
func (d *downlink) stamp(b []byte, transport, sendTime int, sent uint32) {
	if transport != 0 {
		packet.PatchTransportSeq(b, transport, d.transport)
		d.line.OnPacketSent(d.transport, len(b)+around, sent)
		d.transport++
	}
	d.spend(len(b))
	if sendTime != 0 {
		packet.PatchSendTime(b, sendTime, sent)
	}
}

// send sends packets that are finished.
func (d *downlink) send(packets ...[]byte) {
	if len(packets) == 0 {
		return
	}
	if err := d.p.out.SendRTP(packets...); err != nil {
		d.counters.SendErrors++
	}
}

// sendOne is send of one packet.
func (d *downlink) sendOne(b []byte) {
	d.one[0] = b
	d.send(d.one[:]...)
	d.one[0] = nil
}

// tick sends sender reports and asks for the key frames that slots wait for. It reports whether any do. Of who sends nothing none is
// waited for: the first packet stirs.
func (d *downlink) tick(now time.Time) (waiting bool) {
	var some [mostSlots]need
	needs, waiting := d.advance(some[:0], now)
	for _, n := range needs {
		if n.layer != nil {
			n.layer.requestKeyframe(n.since, now, false)
		}
	}
	return waiting || len(needs) > 0
}

// advance is the part of tick under the lock. It appends to needs, and reports whether the downlink has a limit.
func (d *downlink) advance(needs []need, now time.Time) (_ []need, limited bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.frozen {
		return nil, false
	}
	since := min(now.Sub(d.released), 2*burstOf)
	d.release(now)
	d.plan(now)
	d.probe(now, since)
	for _, s := range d.slots {
		if !s.open {
			continue
		}
		if s.kind == room.Video {
			if n, ok := s.need(now); ok {
				needs = append(needs, n)
			}
		}
		if s.reported.age(now) >= time.Second { // first: the stream is in no cache
			if _, running := s.stream.Running(); running {
				d.report(s, now)
			}
		}
	}
	return needs, d.thin
}

// renew has all pictures begin anew at once, rather than when the receiver has found out that what an outage took does not come any more.
func (d *downlink) renew(now time.Time) {
	for _, s := range d.slots {
		if s.open && s.kind == room.Video && s.at.Load() != none {
			d.drop(s)
			s.stop()
			s.since = stampOf(now)
		}
	}
	d.p.gets.stir()
}

// report sends a sender report of s: our time now, and the timestamp that a packet taken now would have.
func (d *downlink) report(s *slot, now time.Time) {
	from, _ := s.stream.Running()
	offset, last := s.stream.TimestampOffset()
	l := from.layer
	var r senderReport
	withLock(&l.mu, func() { r = l.report })
	if !r.valid || now.Sub(last) > 2*time.Second {
		return
	}
	s.reported = stampOf(now)
	rtp := r.rtp + offset + ticks(now.Sub(r.at), clockRate(s.kind))
	packets, octets := s.stream.Counts()
	d.rtcp = packet.AppendSR(d.rtcp[:0], s.ssrc, d.ntp(now), rtp, packets, octets, string(s.source.name.Endpoint()))
	if err := d.p.out.SendRTCP(d.rtcp); err != nil {
		d.counters.SendErrors++
	}
}

// ntp returns the time in sender reports. When somebody sets the machine's clock, sound and picture stay together.
func (d *downlink) ntp(now time.Time) uint64 {
	if d.began.IsZero() {
		d.began = now
	}
	return packet.NTP(d.began.Add(now.Sub(d.began)))
}

// ticks returns d in ticks of an RTP clock.
func ticks(d time.Duration, rate uint32) uint32 {
	return uint32(int64(d/time.Microsecond) * int64(rate) / 1e6)
}

// add makes s known to the packet side.
func (d *downlink) add(s *slot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slots = append(d.slots, s)
	d.bySSRC[s.ssrc] = s
}

// hold makes source, which may be nil, what s holds. s is closed and its next packet begins a segment.
func (d *downlink) hold(s *slot, src *source) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.source, s.open, s.waiting = src, false, false
	s.stop()
}

// shut lets no more packets through s; its next packet begins a segment.
func (d *downlink) shut(s *slot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.open, s.waiting = false, false
	s.stop()
}

// open lets packets through s, which is in its source's table, and reports whether it goes on within the stream that it was in.
func (d *downlink) open(s *slot, now time.Time) (goesOn bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.open, s.since = true, stampOf(now)
	if s.behind {
		s.behind = false
		d.catchUp(s, now)
	}
	d.p.gets.stir()
	_, goesOn = s.stream.Running()
	return goesOn
}

// forget takes s, which is closed, away from the packet side.
func (d *downlink) forget(s *slot) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slots = slices.DeleteFunc(d.slots, func(o *slot) bool { return o == s })
	delete(d.bySSRC, s.ssrc)
}

// up reports whether the participant can be sent to.
func (d *downlink) up() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.connected && !d.frozen
}
