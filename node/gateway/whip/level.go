package whip

import (
	"math"

	"github.com/atoll-mesh/atoll/node/media/opus"
)

// Levels are in -dBov (RFC 6464).
const (
	loudest = 1 // the SFU takes 0 for a sender that does not measure
	silence = 127

	// Speaker detection takes a steady signal for background noise, so music would never come on stage. One packet in
	// floorInterval therefore claims to be no louder than maxNoiseFloor.
	maxNoiseFloor = 40
	floorInterval = 100
)

// levelMeter supplies the audio levels of one stream.
type levelMeter struct {
	decoder opus.Decoder
	pcm     []float32
	packets uint
}

// level returns the level of a packet: the reported one, if there is any, or else the measured one.
func (m *levelMeter) level(reported, payload []byte) (level uint8) {
	if len(reported) > 0 {
		level = reported[0] & silence
	}
	if level == 0 {
		level = m.measure(payload)
	}
	if m.packets%floorInterval == 0 {
		level = max(level, maxNoiseFloor)
	}
	m.packets++
	return level
}

func (m *levelMeter) measure(payload []byte) uint8 {
	if m.pcm == nil {
		m.pcm = make([]float32, opus.MaxSamples)
	}
	n, err := m.decoder.Decode(payload, m.pcm)
	if err != nil || n == 0 {
		return maxNoiseFloor // forwarded, because a receiver may be able to decode it
	}
	var energy float64
	for _, x := range m.pcm[:n] {
		energy += float64(x) * float64(x)
	}
	return uint8(min(max(math.Round(-10*math.Log10(energy/float64(n))), loudest), silence))
}
