package mix

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/node/media/jitter"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	// A voice holds 4 s of 10 ms packets, or of Opus at its highest bitrate.
	maxPackets = 400
	maxBytes   = 256 << 10

	// maxDTXBytes is the size of a packet without audio, which an encoder sends before it pauses.
	maxDTXBytes = 2

	// Durations in samples.
	millisecond  = opus.Rate / 1000
	maxDrift     = 5 * millisecond // beyond which samples slip
	maxError     = 40 * millisecond
	maxConcealed = 100 * millisecond
	hold         = 500 * millisecond // outlasts the pauses of DTX
	penalty      = opus.Rate         // for breaking the decoder, which is dear to replace

	// Levels are in dB above -127 dBov.
	assumedLevel   = 127 - 30
	incumbentBonus = 6
	levelLookahead = 10 // packets
)

// Voice is one microphone, for as long as it stays in one slot.
type Voice struct {
	// MaxDelay is how far the voice may fall behind the mix, to give its retransmissions time.
	MaxDelay time.Duration

	packets jitter.Buffer[uint8] // with their levels
	clock   jitter.Clock
	closed  bool
	channel *channel // nil unless the voice is decoded
	peak    int      // of the levels played; falls by 1 dB per frame
	barred  int64    // the position up to which the voice is left out

	position int64 // of the next frame
	delay    int64 // in samples; falls by one per frame, which slip can follow
}

// channel is the state of a voice that is being decoded.
type channel struct {
	decoder opus.Decoder
	buf     [opus.MaxSamples + 1]float32
	pcm     []float32 // decoded and not played yet
	end     int64     // the position after pcm
	next    uint32    // the timestamp that belongs at end
	running bool      // end and next are set
	lost    bool      // something is missing before the next packet

	paused       bool  // the last packet began a pause of DTX
	packetLength int64 // of the last packet
	concealed    int   // samples since then
}

func newVoice() *Voice {
	return &Voice{packets: jitter.Buffer[uint8]{MaxPackets: maxPackets, MaxBytes: maxBytes}, clock: jitter.Clock{Rate: opus.Rate}}
}

// Push adds the RTP packet b, whose header is h.
func (v *Voice) Push(now time.Duration, h *packet.Header, b []byte) {
	level, ok := h.Level(b)
	if !ok || level == 127 { // what a sender claims that does not measure
		level = assumedLevel
	}
	if v.IsLate(h.Seq) && !h.PaddingOnly() {
		v.waitLonger(h.TS)
	}
	v.packets.Push(h.Seq, jitter.Packet[uint8]{Stamp: jitter.Stamp{Timestamp: h.TS, Arrival: now}, Payload: b[h.Payload:h.End], Info: level})
}

// waitLonger delays the voice if a late packet has missed its turn, so that the next one as late will not.
func (v *Voice) waitLonger(timestamp uint32) {
	c := v.channel
	if c == nil || !c.running {
		return
	}
	start := c.end + int64(int32(timestamp-c.next))
	missedBy := max(v.position, c.end) - start
	room := v.MaxDelay.Milliseconds()*millisecond - v.delay
	if missedBy <= 0 || missedBy > room {
		return
	}
	step := min(missedBy+frameSamples, room)
	step -= step % opus.Granule
	v.delay += step
	c.next -= uint32(step)
	c.lost = true
}

// Delay returns how far the voice is behind the mix.
func (v *Voice) Delay() time.Duration { return time.Duration(v.delay) * time.Second / opus.Rate }

// IsLate reports whether a later packet than seq has been pushed.
func (v *Voice) IsLate(seq uint16) bool { return v.packets.IsLate(seq) }

// HasGap reports whether a packet is missing before one that waits.
func (v *Voice) HasGap() bool {
	for i := range v.packets.Packets() {
		if v.packets.GapBefore(i) {
			return true
		}
	}
	return false
}

// Report adds a sender report.
func (v *Voice) Report(at time.Duration, timestamp uint32) { v.clock.Report(at, timestamp) }

// Close says that no more packets come.
func (v *Voice) Close(time.Duration) { v.closed = true }

// Discard drops what waits.
func (v *Voice) Discard() { v.packets = jitter.Buffer[uint8]{} }

// Done reports whether the voice is closed and has played out.
func (v *Voice) Done() bool { return v.closed && v.channel == nil && len(v.packets.Packets()) == 0 }

// due returns the position of the first packet by its time of capture.
func (v *Voice) due() int64 {
	return v.delay + jitter.CaptureTime(&v.clock, v.packets.Packets()).Microseconds()*millisecond/1000
}

func (v *Voice) active(position int64) bool {
	if c := v.channel; c != nil && c.running && position < c.end+hold {
		return position >= v.barred
	}
	return position >= v.barred && len(v.packets.Packets()) > 0 && v.due() < position+frameSamples
}

