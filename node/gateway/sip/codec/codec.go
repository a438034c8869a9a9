// Package codec converts between PCM and the payloads of PCMA, PCMU and G.722. It is an engine.
//
// All three have one byte for each tick of an RTP clock of 8 kHz, although G.722 carries audio of 16 kHz (RFC 3551). A
// coder works at either sample rate with any of them, so that a call keeps its rate when its codec changes.
package codec

import "github.com/gotranspile/g722"

// Codec is an encoding name of SDP.
type Codec string

// The codecs.
const (
	PCMU Codec = "PCMU"
	PCMA Codec = "PCMA"
	G722 Codec = "G722"
)

const (
	// ClockRate is the rate of RTP timestamps, and of payload bytes.
	ClockRate = 8000
	// FrameBytes is the payload of 20 ms.
	FrameBytes = ClockRate / 50
)

// Static returns the codec of a static payload type, or "".
func Static(payloadType uint8) Codec {
	switch payloadType {
	case 0:
		return PCMU
	case 8:
		return PCMA
	case 9:
		return G722
	}
	return ""
}

// SampleRate returns the rate of the audio that the codec carries.
func (c Codec) SampleRate() int {
	if c == G722 {
		return 2 * ClockRate
	}
	return ClockRate
}

func flags(sampleRate int) g722.Flags {
	if sampleRate == ClockRate {
		return g722.FlagSampleRate8000
	}
	return 0
}

// Encoder encodes one stream.
type Encoder struct {
	wide   bool
	g722   *g722.Encoder
	filter lowPass
}

// NewEncoder returns an encoder for PCM of 8,000 or 16,000 samples per second.
func NewEncoder(sampleRate int) *Encoder {
	return &Encoder{wide: sampleRate > ClockRate, g722: g722.NewEncoder(g722.Rate64000, flags(sampleRate))}
}

// Encode fills the payload from pcm, which has the same duration.
func (e *Encoder) Encode(c Codec, payload []byte, pcm []int16) {
	if c == G722 {
		e.g722.Encode(payload, pcm)
		return
	}
	for i := range payload {
		sample := pcm[i]
		if e.wide {
			e.filter.next(float32(pcm[2*i]))
			sample = e.filter.next(float32(pcm[2*i+1]))
		}
		if c == PCMA {
			payload[i] = toALaw(sample)
		} else {
			payload[i] = toMuLaw(sample)
		}
	}
}

// Decoder decodes one stream.
type Decoder struct {
	wide   bool
	g722   *g722.Decoder
	filter lowPass
}

// NewDecoder returns a decoder for PCM of 8,000 or 16,000 samples per second.
func NewDecoder(sampleRate int) *Decoder {
	return &Decoder{wide: sampleRate > ClockRate, g722: g722.NewDecoder(g722.Rate64000, flags(sampleRate))}
}

// Decode writes the payload's audio to the start of pcm.
func (d *Decoder) Decode(c Codec, pcm []int16, payload []byte) {
	if c == G722 {
		d.g722.Decode(pcm, payload)
		return
	}
	for i, b := range payload {
		sample := fromMuLaw(b)
		if c == PCMA {
			sample = fromALaw(b)
		}
		if d.wide {
			pcm[2*i], pcm[2*i+1] = d.filter.next(2*float32(sample)), d.filter.next(0)
		} else {
			pcm[i] = sample
		}
	}
}
