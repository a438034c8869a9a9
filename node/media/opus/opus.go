// Package opus decodes and encodes mono Opus. It is an engine, and the only user of gopus. That library is
// young and reads what strangers send, so a panic in it becomes an error here, and its output is checked.
//
// The library's assembly stays on: the tag purego would have to be given to every build, and makes encoding about a
// third dearer.
package opus

import (
	"errors"
	"fmt"

	"github.com/thesyncim/gopus"
)

const (
	// Rate is the number of samples per second.
	Rate = 48000
	// MaxSamples is the length of the longest packet.
	MaxSamples = Rate * 120 / 1000
	// Granule divides the length of every packet.
	Granule = Rate / 400
	// Silence is a packet with one silent frame of 20 ms.
	Silence = "\xf8\xff\xfe"

	maxPacket = 1276
)

// ErrBroken is returned when the library panicked or put out nonsense. The next call starts with a fresh state.
var ErrBroken = errors.New("opus codec failed")

type decoder interface {
	DecodeWithFEC(packet []byte, pcm []float32, fec bool) (int, error)
	Reset()
}

// Decoder decodes one stream. The zero value is ready for use.
type Decoder struct{ state decoder }

// Decode decodes a packet into pcm and returns the number of samples, which lie between -1 and 1.
func (d *Decoder) Decode(packet []byte, pcm []float32) (int, error) {
	return d.decode(packet, pcm, false)
}

// Conceal fills pcm, a multiple of [Granule] below [MaxSamples], in the place of lost packets. If next is the packet
// that follows them and has forward error correction, that restores the last.
func (d *Decoder) Conceal(next []byte, pcm []float32) (int, error) {
	return d.decode(next, pcm, len(next) > 0)
}

// Reset prepares the decoder for another stream.
func (d *Decoder) Reset() {
	if d.state != nil {
		d.state.Reset()
	}
}

func (d *Decoder) decode(packet []byte, pcm []float32, fec bool) (n int, err error) {
	defer func() {
		if p := recover(); p != nil {
			d.state = nil
			n = 0
			err = fmt.Errorf("%w: %v", ErrBroken, p)
		}
	}()
	if d.state == nil {
		state, err := gopus.NewDecoder(gopus.DefaultDecoderConfig(Rate, 1))
		if err != nil {
			return 0, fmt.Errorf("create opus decoder: %w", err)
		}
		d.state = state
	}
	if n, err = d.state.DecodeWithFEC(packet, pcm, fec); err != nil {
		return 0, fmt.Errorf("decode opus: %w", err)
	}
	for i, x := range pcm[:n] {
		switch {
		case x >= -1 && x <= 1:
		case x > 1:
			pcm[i] = 1
		case x < -1:
			pcm[i] = -1
		default:
			d.state = nil
			return 0, fmt.Errorf("%w: a sample is not a number", ErrBroken)
		}
	}
	return n, nil
}

type encoder interface {
	Encode(pcm []float32, packet []byte) (int, error)
}

// Encoder encodes frames of 20 ms, with a delay of 6.5 ms. The zero value takes [Rate] and makes 64 kbit/s.
type Encoder struct {
	// TelephoneRate is 8,000 or 16,000 for audio at that rate, which is encoded at 32 kbit/s and with less effort.
	TelephoneRate int

	state  encoder
	packet [maxPacket]byte
}

// Encode returns the packet for pcm, which is valid until the next call.
func (e *Encoder) Encode(pcm []float32) (packet []byte, err error) {
	defer func() {
		if p := recover(); p != nil {
			e.state = nil
			packet = nil
			err = fmt.Errorf("%w: %v", ErrBroken, p)
		}
	}()
	if e.state == nil {
		if e.state, err = e.newState(); err != nil {
			return nil, fmt.Errorf("create opus encoder: %w", err)
		}
	}
	n, err := e.state.Encode(pcm, e.packet[:])
	if err != nil {
		return nil, fmt.Errorf("encode opus: %w", err)
	}
	return e.packet[:n], nil
}

func (e *Encoder) newState() (encoder, error) {
	rate, bitrate, complexity := Rate, 64000, 5
	if e.TelephoneRate != 0 {
		rate, bitrate, complexity = e.TelephoneRate, 32000, 2
	}
	state, err := gopus.NewEncoder(gopus.EncoderConfig{SampleRate: rate, Channels: 1, Application: gopus.ApplicationAudio})
	if err != nil {
		return nil, err
	}
	// CELT is the cheapest mode, and the best at these bitrates.
	if err := errors.Join(state.SetBitrate(bitrate), state.SetComplexity(complexity), state.SetMode(gopus.EncoderModeCELT)); err != nil {
		return nil, err
	}
	return state, nil
}
