package resample

import (
	"math"
	"slices"
	"testing"
)

var rates = []int{8000, 16000}

func tone(hertz float64) []float32 {
	pcm := make([]float32, inputRate/5)
	for i := range pcm {
		pcm[i] = float32(math.Sin(2 * math.Pi * hertz * float64(i) / inputRate))
	}
	return pcm
}

// gain returns the level of a tone after the filter has settled, in dB.
func gain(rate int, hertz float64) float64 {
	out := NewDecimator(rate).Append(nil, tone(hertz))
	out = out[len(out)/2:]
	var energy float64
	for _, x := range out {
		energy += float64(x) * float64(x)
	}
	return 10 * math.Log10(2*energy/float64(len(out)))
}

func TestFrequencyResponse(t *testing.T) {
	for _, rate := range rates {
		band := 0.85 * float64(rate) / 2
		for hertz := 100.0; hertz <= band; hertz += 100 {
			if g := gain(rate, hertz); math.Abs(g) > 0.2 {
				t.Errorf("rate %d: %.0f Hz passes with %.2f dB", rate, hertz, g)
			}
		}
		for hertz := float64(rate) - band; hertz < inputRate/2; hertz += 130 {
			if g := gain(rate, hertz); g > -65 {
				t.Errorf("rate %d: %.0f Hz aliases with %.1f dB", rate, hertz, g)
			}
		}
	}
}

func TestChunksLeaveNoSeam(t *testing.T) {
	for _, rate := range rates {
		pcm := tone(440)
		want := NewDecimator(rate).Append(nil, pcm)
		for _, size := range []int{1, 7, 960} {
			d := NewDecimator(rate)
			var got []float32
			for chunk := range slices.Chunk(pcm, size) {
				got = d.Append(got, chunk)
			}
			if !slices.Equal(got, want) {
				t.Errorf("rate %d: chunks of %d change the audio", rate, size)
			}
		}
	}
}

func TestFrameStaysAFrame(t *testing.T) {
	for _, rate := range rates {
		d, frame, out := NewDecimator(rate), make([]float32, inputRate/50), make([]float32, 0, rate/50)
		allocations := testing.AllocsPerRun(10, func() {
			if n := len(d.Append(out, frame)); n != rate/50 {
				t.Errorf("rate %d: a frame has %d samples", rate, n)
			}
		})
		if allocations > 0 {
			t.Errorf("rate %d: %v allocations per frame", rate, allocations)
		}
	}
}
