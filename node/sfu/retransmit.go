package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	recentSize  = 256
	budgetRate  = 256 << 10 // bytes of retransmissions a second
	budgetBurst = 128 << 10
)

// sentAgain says when a packet was last retransmitted.
type sentAgain struct {
	at  time.Time
	seq uint16
}

// budget bounds the retransmissions to one receiver: a bucket of bytes that fills with time, and with what is sent the first time.
type budget struct {
	bytes int
	at    time.Time
	sent  uint32 // octets the first time that are in it
}

// grow puts half of what was sent the first time in: so much is sent again to who loses a third.
func (b *budget) grow(sent uint32, burst int) {
	if !b.at.IsZero() {
		b.bytes = min(b.bytes+int((sent-b.sent)/2), burst)
	}
	b.sent = sent
}

// take takes n bytes out and reports whether they were there. rate bytes come in a second, and burst are held at most.
func (b *budget) take(n, rate, burst int, now time.Time) bool {
	if b.at.IsZero() {
		b.bytes, b.at = burst, now
	}
	if d := now.Sub(b.at); d > 0 {
		b.bytes = min(b.bytes+int(min(d, time.Second)*time.Duration(rate)/time.Second), burst)
		b.at = now
	}
	if b.bytes < n {
		return false
	}
	b.bytes -= n
	return true
}

// nack answers one pair of a NACK about the SSRC media.
func (d *downlink) nack(media uint32, first, more uint16, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := d.bySSRC[media]
	if s == nil || !d.connected || d.frozen {
		return
	}
	if !d.thin {
		d.budget.grow(uint32(d.octets), budgetBurst)
	}
	d.retransmit(s, first, now)
	for i := range uint16(16) {
		if more>>i&1 != 0 {
			d.retransmit(s, first+1+i, now)
		}
	}
}

// retransmit sends the packet with the outgoing sequence number seq again, if it is still known.
func (d *downlink) retransmit(s *slot, seq uint16, now time.Time) {
	if s.kind == room.Audio {
		d.resend(s, seq, now)
		return
	}
	place, ok := s.stream.Locate(seq)
	rate, burst := d.repeatRate()
	if !ok || d.anew(s) || !s.mayRepeat(seq, d.repeatsApart(), now) {
		d.counters.RetransmitsRefused++
		return
	}
	from := place.Origin
	if from.layer == nil {
		d.counters.RetransmitsRefused++
		return
	}
	var h packet.Header
	var f *format
	b, ok, marked := []byte(nil), false, false
	withLock(&from.layer.mu, func() {
		if stored, note, found := from.layer.ring.Get(place.Seq); found && from.layer.inRing == from.run {
			if packet.Parse(stored, d.p.set.extensions, &h) == nil {
				f = &d.p.set.formats[h.PayloadType]
				if f.rtx != 0 && d.budget.take(len(stored), rate, burst, now) {
					b, ok = packet.AppendRTX(d.p.out.Buffer(), stored, h.Payload, f.rtx, seq), true
					marked = note&inside != 0
				}
			}
		}
	})
	if !ok {
		d.counters.RetransmitsRefused++
		return
	}
	in := inbound{header: h}
	if !h.PaddingOnly() && in.picture.read(f.codec, b, &h, h.Payload+packet.OSNSize, from.layer.structure.Load()) != nil {
		in.picture = picture{}
	}
	in.rtp = in.picture.numbers(&h)
	m := place.Map(&in.rtp)
	in.picture.patch(b, &m)
	if in.rungs = from.layer.source.ladder.Load().needs(from.layer, &h, &in.picture); in.rungs&numbered != 0 && !in.rungs.has(int(from.rung)) || in.picture.TID > s.most {
		b = b[:h.Payload+packet.OSNSize] // its number was kept, and it turned out to be left out
	}
	in.mend(b, from)
	packet.Patch(b, s.rtxSeq, m.TS, s.rtx)
	s.rtxSeq++
	s.repeated(seq, now)
	d.counters.Retransmitted++
	if marked {
		packet.DropRelayExtension(b)
	}
	d.stamp(b, h.TransportSeq, h.SendTime, packet.SendTime(now))
	if d.repeats.times > 0 && d.budget.bytes > burst/2 && d.budget.take(len(b), rate, burst, now) {
		d.sendAgain(b, &h, 1, nil, now) // lost once more, it would be asked for a round trip later
		return
	}
	d.sendOne(b)
}

// repeatsApart returns the least time between two retransmissions of a packet. A receiver asks once in a round trip, but measures it itself.
func (d *downlink) repeatsApart() time.Duration {
	return min(max(3*d.p.roundTrip()/4, 20*time.Millisecond), 200*time.Millisecond)
}

// anew reports whether the pictures of s are about to begin anew: nothing of before is needed then.
func (d *downlink) anew(s *slot) bool { return s.open && s.kind == room.Video && s.at.Load() == none }

// mayRepeat reports whether seq was not sent again within the time given.
func (s *slot) mayRepeat(seq uint16, apart time.Duration, now time.Time) bool {
	if s.recent == nil {
		return true
	}
	e := &s.recent[seq%recentSize]
	return e.at.IsZero() || e.seq != seq || now.Sub(e.at) >= apart
}

// repeated takes note that seq was sent again.
func (s *slot) repeated(seq uint16, now time.Time) {
	if s.recent == nil {
		s.recent = new([recentSize]sentAgain)
	}
	s.recent[seq%recentSize] = sentAgain{now, seq}
}
