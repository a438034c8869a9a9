package opus

import (
	"bytes"
	"errors"
	"math"
	"math/cmplx"
	"slices"
	"testing"

	"github.com/thesyncim/gopus"
)

// faulty stands for a library with a bug.
type faulty func(pcm []float32)

func (f faulty) DecodeWithFEC(_ []byte, pcm []float32, _ bool) (int, error) { f(pcm); return 2, nil }

func (f faulty) Encode(pcm []float32, _ []byte) (int, error) { f(pcm); return 2, nil }
func (faulty) Reset()                                        {}

func tone(n int) []float32 {
	pcm := make([]float32, 960)
	for i := range pcm {
		pcm[i] = float32(0.3 * math.Sin(2*math.Pi*440*float64(n*960+i)/Rate))
	}
	return pcm
}

func TestFaultsOfTheLibrary(t *testing.T) {
	crash := faulty(func([]float32) { panic("bug") })
	e := Encoder{state: crash}
	if _, err := e.Encode(tone(0)); !errors.Is(err, ErrBroken) {
		t.Errorf("encoder: %v", err)
	}
	packet, err := e.Encode(tone(0))
	if err != nil {
		t.Fatal(err)
	}
	pcm := make([]float32, MaxSamples)
	for _, fault := range []faulty{crash, func(pcm []float32) { pcm[1] = float32(math.NaN()) }} {
		d := Decoder{state: fault}
		if n, err := d.Decode(packet, pcm); n != 0 || !errors.Is(err, ErrBroken) {
			t.Errorf("decoder: %d, %v", n, err)
		}
		if n, err := d.Decode(packet, pcm); n != 960 || err != nil {
			t.Errorf("after a fault: %d, %v", n, err)
		}
	}
	d := Decoder{state: faulty(func(pcm []float32) { pcm[0], pcm[1] = 9, float32(math.Inf(-1)) })}
	if _, err := d.Decode(packet, pcm); err != nil || pcm[0] != 1 || pcm[1] != -1 {
		t.Errorf("%v, %v", pcm[:2], err)
	}
}

func TestTelephoneRates(t *testing.T) {
	for _, rate := range []int{8000, 16000} {
		e, d := Encoder{TelephoneRate: rate}, Decoder{}
		in, out := make([]float32, rate/50), make([]float32, MaxSamples)
		for n := range 10 {
			for i := range in {
				in[i] = float32(0.3 * math.Sin(2*math.Pi*1000*float64(n*len(in)+i)/float64(rate)))
			}
			packet, err := e.Encode(in)
			if err != nil {
				t.Fatal(err)
			}
			if n, err := d.Decode(packet, out); n != 960 || err != nil {
				t.Fatalf("rate %d: %d samples, %v", rate, n, err)
			}
		}
		var correlation complex128
		for i, x := range out[:960] {
			correlation += cmplx.Rect(float64(x), 2*math.Pi*1000*float64(i)/Rate)
		}
		if amplitude := cmplx.Abs(correlation) / 480; math.Abs(amplitude-0.3) > 0.03 {
			t.Errorf("rate %d: a tone of 0.3 comes back with %.3f", rate, amplitude)
		}
	}
}

// speech returns packets in the modes that browsers use.
func speech(t testing.TB, mode gopus.EncoderMode, channels int) (packets [][]byte) {
	e, err := gopus.NewEncoder(gopus.EncoderConfig{SampleRate: Rate, Channels: channels, Application: gopus.ApplicationVoIP})
	if err != nil || errors.Join(e.SetMode(mode), e.SetBitrate(32000), e.SetPacketLoss(20)) != nil {
		t.Fatal(err)
	}
	e.SetFEC(true)
	for n := range 3 {
		packet, err := e.EncodeFloat32(slices.Repeat(tone(n), channels))
		if err != nil {
			t.Fatal(err)
		}
		packets = append(packets, bytes.Clone(packet))
	}
	return packets
}

// A decoder passes from one participant to the next, and must not take along anything of the first.
func TestResetForgets(t *testing.T) {
	modes := []gopus.EncoderMode{gopus.EncoderModeSILK, gopus.EncoderModeHybrid, gopus.EncoderModeCELT}
	got, want := make([]float32, MaxSamples), make([]float32, MaxSamples)
	var used Decoder
	for _, mode := range append(modes, modes[1], modes[0]) {
		var fresh Decoder
		used.Reset()
		for _, packet := range speech(t, mode, 1) {
			_, errUsed := used.Decode(packet, got)
			if _, err := fresh.Decode(packet, want); err != nil || errUsed != nil || !slices.Equal(got, want) {
				t.Fatalf("mode %v differs after a reset: %v, %v", mode, err, errUsed)
			}
		}
	}
}

func FuzzDecoder(f *testing.F) {
	for _, mode := range []gopus.EncoderMode{gopus.EncoderModeSILK, gopus.EncoderModeHybrid, gopus.EncoderModeCELT} {
		for channels := 1; channels <= 2; channels++ {
			p := speech(f, mode, channels)
			f.Add(p[0], p[1], p[2], uint8(7))
		}
	}
	var d Decoder
	pcm := make([]float32, MaxSamples)
	f.Fuzz(func(t *testing.T, a, b, c []byte, gap uint8) {
		d.Reset()
		check := func(n int, err error) {
			if errors.Is(err, ErrBroken) {
				t.Log(err)
			}
			if err != nil && n != 0 || slices.ContainsFunc(pcm[:n], func(x float32) bool { return !(x >= -1 && x <= 1) }) {
				t.Fatalf("%d samples, %v", n, err)
			}
		}
		for _, packet := range [][]byte{a, b, c} {
			check(d.Decode(packet, pcm))
			check(d.Conceal(c, pcm[:(1+int(gap)%40)*Granule]))
		}
	})
}