func (v *Voice) loudness() int {
	level, waiting := v.peak, v.packets.Packets()
	for _, p := range waiting[:min(len(waiting), levelLookahead)] {
		level = max(level, int(p.Info))
	}
	if v.channel != nil {
		level += incumbentBonus
	}
	return level
}

// play adds the voice to the frame that starts at position.
func (v *Voice) play(position int64, frame []float32) {
	v.peak = max(v.peak-1, 0)
	v.delay = max(v.delay-1, 0)
	end := position + int64(len(frame))
	v.position = end
	c := v.channel
	if c == nil {
		for len(v.packets.Packets()) > 0 && v.due() < end {
			v.packets.Pop()
		}
		return
	}
	for len(c.pcm) > 0 || v.decode(position, end) {
		out := frame[c.end-int64(len(c.pcm))-position:]
		n := min(len(out), len(c.pcm))
		for i, x := range c.pcm[:n] {
			out[i] += x
		}
		c.pcm = c.pcm[n:]
		if n == len(out) {
			return
		}
	}
}

// decode refills the channel with audio that starts from position and before end. It reports false if there is none.
func (v *Voice) decode(position, end int64) bool {
	c := v.channel
	for len(c.pcm) == 0 && len(v.packets.Packets()) > 0 && position >= v.barred {
		p, due := v.packets.Packets()[0], v.due()
		c.lost = c.lost || v.packets.GapBefore(0)
		gap := int64(int32(p.Timestamp - c.next))
		start := c.end + gap
		seamless := c.running && (gap == 0 || c.lost || c.paused) && max(start-due, due-start) <= maxError
		if !seamless {
			start = due
		}
		skipsPadding := len(p.Payload) == 0 && (!v.packets.GapBefore(0) || start < end)
		switch {
		case skipsPadding || start < position || c.running && start < c.end:
			v.packets.Pop()
		case c.canConceal(position) && start-c.end >= opus.Granule:
			v.conceal(p.Payload, start-c.end, due-start)
		case start >= end:
			return false
		default:
			v.packets.Pop()
			v.peak = max(v.peak, int(p.Info))
			n, err := c.decoder.Decode(p.Payload, c.buf[:opus.MaxSamples])
			c.lost = err != nil
			if c.lost {
				v.fail(position, err)
				continue
			}
			c.pcm = slip(c.buf[:n], due-start)
			c.end = start + int64(len(c.pcm))
			c.next = p.Timestamp + uint32(n)
			c.running = true
			c.paused = len(p.Payload) <= maxDTXBytes
			c.packetLength = int64(n)
			c.concealed = 0
		}
	}
	if len(c.pcm) == 0 && position >= v.barred && c.canConceal(position) {
		v.conceal(nil, frameSamples, 0)
	}
	return len(c.pcm) > 0
}

// canConceal reports whether the decoder is to go on without a packet at position.
func (c *channel) canConceal(position int64) bool {
	limit := 0
	switch {
	case c.paused:
		limit = hold
	case c.lost:
		limit = maxConcealed
	}
	return c.running && c.end >= position && c.concealed < limit
}

// conceal fills the start of a gap of the given length, which the packet next follows. It fills no more than a packet
// does, since the rest may still arrive.
func (v *Voice) conceal(next []byte, gap, early int64) {
	c := v.channel
	length := min(gap, max(c.packetLength, frameSamples), maxConcealed)
	if length < gap || !c.lost {
		next = nil
	}
	n, err := c.decoder.Conceal(next, c.buf[:length-length%opus.Granule])
	v.fail(c.end, err)
	c.pcm = slip(c.buf[:n], early)
	c.end += int64(len(c.pcm))
	c.next += uint32(n)
	c.concealed += int(length)
}

func (v *Voice) fail(position int64, err error) {
	if errors.Is(err, opus.ErrBroken) {
		v.barred = position + penalty
	}
}

// slip repeats a sample of pcm if it is played too early by more than maxDrift, and drops one if it is too late. That
// follows a drift of 1000 ppm, and is not heard where the signal is flattest.
func slip(pcm []float32, early int64) []float32 {
	if max(early, -early) <= maxDrift || len(pcm) < 2 {
		return pcm
	}
	flattest := 1
	for i := 2; i < len(pcm); i++ {
		if abs(pcm[i]-pcm[i-1]) < abs(pcm[flattest]-pcm[flattest-1]) {
			flattest = i
		}
	}
	if early > 0 {
		return append(pcm[:flattest], pcm[flattest-1:]...)
	}
	return append(pcm[:flattest-1], pcm[flattest:]...)
}
