package segment

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var origin = time.Unix(1_800_000_000, 0)

const muted = math.MinInt

// sound returns the levels of some frames.
func sound(level, milliseconds int) []int { return slices.Repeat([]int{level}, milliseconds/20) }

func quiet(milliseconds int) []int { return sound(-75, milliseconds) }

// syllables returns speech of 400 ms each, which ends with 100 ms of a background.
func syllables(n, background int) []int {
	return slices.Repeat(slices.Concat(sound(-25, 300), sound(background, 100)), n)
}

func push(s *Segmenter, levels []int) (pieces []Piece) {
	random, pcm := rand.New(rand.NewPCG(1, 2)), make([]float32, FrameSamples)
	for n, level := range levels {
		amplitude := math.Pow(10, float64(level)/20)
		for i := range pcm {
			pcm[i] = float32(amplitude * random.NormFloat64())
		}
		if p, ended := s.Push(origin.Add(time.Duration(n)*FrameDuration), pcm); ended && len(p.Samples) > 0 {
			pieces = append(pieces, p)
		}
	}
	return pieces
}

func describe(p Piece) string {
	return fmt.Sprintf("%v to %v in %v", p.Start.Sub(origin), p.End.Sub(origin), Duration(p.Samples))
}

func TestPieces(t *testing.T) {
	for name, c := range map[string]struct {
		levels [][]int
		want   []string
	}{
		"a sentence":          {[][]int{quiet(1000), syllables(3, -75), quiet(400)}, []string{"1s to 2.1s in 1.7s"}},
		"no pause yet":        {[][]int{quiet(1000), syllables(3, -75), quiet(380)}, nil},
		"a short pause":       {[][]int{quiet(1000), sound(-25, 300), quiet(480), sound(-25, 300), quiet(500)}, []string{"1s to 2.08s in 1.68s"}},
		"two sentences":       {[][]int{quiet(1000), sound(-25, 300), quiet(700), sound(-25, 300), quiet(500)}, []string{"1s to 1.3s in 900ms", "2s to 2.3s in 900ms"}},
		"the packets stop":    {[][]int{quiet(1000), sound(-25, 300), sound(muted, 500)}, []string{"1s to 1.3s in 900ms"}},
		"a word after unmute": {[][]int{sound(muted, 1000), sound(-25, 300), quiet(500)}, []string{"1s to 1.3s in 900ms"}},
		"speech in noise":     {[][]int{sound(-40, 1000), syllables(3, -40), sound(-40, 400)}, []string{"1s to 2.1s in 1.7s"}},
		"no pause for long": {
			[][]int{quiet(1000), syllables(11, -35), sound(-25, 300), sound(-60, 100), syllables(5, -45), quiet(500)},
			[]string{"1s to 5.7s in 5.04s", "5.8s to 7.8s in 2.36s"},
		},
		"160 ms":            {[][]int{quiet(1000), sound(-25, 160), quiet(500)}, []string{"1s to 1.16s in 760ms"}},
		"140 ms":            {[][]int{quiet(1000), sound(-25, 140), quiet(500)}, nil},
		"a far voice":       {[][]int{quiet(1000), sound(-58, 300), quiet(500)}, nil},
		"typing":            {[][]int{slices.Repeat(slices.Concat(quiet(160), sound(-25, 40)), 50), quiet(500)}, nil},
		"noise after mute":  {[][]int{sound(muted, 1000), sound(-30, 60_000), sound(muted, 1000)}, nil},
		"a fan for a while": {[][]int{quiet(1000), sound(-30, 60_000), quiet(1000)}, nil},
		"comfort noise":     {[][]int{quiet(1000), slices.Repeat(slices.Concat(sound(-30, 20), sound(muted, 380)), 150)}, nil},
	} {
		var s Segmenter
		var got []string
		for _, p := range push(&s, slices.Concat(c.levels...)) {
			got = append(got, describe(p))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
		if len(s.frames) > maxLength+lookback+padding || len(s.levels) > floorWindow {
			t.Errorf("%s: %d frames and %d levels are kept", name, len(s.frames), len(s.levels))
		}
	}
}

func TestOpenPiece(t *testing.T) {
	var s Segmenter
	push(&s, slices.Concat(quiet(1000), syllables(2, -75)))
	const want = "1s to 1.7s in 1.1s"
	if since, isOpen := s.OpenSince(); !isOpen || since.Sub(origin) != time.Second || describe(s.Peek()) != want {
		t.Errorf("it is open since %v: %s", since, describe(s.Peek()))
	}
	if p, ended := s.Flush(); !ended || describe(p) != want {
		t.Errorf("Flush returns %s", describe(p))
	}
	if got := push(&s, slices.Concat(sound(-25, 300), quiet(500))); len(got) != 1 || describe(got[0]) != "0s to 300ms in 600ms" {
		t.Errorf("%d pieces follow, or the next has earlier audio", len(got))
	}
}
