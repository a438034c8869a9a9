package receiver

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/gateway/sip/codec"
)

var start = time.Unix(1000, 0)

// arrival is a packet, with its times in milliseconds. Without a length it is an event.
type arrival struct{ at, ssrc, sequence, timestamp, length int }

// play returns the index of each frame, and when it was delivered.
func play(arrivals []arrival) (frames [][2]int, stats Stats) {
	now := start
	r := New(8000, func(f *Frame) { frames = append(frames, [2]int{int(f.Index), int(now.Sub(start).Milliseconds())}) })
	for _, a := range append(arrivals, arrival{at: 1 << 30, ssrc: -1}) {
		at := start.Add(time.Duration(a.at) * time.Millisecond)
		for now = r.Deadline(); !now.IsZero() && now.Before(at); now = r.Deadline() {
			r.Expire(now)
		}
		now = at
		r.Push(now, Packet{uint32(a.ssrc), uint16(a.sequence - 2), uint32(8*a.timestamp - 200), codec.PCMA, make([]byte, 8*a.length)})
	}
	return frames, r.Stats()
}

func TestFrames(t *testing.T) {
	first := arrival{0, 1, 0, 0, 20}
	for name, c := range map[string]struct {
		arrivals []arrival
		want     [][2]int
		lost     uint64
	}{
		"in order, at once": {[]arrival{first, {20, 1, 1, 20, 20}, {45, 1, 2, 40, 20}}, [][2]int{{0, 0}, {1, 20}, {2, 45}}, 0},
		"reordered":         {[]arrival{first, {40, 1, 2, 40, 20}, {41, 1, 2, 40, 20}, {70, 1, 1, 20, 20}}, [][2]int{{0, 0}, {1, 70}, {2, 70}}, 0},
		"too late":          {[]arrival{first, {40, 1, 2, 40, 20}, {90, 1, 1, 20, 20}}, [][2]int{{0, 0}, {2, 80}}, 1},
		"a long loss":       {[]arrival{first, {2000, 1, 100, 2000, 20}}, [][2]int{{0, 0}, {100, 2040}}, 99},
		"silence":           {[]arrival{first, {1010, 1, 1, 1004, 20}}, [][2]int{{0, 0}, {50, 1010}}, 0},
		"a key":             {[]arrival{first, {20, 1, 1, 20, 0}, {30, 9, 7, 20, 0}, {40, 1, 2, 40, 20}}, [][2]int{{0, 0}, {2, 40}}, 0},
		"30 ms":             {[]arrival{{0, 1, 0, 0, 30}, {30, 1, 1, 30, 30}}, [][2]int{{0, 0}, {1, 30}, {2, 30}}, 0},
		"10 ms":             {[]arrival{{0, 1, 0, 0, 10}, {10, 1, 1, 10, 10}}, [][2]int{{0, 10}}, 0},
		"a new SSRC":        {[]arrival{first, {100, 2, 7, 99999, 20}, {120, 2, 8, 100019, 20}}, [][2]int{{0, 0}, {5, 100}, {6, 120}}, 0},
		"a jump":            {[]arrival{first, {20, 1, 9000, 99999, 20}, {40, 1, 9001, 0, 20}}, [][2]int{{0, 0}, {1, 20}, {2, 40}}, 0},
		"a paused clock":    {[]arrival{first, {60000, 1, 1, 20, 20}}, [][2]int{{0, 0}, {3000, 60000}}, 0},
		"a stalled network": {[]arrival{first, {900, 1, 1, 20, 20}}, [][2]int{{0, 0}, {1, 900}}, 0},
	} {
		if got, stats := play(c.arrivals); !slices.Equal(got, c.want) || stats.Lost != c.lost {
			t.Errorf("%s: %v with %d lost, want %v with %d", name, got, stats.Lost, c.want, c.lost)
		}
	}
}

func TestTenMinutesOfLossAndJitter(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	var arrivals []arrival
	sent := map[int]int{}
	for i := range 30000 {
		if at := 20*i + random.IntN(41); i == 0 || random.Float64() >= 0.02 {
			arrivals, sent[i] = append(arrivals, arrival{at * min(i, 1), 1, i, 20 * i, 20}), at*min(i, 1)
		}
	}
	slices.SortStableFunc(arrivals, func(a, b arrival) int { return a.at - b.at })
	frames, stats := play(arrivals)
	for _, f := range frames {
		if arrived, ok := sent[f[0]]; !ok || f[1] < arrived || f[1] > arrived+40 {
			t.Fatalf("frame %d arrived at %d ms and left at %d ms", f[0], arrived, f[1])
		}
	}
	if len(frames) != len(arrivals) || stats.Jitter < 8*time.Millisecond || stats.Jitter > 20*time.Millisecond {
		t.Errorf("%d frames of %d; %+v", len(frames), len(arrivals), stats)
	}
}

func TestFloodIsDropped(t *testing.T) {
	for _, ssrcs := range []int{1, 2} {
		var arrivals []arrival
		for i := range 10000 {
			arrivals = append(arrivals, arrival{i / 10, i % ssrcs, i, 20 * i, 20})
		}
		if frames, _ := play(arrivals); len(frames) > 210 {
			t.Errorf("%d frames in a second", len(frames))
		}
	}
}

func TestPushDoesNotAllocate(t *testing.T) {
	r, p := New(16000, func(*Frame) {}), Packet{Codec: codec.G722, Payload: make([]byte, 160)}
	push := func() {
		p.Sequence, p.Timestamp = p.Sequence+1, p.Timestamp+160
		r.Push(start.Add(time.Duration(p.Timestamp)*tick), p)
	}
	for range window {
		push()
	}
	if n := testing.AllocsPerRun(100, push); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func FuzzPush(f *testing.F) {
	f.Add(bytes.Repeat([]byte{20, 0, 1, 20, 20, 3, 1, 200, 7, 151, 0, 0, 254, 9, 33}, 9))
	f.Fuzz(func(t *testing.T, data []byte) {
		var arrivals []arrival
		for a := (arrival{}); len(data) >= 5; data = data[5:] {
			a = arrival{a.at + int(data[0]), int(data[1] % 2), a.sequence + int(int8(data[2])), a.timestamp + int(int8(data[3])), int(data[4])}
			arrivals = append(arrivals, a)
		}
		frames, _ := play(arrivals)
		for i := 1; i < len(frames); i++ {
			if frames[i][0] <= frames[i-1][0] {
				t.Fatalf("%v follows %v", frames[i], frames[i-1])
			}
		}
	})
}
