//go:build lab && long && linux

package lab_test

import (
	_ "embed"
	"fmt"
	"slices"
	"testing"
	"time"
)

//go:embed testdata/syllable.js
var syllableScript string

// TestFirstSyllable has a speaker unmute after 4 s and say a syllable at once. The viewer plays it as long and about as early as one in the
// middle of speech. The first of these syllables is the first sound that the speaker ever sends.
func TestFirstSyllable(t *testing.T) {
	const (
		syllables      = 5
		syllableLength = 200 * ms
		maxClipped     = 15 * ms // of the median: less than a packet
		maxClippedOnce = 40 * ms // the jitter buffer also shortens audio to catch up
		maxExtraDelay  = 60 * ms
	)
	atBothNodes(t, func(t *testing.T, senders string) {
		c := newCall(t, senders, small)
		speaker := c.joinMuted(2, c.lab.Client(senders), senders, small)
		for _, v := range []*visitor{c.viewer, speaker} {
			if err := v.page.Wait("atollLab.connections.at(-1)?.connectionState === 'connected'", 20*time.Second); err != nil {
				t.Fatal(err)
			}
		}
		c.eval(c.viewer, syllableScript+".listen()", nil)
		c.eval(speaker, syllableScript+".open()", nil)
		measure(t, c.lab, func() (wrong complaints) {
			lengths, delays := c.saySyllables(speaker, syllables, true, 4*time.Second)
			controlLengths, controlDelays := c.saySyllables(speaker, syllables, false, time.Second)
			length, delay := medianDuration(controlLengths), medianDuration(controlDelays)
			t.Logf("RESULT %s: after silence %v are played after %v; in the control %v after %v", t.Name(), lengths, delays, controlLengths, controlDelays)
			if (length - syllableLength).Abs() > maxClipped {
				wrong.add("the control plays %v of %v", length, syllableLength)
			}
			if usual, shortest := medianDuration(lengths), slices.Min(lengths); usual < length-maxClipped || shortest < length-maxClippedOnce {
				wrong.add("of a first syllable of %v, %v are played, and once %v", length, usual, shortest)
			}
			if extra := medianDuration(delays) - delay; extra > maxExtraDelay {
				wrong.add("a first syllable is %v later than others, want %v at most", extra, maxExtraDelay)
			}
			return wrong
		})
		c.checkPlacement(1)
	})
}

// saySyllables returns how much of each syllable the viewer played, and how long after its start.
func (c *call) saySyllables(speaker *visitor, count int, muted bool, pause time.Duration) (lengths, delays []time.Duration) {
	c.Helper()
	for range count {
		before := c.sample()
		var began float64
		c.eval(speaker, fmt.Sprintf("%s.say(%t, %d)", syllableScript, muted, pause.Milliseconds()), &began)
		var heard [][2]float64
		c.eval(c.viewer, "atollLab.heard.splice(0)", &heard)
		var length, delay time.Duration
		for _, block := range heard {
			length += time.Duration(block[1] * float64(ms))
		}
		if len(heard) > 0 {
			delay = time.Duration(heard[0][0]-began) * ms
		}
		got := c.sample().since(before)
		c.Logf("muted before: %t; %v played after %v; %d audio packets in %.1f s, %d lost", muted, length, delay, got.audioPackets, got.seconds, got.audioLost)
		lengths, delays = append(lengths, length), append(delays, delay)
	}
	return lengths, delays
}

func medianDuration(values []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}
