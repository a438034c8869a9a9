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
// middle of speech. The first of these syllables is the first audio that the speaker ever sends.
func TestFirstSyllable(t *testing.T) {
	const (
		syllables      = 5
		syllableLength = 200 * ms
		maxClipped     = 15 * ms // of the median: less than a packet
		minOnset       = 10 * ms // of every syllable's first 20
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
		measure(t, c.lab, func() (problems problemList) {
			lengths, onsets, delays := c.saySyllables(speaker, syllables, true, 4*time.Second)
			controlLengths, controlOnsets, controlDelays := c.saySyllables(speaker, syllables, false, time.Second)
			length, delay := medianDuration(controlLengths), medianDuration(controlDelays)
			t.Logf("RESULT %s: after silence %v are played, with onsets of %v, after %v; in the control %v with %v after %v",
				t.Name(), lengths, onsets, delays, length, medianDuration(controlOnsets), delay)
			if (length - syllableLength).Abs() > maxClipped {
				problems.add("the control plays %v of %v", length, syllableLength)
			}
			if usual, onset := medianDuration(lengths), slices.Min(onsets); usual < length-maxClipped || onset < minOnset {
				problems.add("of a first syllable of %v, %v are played, and once %v of its onset", length, usual, onset)
			}
			if extra := medianDuration(delays) - delay; extra > maxExtraDelay {
				problems.add("a first syllable is %v later than others, want %v at most", extra, maxExtraDelay)
			}
			return problems
		})
		c.checkPlacement(1)
	})
}

// saySyllables returns how much of each syllable and of its onset the viewer played, and how long after its start.
func (c *call) saySyllables(speaker *visitor, count int, muted bool, pause time.Duration) (lengths, onsets, delays []time.Duration) {
	c.Helper()
	for range count {
		before := c.sample()
		var started float64
		c.eval(speaker, fmt.Sprintf("%s.say(%t, %d)", syllableScript, muted, pause.Milliseconds()), &started)
		var heard []struct {
			At, MS float64
			Onset  bool
		}
		c.eval(c.viewer, "atollLab.heard.splice(0)", &heard)
		var length, onset, delay time.Duration
		for _, block := range heard {
			duration := time.Duration(block.MS * float64(ms))
			length += duration
			if block.Onset {
				onset += duration
			}
		}
		if len(heard) > 0 {
			delay = time.Duration(heard[0].At-started) * ms
		}
		got := c.sample().since(before)
		c.Logf("muted before: %t; %v played after %v; %d audio packets in %.1f s, %d lost", muted, length, delay, got.audioPackets, got.seconds, got.audioLost)
		lengths, onsets, delays = append(lengths, length), append(onsets, onset), append(delays, delay)
	}
	return lengths, onsets, delays
}

func medianDuration(values []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}
