package mix

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/thesyncim/gopus"

	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const frame = 20 * time.Millisecond

// encode returns 2 s of a signal in packets of size samples.
func encode(t *testing.T, mode gopus.EncoderMode, size int, signal func(seconds float64) float64) (packets [][]byte) {
	e, err := gopus.NewEncoder(gopus.EncoderConfig{SampleRate: opus.Rate, Channels: 1, Application: gopus.ApplicationVoIP})
	if err != nil || errors.Join(e.SetMode(mode), e.SetBitrate(40000), e.SetPacketLoss(20), e.SetFrameSize(size), e.SetComplexity(2)) != nil {
		t.Fatal(err)
	}
	e.SetFEC(true)
	pcm := make([]float32, size)
	for at := 0; at < 2*opus.Rate; at += size {
		for i := range pcm {
			pcm[i] = float32(signal(float64(at+i) / opus.Rate))
		}
		p, err := e.EncodeFloat32(pcm)
		if err != nil {
			t.Fatal(err)
		}
		packets = append(packets, bytes.Clone(p))
	}
	return packets
}

func sine(hertz, amplitude float64) func(float64) float64 {
	return func(s float64) float64 { return amplitude * math.Sin(2*math.Pi*hertz*s) }
}

// send pushes packets that are not nil, interval apart.
func send(v *Voice, packets [][]byte, size int, interval time.Duration, level uint8) {
	for n, p := range packets {
		if b := append([]byte{0, 127 - level}, p...); p != nil {
			v.Push(time.Duration(n)*interval, &packet.Header{Seq: uint16(n), TS: uint32(n * size), AudioLevel: 1, Payload: 2, End: len(b)}, b)
		}
	}
}

func (m *Mixer) render(frames int) (pcm []float32) {
	for range frames {
		m.mix()
		pcm = append(pcm, m.sum[:]...)
	}
	return pcm
}

func amplitude(pcm []float32, hertz float64) float64 {
	var re, im float64
	for i, x := range pcm {
		sin, cos := math.Sincos(2 * math.Pi * hertz * float64(i) / opus.Rate)
		re, im = re+float64(x)*cos, im+float64(x)*sin
	}
	return 2 * math.Hypot(re, im) / float64(len(pcm))
}

func TestDriftLeavesNoSeam(t *testing.T) {
	for _, size := range []int{480, 960, 2880} {
		packets := encode(t, gopus.EncoderModeSILK, size, sine(200, 0.5))
		for _, drift := range []int{-1, 1} {
			var m Mixer
			v := m.Add()
			interval := time.Duration(size) * time.Second / opus.Rate
			send(v, packets, size, interval+time.Duration(drift)*interval/100, 100)
			pcm := m.render(95)
			for i := 10 * frameSamples; i < len(pcm); i++ {
				if step := abs(pcm[i] - pcm[i-1]); step > 0.03 {
					t.Fatalf("packets of %d, drift %d: a step of %v at sample %d", size, drift, step, i)
				}
			}
			if slipped := v.channel.end - int64(v.channel.next); slipped*int64(drift) < 10 {
				t.Errorf("packets of %d, drift %d: %d samples slipped", size, drift, slipped)
			}
		}
	}
}

func TestLoss(t *testing.T) {
	// The pitch changes with each packet, so only error correction can know that of a lost one.
	packets := encode(t, gopus.EncoderModeSILK, 960, func(s float64) float64 {
		return sine(300+200*float64(int(s*50)%3), 0.3)(s)
	})
	steady := encode(t, gopus.EncoderModeCELT, 960, sine(500, 0.3))
	for name, c := range map[string]struct {
		packets [][]byte
		damaged []byte
	}{"corrected": {packets, nil}, "malformed": {packets, []byte{0x03}}, "concealed": {steady, nil}} {
		var m Mixer
		sent := slices.Clone(c.packets)
		sent[10] = c.damaged
		send(m.Add(), sent, 960, frame, 100)
		if got := amplitude(m.render(12)[10*960+400:11*960], 500); got < 0.15 {
			t.Errorf("%s: amplitude %.2f", name, got)
		}
	}
	var m Mixer
	clear(steady[10:40])
	send(m.Add(), steady, 960, frame, 100)
	if pcm := m.render(50); slices.Max(pcm[15*960:40*960]) != 0 || amplitude(pcm[45*960:], 500) < 0.2 {
		t.Error("a long loss is not silence that ends in time")
	}
}

func TestLoudestAreMixedAndLimited(t *testing.T) {
	var m Mixer
	quiet := encode(t, gopus.EncoderModeCELT, 960, sine(3000, 0.5))[:30]
	for range 42 {
		send(m.Add(), quiet, 960, frame, 60)
	}
	for i := range maxDecoders {
		packets := encode(t, gopus.EncoderModeCELT, 960, sine(500+200*float64(i), 0.5))[:30]
		clear(packets[:5])
		send(m.Add(), packets, 960, frame, 100)
	}
	pcm := m.render(30)
	if peak := max(slices.Max(pcm), -slices.Min(pcm)); peak > ceiling+0.001 || peak < 0.9 {
		t.Errorf("peak %v", peak)
	}
	for i := range maxDecoders {
		if got := amplitude(pcm[20*960:], 500+200*float64(i)); got < 0.1 {
			t.Errorf("voice %d has the amplitude %.2f", i, got)
		}
	}
	if got := amplitude(pcm[20*960:], 3000); got > 0.01 {
		t.Errorf("the quiet voices have the amplitude %.2f", got)
	}
	for _, v := range m.voices {
		v.Close(0)
	}
	for range 40 {
		m.Next()
	}
	if len(m.voices) != 0 || len(m.spare) != maxDecoders || string(m.Next()) != opus.Silence {
		t.Errorf("%d voices and %d decoders are left", len(m.voices), len(m.spare))
	}
}
