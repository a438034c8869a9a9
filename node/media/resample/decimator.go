// Package resample reduces audio at 48 kHz to the rates of telephones and speech recognition. It is an engine.
//
// The filter is a linear-phase low-pass with a Kaiser window, 4 ms long, so it delays the audio by 2 ms. It passes
// 85 % of the new bandwidth within 0.2 dB, and attenuates what would alias into that band by more than 65 dB.
package resample

import "math"

const (
	inputRate = 48000
	taps      = 192
	beta      = 7 // of the window
)

// Decimator reduces one stream.
type Decimator struct {
	factor int
	filter *[taps]float32
	input  []float32 // starts with the first sample that the next output needs
}

// NewDecimator returns a Decimator for 8,000 or 16,000 samples per second.
func NewDecimator(rate int) *Decimator {
	factor := inputRate / rate
	return &Decimator{factor: factor, filter: lowPass(rate), input: make([]float32, taps-factor)}
}

// Append appends to dst what pcm becomes at the lower rate. A frame of 20 ms becomes exactly 20 ms.
func (d *Decimator) Append(dst, pcm []float32) []float32 {
	d.input = append(d.input, pcm...)
	rest := d.input
	for ; len(rest) >= taps; rest = rest[d.factor:] {
		dst = append(dst, convolve(d.filter, (*[taps]float32)(rest)))
	}
	d.input = d.input[:copy(d.input, rest)]
	return dst
}

// convolve uses the filter's symmetry to halve the multiplications, and two sums to keep the processor's pipeline full.
func convolve(filter, x *[taps]float32) float32 {
	var even, odd float32
	for i := 0; i < taps/2; i += 2 {
		even += filter[i] * (x[i] + x[taps-1-i])
		odd += filter[i+1] * (x[i+1] + x[taps-2-i])
	}
	return even + odd
}

func lowPass(rate int) *[taps]float32 {
	var weights [taps]float64
	var sum float64
	for i := range weights {
		t := float64(i) - (taps-1)/2.0 // never zero, because taps is even
		edge := 2 * t / (taps - 1)
		weights[i] = math.Sin(math.Pi*t*float64(rate)/inputRate) / t * bessel(beta*math.Sqrt(1-edge*edge))
		sum += weights[i]
	}
	filter := new([taps]float32)
	for i, w := range weights {
		filter[i] = float32(w / sum)
	}
	return filter
}

// bessel is the modified Bessel function of the first kind and order zero.
func bessel(x float64) float64 {
	sum, term := 1.0, 1.0
	for k := 1.0; term > 1e-12; k++ {
		term *= x * x / (4 * k * k)
		sum += term
	}
	return sum
}
