package judge

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/actor"
)

const (
	sampleRate = 8000
	hop        = 5 * time.Millisecond
	hopSize    = 40
	windowSize = 160 // 20 ms, in which multiples of 50 Hz do not leak into each other
	beepPause  = 200 * time.Millisecond
)

// listen finds tones and beeps in mono samples of 16 bits. A window that is centred on an onset holds half of the amplitude.
func (f *Film) listen(pcm []byte) {
	var lastBeep [actor.People]time.Duration
	window := make([]float64, windowSize)
	for centre := 0; centre < len(pcm)/2; centre += hopSize {
		for i := range window {
			window[i] = 0
			if at := centre - windowSize/2 + i; at >= 0 && at < len(pcm)/2 {
				window[i] = float64(int16(binary.LittleEndian.Uint16(pcm[2*at:]))) / (1 << 15)
			}
		}
		now := time.Duration(len(f.Tones)) * hop
		heard, loudest := actor.Nobody, actor.Amplitude/4
		for role, r := range actor.Roles[:actor.People] {
			if a := amplitude(window, r.Tone); a > loudest {
				heard, loudest = role, a
			}
			if amplitude(window, r.Beep) > actor.Amplitude*0.4 {
				if len(f.Beeps[role]) == 0 || now-lastBeep[role] > beepPause {
					f.Beeps[role] = append(f.Beeps[role], now)
				}
				lastBeep[role] = now
			}
		}
		f.Tones = append(f.Tones, heard)
	}
}

// amplitude is Goertzel's algorithm.
func amplitude(window []float64, hertz int) float64 {
	c := 2 * math.Cos(2*math.Pi*float64(hertz)/sampleRate)
	var s1, s2 float64
	for _, x := range window {
		s1, s2 = x+c*s1-s2, s1
	}
	return 2 * math.Sqrt(max(0, s1*s1+s2*s2-c*s1*s2)) / float64(len(window))
}
