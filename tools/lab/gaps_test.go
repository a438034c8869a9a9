//go:build lab && linux

package lab_test

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"time"
)

//go:embed testdata/gaps.js
var gapsScript string

// gap is a time in which a receiver got no audio or no video of a sender.
type gap struct {
	Of       string // endpoint
	Kind     string
	From, To int64 // ms
}

func (g gap) length() time.Duration { return time.Duration(g.To-g.From) * ms }

// interruption is what a receiver has missed of a sender.
type interruption struct {
	audio    time.Duration // the longest gap
	videoLag time.Duration // from the end of that gap until video moved again
}

func (i interruption) worst(other interruption) interruption {
	return interruption{max(i.audio, other.audio), max(i.videoLag, other.videoLag)}
}

// interruptionOf reduces a receiver's gaps to those of one sender. ok is false if it has never received a wanted kind of media.
func interruptionOf(gaps []gap, sender string, video bool) (i interruption, ok bool) {
	// Video that stops this soon after audio has returned was only playing out its buffer.
	const bufferedVideo = 200
	of := func(kind string) []gap {
		return slices.DeleteFunc(slices.Clone(gaps), func(g gap) bool { return g.Of != sender || g.Kind != kind })
	}
	audio, pictures := of("audio"), of("video")
	if len(audio) == 0 || video && len(pictures) == 0 {
		return i, false
	}
	longest := slices.MaxFunc(joined(audio), func(a, b gap) int { return cmp.Compare(a.length(), b.length()) })
	i.audio = longest.length()
	for _, g := range pictures {
		if g.From < longest.To+bufferedVideo {
			i.videoLag = max(i.videoLag, time.Duration(g.To-longest.To)*ms)
		}
	}
	return i, true
}

// joined joins long gaps with a single frame between them, which a jitter buffer may release in the middle of an outage.
func joined(gaps []gap) (all []gap) {
	const long = 150 * ms
	slices.SortFunc(gaps, func(a, b gap) int { return cmp.Compare(a.From, b.From) })
	for _, g := range gaps {
		if k := len(all) - 1; k >= 0 && all[k].To == g.From && min(all[k].length(), g.length()) > long {
			all[k].To = g.To
		} else {
			all = append(all, g)
		}
	}
	return all
}

func (m *mesh) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

// gapsSince returns the gaps of a page that runs gapsScript, including the time since each stream's last frame.
func (m *mesh) gapsSince(v *visitor, from time.Time) (gaps []gap) {
	m.Helper()
	m.must(v.page.Eval(fmt.Sprintf("atollLab.gaps(%d)", from.UnixMilli()), &gaps))
	return gaps
}

// logTimeline logs the events and the long gaps of a page that runs gapsScript.
func (m *mesh) logTimeline(v *visitor, from time.Time) {
	m.Helper()
	type event struct {
		At   int64
		What string
	}
	var events []event
	m.must(v.page.Eval(fmt.Sprintf("atollLab.events.filter(({ at }) => at > %d)", from.UnixMilli()), &events))
	for _, g := range m.gapsSince(v, from) {
		if g.length() > 200*ms && g.From > from.Add(-time.Second).UnixMilli() {
			events = append(events, event{g.To, fmt.Sprintf("%s of %s after %v", g.Kind, g.Of, g.length())})
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.At, b.At) })
	var lines strings.Builder
	for _, e := range events {
		fmt.Fprintf(&lines, "\n%6.2f s: %s", time.UnixMilli(e.At).Sub(from).Seconds(), e.What)
	}
	m.Logf("%v, %s:%s", v, v.endpoint, lines.String())
}
