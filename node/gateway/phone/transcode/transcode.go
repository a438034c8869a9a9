// Package transcode converts between the PCM of a telephone call and the Opus packets of a room. It is an engine.
//
// The call's audio is encoded at its own rate as it arrives, and keeps its timing and its gaps, so that receivers remove jitter and drift and
// conceal loss as they do for any sender. The room's microphones are mixed by the node's clock, 60 to 80 ms after they have arrived.
// One whose retransmissions take longer gets up to 120 ms more.
package transcode

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/atoll-mesh/atoll/node/media/mix"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/media/resample"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	frameDuration  = 20 * time.Millisecond
	mixDelay       = 60 * time.Millisecond
	maxRepairDelay = 120 * time.Millisecond
	fullScale      = 1 << 15

	opusPayloadType = 111
	// Levels are in -dBov (RFC 6464).
	loudest = 1 // the SFU takes 0 for a sender that does not measure
	silence = 127
	// maxLoss is the longest gap that counts as lost packets, in frames.
	maxLoss = 50
)

// Encoder makes the packets of a caller's microphone.
type Encoder struct {
	opus opus.Encoder
	ssrc uint32
	seq  uint16
	next int64 // the index that follows the last frame

	pcm    []float32
	packet []byte
}

// NewEncoder returns an encoder for 8,000 or 16,000 samples per second.
func NewEncoder(rate int, ssrc uint32) *Encoder {
	return &Encoder{opus: opus.Encoder{TelephoneRate: rate}, ssrc: ssrc, next: -1, pcm: make([]float32, rate/50)}
}

// Encode returns the RTP packet of the frame with an index, or nil if the codec fails. It is valid until the next call. afterLoss says that
// the frames since the last one were lost, and not left out.
func (e *Encoder) Encode(index int64, samples []int16, afterLoss bool) []byte {
	var energy float64
	for i := range e.pcm {
		e.pcm[i] = float32(samples[i]) / fullScale
		energy += float64(e.pcm[i] * e.pcm[i])
	}
	payload, err := e.opus.Encode(e.pcm)
	if err != nil {
		return nil
	}
	payloadType := byte(opusPayloadType)
	switch missing := index - e.next; {
	case afterLoss && missing > 0 && missing <= maxLoss:
		e.seq += uint16(missing)
	case missing != 0:
		payloadType |= 0x80 // the marker of a talkspurt
	}
	e.seq++
	e.next = index + 1
	level := byte(min(max(math.Round(-10*math.Log10(energy/float64(len(e.pcm)))), loudest), silence))
	b := binary.BigEndian.AppendUint16(append(e.packet[:0], 0x90, payloadType), e.seq)
	b = binary.BigEndian.AppendUint32(b, uint32(index*(opus.Rate/50)))
	b = binary.BigEndian.AppendUint32(b, e.ssrc)
	b = append(b, 0xbe, 0xde, 0, 1, sfu.DefaultExtensions.AudioLevel<<4, level, 0, 0)
	e.packet = append(b, payload...)
	return e.packet
}

// Mixdown makes what a caller hears of a room.
type Mixdown struct {
	mixer     mix.Mixer
	voices    map[uint32]*mix.Voice // by the SSRC of their slot, of which the SFU has 50
	decimator *resample.Decimator
	header    packet.Header
	pcm       []float32
	isRinging bool // the decimator holds audio
}

// NewMixdown returns a mix for 8,000 or 16,000 samples per second.
func NewMixdown(rate int) *Mixdown {
	return &Mixdown{voices: make(map[uint32]*mix.Voice), decimator: resample.NewDecimator(rate)}
}

// Push adds an RTP packet. Its arrival counts from when the first frame was due.
func (m *Mixdown) Push(arrival time.Duration, b []byte) {
	h := &m.header
	if packet.Parse(b, sfu.DefaultExtensions, h) != nil || h.PayloadType != opusPayloadType {
		return
	}
	if m.voices[h.SSRC] == nil {
		m.voices[h.SSRC] = m.mixer.Add()
		m.voices[h.SSRC].MaxDelay = maxRepairDelay
	}
	m.voices[h.SSRC].Push(arrival+frameDuration+mixDelay, h, b)
}

// Next fills frame with the next 20 ms.
func (m *Mixdown) Next(frame []int16) {
	pcm, isAudible := m.mixer.NextPCM()
	if !isAudible && !m.isRinging {
		clear(frame)
		return
	}
	m.pcm = m.decimator.Append(m.pcm[:0], pcm)
	m.isRinging = isAudible
	Quantize(frame, m.pcm)
}

// Quantize converts samples between -1 and 1, and clips others.
func Quantize(dst []int16, src []float32) {
	for i, x := range src {
		dst[i] = int16(min(max(x*fullScale, math.MinInt16), math.MaxInt16))
	}
}

// Overlay lays a prompt over a frame, which stays audible 12 dB lower.
func Overlay(frame, prompt []int16) {
	for i, x := range prompt {
		frame[i] = int16(min(max(int(frame[i])/4+int(x), math.MinInt16), math.MaxInt16))
	}
}
