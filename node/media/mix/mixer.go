// Package mix turns the microphones of a room into one stream of Opus or PCM. It is an engine.
//
// The mix runs by its caller's clock, 20 ms at a time, and a microphone that sends nothing is silent. Packets are
// placed by their time of capture. Within a talkspurt they follow each other without a seam: a sample is dropped or
// repeated where the sender's clock drifts, and only an error of more than 40 ms makes the audio jump. Lost and
// malformed packets are restored by forward error correction or concealed, for up to 100 ms. A pause of DTX is filled
// with comfort noise, or else the room's noise would pulse with each packet.
//
// A packet that comes out of order is used until its own turn. If it misses that, its voice alone is played later, up
// to [Voice].MaxDelay, and catches up by 1 ms per second.
//
// The 8 loudest microphones are decoded, by the levels that their packets claim. Their sum passes a limiter.
package mix

import (
	"cmp"
	"slices"

	"github.com/atoll-mesh/atoll/node/media/opus"
)

const (
	frameSamples = opus.Rate / 50
	maxDecoders  = 8

	ceiling = 0.95
	release = 1 - 1.0/(opus.Rate/10) // per sample: a time constant of 100 ms

	// settleFrames is how long the encoder is fed silence before it is left out.
	settleFrames = 5
)

// Mixer mixes voices. The zero value is ready for use.
type Mixer struct {
	position int64 // in samples
	voices   []*Voice
	audible  []*Voice
	spare    []*channel
	sum      [frameSamples]float32
	envelope float32
	unsettle int
	encoder  opus.Encoder
}

// Add returns a new voice, which is in the mix until it is closed and has played out.
func (m *Mixer) Add() *Voice {
	v := newVoice()
	m.voices = append(m.voices, v)
	return v
}

// Next returns the Opus packet for the next 20 ms. It is valid until the next call.
func (m *Mixer) Next() []byte {
	if m.mix() {
		m.unsettle = settleFrames
	}
	if m.unsettle > 0 {
		m.unsettle--
		if packet, err := m.encoder.Encode(m.sum[:]); err == nil {
			return packet
		}
	}
	return []byte(opus.Silence)
}

// NextPCM is [Mixer.Next] for callers that want the samples, and reports whether anybody is heard in them. They are
// valid until the next call.
func (m *Mixer) NextPCM() (pcm []float32, isAudible bool) {
	isAudible = m.mix()
	return m.sum[:], isAudible
}

// mix fills m.sum with the next frame, and reports whether anybody is heard in it.
func (m *Mixer) mix() bool {
	m.assignChannels()
	clear(m.sum[:])
	for _, v := range m.voices {
		v.play(m.position, m.sum[:])
	}
	m.position += frameSamples
	m.voices = slices.DeleteFunc(m.voices, (*Voice).Done)
	if len(m.audible) == 0 {
		m.envelope = 0
		return false
	}
	for i, x := range m.sum {
		m.envelope *= release
		if abs(x) > m.envelope {
			m.envelope = abs(x)
		}
		if m.envelope > ceiling {
			m.sum[i] *= ceiling / m.envelope
		}
	}
	if m.envelope < ceiling {
		m.envelope = 0 // denormal numbers are slow
	}
	return true
}

func abs(x float32) float32 {
	if x < 0 {
		return -x
	}
	return x
}

// assignChannels gives the channels to the loudest voices that have something to play.
func (m *Mixer) assignChannels() {
	m.audible = m.audible[:0]
	for _, v := range m.voices {
		if v.active(m.position) {
			m.audible = append(m.audible, v)
		} else {
			m.takeChannel(v)
		}
	}
	if len(m.audible) > maxDecoders {
		slices.SortStableFunc(m.audible, func(a, b *Voice) int { return cmp.Compare(b.loudness(), a.loudness()) })
		for _, v := range m.audible[maxDecoders:] {
			m.takeChannel(v)
		}
		m.audible = m.audible[:maxDecoders]
	}
	for _, v := range m.audible {
		switch last := len(m.spare) - 1; {
		case v.channel != nil:
		case last >= 0:
			v.channel = m.spare[last]
			m.spare = m.spare[:last]
		default:
			v.channel = new(channel)
		}
	}
}

func (m *Mixer) takeChannel(v *Voice) {
	if c := v.channel; c != nil {
		c.decoder.Reset()
		c.pcm = nil
		c.running = false
		v.channel = nil
		m.spare = append(m.spare, c)
	}
}
