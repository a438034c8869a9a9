package codec

import "math"

const taps = 32

// halfBand is a sinc with a Hamming window that passes the lower half of the spectrum.
var halfBand = func() (weights [taps]float32) {
	for i := range weights {
		t := float64(i) - (taps-1)/2.0
		weights[i] = float32(math.Sin(math.Pi*t/2) / (math.Pi * t) * (0.54 + 0.46*math.Cos(2*math.Pi*t/(taps-1))))
	}
	return weights
}()

// lowPass keeps G.711 free of aliases in a call that began with G.722.
type lowPass [taps]float32

func (history *lowPass) next(sample float32) int16 {
	copy(history[1:], history[:])
	history[0] = sample
	var sum float32
	for i, weight := range &halfBand {
		sum += weight * history[i]
	}
	return int16(max(math.MinInt16, min(sum, math.MaxInt16)))
}
