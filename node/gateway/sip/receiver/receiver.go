// Package receiver turns the RTP packets of a call into frames of 20 ms. It is an engine.
//
// It is no jitter buffer, because the listeners have theirs: a packet in sequence is decoded at once. Only packets
// behind a missing one wait, for at most [MaxWait], since G.722 and the encoder that follows need their input in order.
//
// Frames are numbered by time, so loss and silence remain as gaps. Packets may have any duration. Where the SSRC changes
// or the timestamps jump, the clock gives the length of the gap. Audio that comes faster than it can be played is dropped.
package receiver

import (
	"time"

	"github.com/atoll-mesh/atoll/node/gateway/sip/codec"
)

const (
	// MaxWait is how long a missing packet is waited for.
	MaxWait = 40 * time.Millisecond
	// MaxPayload is 150 ms of audio.
	MaxPayload = 1200

	tick   = time.Second / codec.ClockRate
	window = 8 // packets that can wait
	// A sequence number beyond these distances starts a new sequence (RFC 3550, A.1).
	maxMisorder, maxDropout = 100, 3000
	// Timestamps may run this far ahead of the clock or behind it before they count as a jump.
	maxLead, maxLag = 500 * time.Millisecond, 2 * time.Second
	// maxBurst is the audio that may arrive at once.
	maxBurst = 3 * time.Second
)

// Frame is 20 ms of audio.
type Frame struct {
	// Index counts frames of time since the first. It always rises, and skips what was lost or not sent.
	Index   int64
	Samples [320]int16 // the first sampleRate/50 are used
}

// Packet is an RTP packet.
type Packet struct {
	SSRC      uint32
	Sequence  uint16
	Timestamp uint32
	Codec     codec.Codec // "": it has no audio to be played, but takes a sequence number
	Payload   []byte
}

// Stats count packets.
type Stats struct {
	Lost   uint64 // or too late
	Jitter time.Duration
}

// Receiver follows one call.
type Receiver struct {
	deliver func(*Frame)
	decoder *codec.Decoder
	perTick int // samples
	stats   Stats

	started bool
	ssrc    uint32
	next    uint16 // sequence number
	waiting [window]slot

	last     played
	position int64         // of the end of the last audio, in ticks
	credit   time.Duration // audio that may still arrive at once
	frame    Frame
	filled   int // ticks in frame
}

type slot struct {
	Packet
	arrived time.Time // zero: the slot is free
}

// played describes the last packet with audio.
type played struct {
	ssrc, timestamp uint32
	ticks           int64
	arrived         time.Time
}

// New returns a receiver that passes frames to deliver, which must not keep the pointer.
func New(sampleRate int, deliver func(*Frame)) *Receiver {
	return &Receiver{deliver: deliver, decoder: codec.NewDecoder(sampleRate), perTick: sampleRate / codec.ClockRate, credit: maxBurst}
}

// Stats returns the statistics so far.
func (r *Receiver) Stats() Stats { return r.stats }

// Push takes a packet, and does not keep its payload.
func (r *Receiver) Push(now time.Time, p Packet) {
	if len(p.Payload) == 0 || len(p.Payload) > MaxPayload {
		p.Codec = ""
	}
	ahead := int(int16(p.Sequence - r.next))
	switch foreign := !r.started || p.SSRC != r.ssrc; {
	case foreign && p.Codec == "":
		return
	case foreign, ahead < -maxMisorder, ahead > maxDropout:
		r.flush()
		r.started = true
		r.ssrc = p.SSRC
		r.next = p.Sequence
	case ahead < 0:
		return
	}
	for p.Sequence-r.next >= window {
		r.advance()
	}
	s := &r.waiting[p.Sequence%window]
	if p.Codec == "" {
		p.Payload = nil
	}
	p.Payload = append(s.Payload[:0], p.Payload...)
	*s = slot{p, now}
	r.Expire(now)
}

// Deadline returns when [Receiver.Expire] is due, and the zero time while no packet waits.
func (r *Receiver) Deadline() (deadline time.Time) {
	for i := range r.waiting {
		if arrived := r.waiting[i].arrived; !arrived.IsZero() && (deadline.IsZero() || arrived.Add(MaxWait).Before(deadline)) {
			deadline = arrived.Add(MaxWait)
		}
	}
	return deadline
}

// Expire plays the packets that are in sequence or have waited long enough.
func (r *Receiver) Expire(now time.Time) {
	for {
		deadline := r.Deadline()
		if deadline.IsZero() || r.waiting[r.next%window].arrived.IsZero() && now.Before(deadline) {
			return
		}
		r.advance()
	}
}

func (r *Receiver) flush() {
	for !r.Deadline().IsZero() {
		r.advance()
	}
}

// advance plays the next packet, or gives it up.
func (r *Receiver) advance() {
	s := &r.waiting[r.next%window]
	switch {
	case s.arrived.IsZero():
		r.stats.Lost++
	case s.Codec != "":
		r.play(s)
	}
	s.arrived = time.Time{}
	r.next++
}

func (r *Receiver) play(s *slot) {
	now := played{s.SSRC, s.Timestamp, int64(len(s.Payload)), s.arrived}
	var gap int64
	if !r.last.arrived.IsZero() {
		elapsed := now.arrived.Sub(r.last.arrived)
		gap = r.gapBefore(now, elapsed)
		r.credit = min(r.credit+elapsed+elapsed/10, maxBurst) // a tenth more, for fast clocks
	}
	r.last = now
	cost := min(time.Duration(max(gap, 0)+now.ticks)*tick, maxLead)
	if r.credit < cost {
		return
	}
	r.credit -= cost
	if gap > 0 {
		r.skip(gap)
	}
	r.position += now.ticks
	for payload := s.Payload; len(payload) > 0; {
		n := min(len(payload), codec.FrameBytes-r.filled)
		r.decoder.Decode(s.Codec, r.frame.Samples[r.filled*r.perTick:], payload[:n])
		payload = payload[n:]
		r.filled += n
		if r.filled == codec.FrameBytes {
			r.emit()
		}
	}
}

// gapBefore returns the ticks between the last audio and a packet, and updates the jitter (RFC 3550, 6.4.1).
func (r *Receiver) gapBefore(p played, elapsed time.Duration) int64 {
	step := int64(int32(p.timestamp - r.last.timestamp))
	lead := time.Duration(step)*tick - elapsed
	if p.ssrc != r.last.ssrc || step <= 0 || lead > maxLead || lead < -maxLag {
		return int64(elapsed/tick) - r.last.ticks
	}
	r.stats.Jitter += (lead.Abs() - r.stats.Jitter) / 16
	return step - r.last.ticks
}

// skip ends the open frame with silence, so that the audio after a gap begins a frame and need not wait for more.
func (r *Receiver) skip(gap int64) {
	if r.filled > 0 {
		clear(r.frame.Samples[r.filled*r.perTick:])
		r.emit()
	}
	r.position += gap
	r.frame.Index = max(r.frame.Index, (r.position+codec.FrameBytes/2)/codec.FrameBytes)
}

func (r *Receiver) emit() {
	r.deliver(&r.frame)
	r.frame.Index++
	r.filled = 0
}
