package codec

import (
	"math"
	"testing"
)

func TestG711(t *testing.T) {
	for code, want := range map[byte][2]int16{0x00: {-5504, -32124}, 0x2a: {-32256, -5372}, 0x55: {-8, -716}, 0xd5: {8, 716}, 0xff: {848, 0}} {
		if got := [2]int16{fromALaw(code), fromMuLaw(code)}; got != want {
			t.Errorf("%#x is %d in A-law and µ-law, want %d", code, got, want)
		}
	}
	for sample := math.MinInt16; sample <= math.MaxInt16; sample++ {
		for _, got := range []int16{fromALaw(toALaw(int16(sample))), fromMuLaw(toMuLaw(int16(sample)))} {
			if math.Abs(float64(got)-float64(sample)) > 9+math.Abs(float64(sample))/32 {
				t.Fatalf("%d becomes %d", sample, got)
			}
		}
	}
}

func TestEveryCodecAtEveryRate(t *testing.T) {
	level := func(c Codec, from, to int, hertz float64) float64 {
		in, payload, out := make([]int16, from), make([]byte, ClockRate), make([]int16, to)
		for i := range in {
			in[i] = int16(8000 * math.Sin(2*math.Pi*hertz*float64(i)/float64(from)))
		}
		NewEncoder(from).Encode(c, payload, in)
		NewDecoder(to).Decode(c, out, payload)
		var power float64
		for _, sample := range out {
			power += float64(sample) * float64(sample)
		}
		return 10 * math.Log10(2*power/float64(to)/8000/8000)
	}
	for _, c := range []Codec{PCMA, PCMU, G722} {
		for _, rates := range [][2]int{{8000, 8000}, {8000, 16000}, {16000, 8000}, {16000, 16000}} {
			if got := level(c, rates[0], rates[1], 3000); math.Abs(got) > 0.5 {
				t.Errorf("%s at %v Hz changes the level by %.1f dB", c, rates, got)
			}
		}
	}
	if wide, alias := level(G722, 16000, 16000, 6000), level(PCMU, 16000, 8000, 5000); wide < -1 || alias > -45 {
		t.Errorf("G.722 has 6 kHz at %.1f dB, and PCMU the alias of 5 kHz at %.1f dB", wide, alias)
	}
}
