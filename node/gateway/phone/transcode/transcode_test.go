package transcode

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/tools/load/trace"
)

func tone(peak float64) []int16 {
	pcm := make([]int16, 160)
	for i := range pcm {
		pcm[i] = int16(peak * math.Sin(2*math.Pi*400*float64(i)/8000))
	}
	return pcm
}

func TestPacketsKeepTheGapsOfTheCall(t *testing.T) {
	e := NewEncoder(8000, 7)
	for _, c := range []struct {
		index     int64
		afterLoss bool
		peak      float64
		seq       uint16
		marker    bool
		level     uint8
	}{{5, false, 32767, 1, true, 124}, {6, false, 3277, 2, false, 104}, {9, true, 0, 5, false, 0}, {20, false, 0, 6, true, 0}, {900, true, 0, 7, true, 0}} {
		b := e.Encode(c.index, tone(c.peak), c.afterLoss)
		var h packet.Header
		err := packet.Parse(b, sfu.DefaultExtensions, &h)
		if level, ok := h.Level(b); err != nil || !ok || level != c.level || h.Seq != c.seq || h.Marker != c.marker || h.TS != uint32(960*c.index) {
			t.Errorf("%+v: %+v with the level %d, %v", c, h, level, err)
		}
	}
}

// In a minute, a sender's clock that is 900 ppm wrong drifts as far as a real one in ten.
func TestMixFollowsASendersClockThroughJitter(t *testing.T) {
	type arrival struct {
		at     time.Duration
		packet []byte
	}
	const frames = 3000
	e, packets := NewEncoder(8000, 7), make([][]byte, frames)
	for n := range packets {
		peak := 2000.0
		if n%50 < 5 {
			peak = 16000
		}
		packets[n] = bytes.Clone(e.Encode(int64(n), tone(peak), false))
	}
	for ppm, jitter := range map[time.Duration]time.Duration{-900: 20 * time.Millisecond, 900: 20 * time.Millisecond, 100: 40 * time.Millisecond} {
		interval := frameDuration + frameDuration*ppm/1e6
		random, arrivals := rand.New(rand.NewPCG(1, 2)), []arrival(nil)
		for n, p := range packets {
			arrivals = append(arrivals, arrival{time.Duration(n)*interval + time.Duration(random.Int64N(int64(jitter))), p})
		}
		slices.SortFunc(arrivals, func(a, b arrival) int { return int(a.at - b.at) })
		m, frame := NewMixdown(8000), make([]int16, 160)
		var delays []time.Duration
		silent := 0
		for now := time.Duration(0); len(arrivals) > 0; now += frameDuration {
			for ; len(arrivals) > 0 && arrivals[0].at <= now; arrivals = arrivals[1:] {
				m.Push(arrivals[0].at, arrivals[0].packet)
			}
			m.Next(frame)
			if sent := time.Duration(50*len(delays)) * interval; slices.Max(frame) > 8000 && now >= sent {
				delays = append(delays, now-sent)
			} else if slices.Max(frame) < 200 && len(delays) > 0 {
				silent++
			}
		}
		// The first pulse has no earlier packet to tell jitter from delay.
		if delays = delays[1:]; len(delays) != frames/50-1 || slices.Min(delays) < 60*time.Millisecond || slices.Max(delays) > 120*time.Millisecond || silent > 0 {
			t.Errorf("a frame every %v: %d silent frames, delays %v", interval, silent, delays)
		}
	}
}

func TestCallerHearsRetransmittedPackets(t *testing.T) {
	const rate = 8000
	hear := func(late time.Duration) []int16 {
		m, packets := NewMixdown(rate), trace.Microphone(late)
		pcm := make([]int16, 9*rate)
		var now time.Duration
		for frame := range slices.Chunk(pcm, rate/50) {
			for ; packets[0].At <= now; packets = packets[1:] {
				m.Push(packets[0].At, packets[0].Bytes(7))
			}
			m.Next(frame)
			now += frameDuration
		}
		return pcm[6*rate:]
	}
	mismatch := trace.Mismatch(hear(160*time.Millisecond), hear(0)[:5*rate/2], rate/50)
	if mismatch > 0.005 {
		t.Errorf("the second sentence differs by %.4f", mismatch)
	}
}
