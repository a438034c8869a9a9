package trace

import (
	"cmp"
	_ "embed"
	"encoding/base64"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/pion/rtp"
)

//go:embed testdata/microphone.txt
var microphone string

// Audio is a packet of a microphone.
type Audio struct {
	At time.Duration // of its arrival
	rtp.Packet
}

// Microphone returns 13 s of Chromium's Opus with DTX, in a room with noise at -48 dBov. A sentence of 2 s begins at
// 0.4 s and at 6.4 s, and from 10.3 s on the microphone is muted. In a pause, every 420 ms bring a packet of noise and
// one of a single byte. Some packets are padding.
//
// Of every 800 ms, the packets of 80 ms are delayed by late, as if they had been retransmitted.
func Microphone(late time.Duration) (packets []Audio) {
	for seq, line := range strings.Split(strings.TrimSpace(microphone), "\n")[1:] {
		var ms uint32
		var level byte
		var payload string
		_, _ = fmt.Sscan(line, &ms, &level, &payload) // padding has no payload
		p := Audio{At: time.Duration(ms) * time.Millisecond}
		p.Header = rtp.Header{Version: 2, PayloadType: 111, SequenceNumber: uint16(seq), Timestamp: 48 * ms}
		p.Payload, _ = base64.StdEncoding.DecodeString(payload)
		if payload == "" {
			p.Padding = true
			p.Header.PaddingSize = 255
		} else {
			_ = p.SetExtension(1, []byte{level}) // one byte fits
		}
		if ms%800/80 == 5 {
			p.At += late
		}
		packets = append(packets, p)
	}
	slices.SortStableFunc(packets, func(a, b Audio) int { return cmp.Compare(a.At, b.At) })
	return packets
}

// Bytes returns the packet with an SSRC.
func (a Audio) Bytes(ssrc uint32) []byte {
	a.SSRC = ssrc
	b, _ := a.Marshal() // the header is valid
	return b
}

// Mismatch returns the energy of the difference between some audio and the stretch of got that is most like it, as a
// share of its own. It compares their envelopes, in blocks of n samples, so a codec and slipped samples matter little.
func Mismatch[T int16 | float32](got, want []T, n int) float64 {
	const steps = 8 // per block
	envelope := func(pcm []T) (levels []float64) {
		for ; len(pcm) >= n; pcm = pcm[n/steps:] {
			energy := 0.0
			for _, x := range pcm[:n] {
				energy += float64(x) * float64(x)
			}
			levels = append(levels, math.Sqrt(energy))
		}
		return levels
	}
	least := 1.0
	for g, w := envelope(got), envelope(want); len(g) >= len(w); g = g[1:] {
		var difference, energy float64
		for i, x := range w {
			difference += (g[i] - x) * (g[i] - x)
			energy += x * x
		}
		least = min(least, difference/energy)
	}
	return least
}
