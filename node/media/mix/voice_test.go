package mix

import (
	"cmp"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/tools/load/trace"
)

// listen plays packets some time after their arrival, and returns the level of each frame in dBov.
func listen(t *testing.T, m *Mixer, v *Voice, packets []trace.Audio, wait, length time.Duration) (levels []float64) {
	for now := wait; now < wait+length; now += frame {
		for ; len(packets) > 0 && packets[0].At <= now; packets = packets[1:] {
			var h packet.Header
			b := packets[0].Bytes(1)
			err := packet.Parse(b, packet.Extensions{AudioLevel: 1}, &h)
			if err != nil {
				t.Fatal(err)
			}
			v.Push(packets[0].At, &h, b)
		}
		energy := 0.0
		for _, x := range m.render(1) {
			energy += float64(x * x)
		}
		levels = append(levels, max(10*math.Log10(energy/frameSamples), -127))
	}
	return levels
}

func TestPausesOfDTXKeepTheRoomsNoise(t *testing.T) {
	for _, wait := range []time.Duration{4 * frame, 3 * time.Second} {
		var m Mixer
		levels := listen(t, &m, m.Add(), trace.Microphone(0), wait, 14*time.Second)
		pause := levels[120:319]
		if slices.Min(pause) < -56 || slices.Max(pause) > -47 {
			t.Errorf("the pause has %.0f to %.0f dBov", slices.Min(pause), slices.Max(pause))
		}
		if levels[320] < -20 {
			t.Errorf("the first syllable has %.0f dBov", levels[320])
		}
		if slices.Max(levels[520:]) > -85 || len(m.audible) > 0 {
			t.Errorf("the muted microphone has %.0f dBov, or is still decoded", slices.Max(levels[520:]))
		}
	}
}

func TestLatePacketsAreUsedUntilTheirTurn(t *testing.T) {
	play := func(packets []trace.Audio) []float64 {
		var m Mixer
		return listen(t, &m, m.Add(), packets, 16*frame, 8*time.Second)
	}
	// The first packets after a pause are late, and padding overtakes them.
	const onset = 6380 * time.Millisecond
	packets := trace.Microphone(0)
	first := slices.IndexFunc(packets, func(p trace.Audio) bool { return p.At == onset })
	packets[first+2].Payload = nil
	want := play(packets)
	packets[first].At += 15 * frame
	packets[first+1].At += 15 * frame
	slices.SortStableFunc(packets, func(a, b trace.Audio) int { return cmp.Compare(a.At, b.At) })
	if !slices.Equal(play(packets)[:321], want[:321]) {
		t.Error("the first syllable differs")
	}
}

func TestVoiceWaitsOnlyAsLongAsItsRepairsTake(t *testing.T) {
	for late, want := range map[time.Duration]time.Duration{0: 0, 3 * frame: 0, 7 * frame: 4 * frame, 30 * frame: 0} {
		var m Mixer
		v := m.Add()
		v.MaxDelay = 10 * frame
		listen(t, &m, v, trace.Microphone(late), 4*frame, 2*time.Second)
		if (v.Delay() - want).Abs() > frame/2 {
			t.Errorf("packets that are %v late delay the voice by %v, want %v", late, v.Delay(), want)
		}
		for range 1000 * want / frame {
			m.mix()
		}
		if v.Delay() != 0 {
			t.Errorf("a delay of %v stays", v.Delay())
		}
	}
}
