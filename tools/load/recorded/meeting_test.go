//go:build load && linux

package recorded_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/actor"
	"github.com/atoll-mesh/atoll/tools/load/recorded"
	"github.com/atoll-mesh/atoll/tools/load/recorded/judge"
	"github.com/atoll-mesh/atoll/tools/tier"
)

var length = flag.Duration("recording.length", 0, "how long TestLongRecording records; it is skipped without")

const maxStoreDelay = 5 * time.Second

// share shows the second actor's screen for a while.
func (m *meeting) share(from, to time.Duration) {
	m.t.Helper()
	m.until(from)
	m.truth.Shared.From = time.Now()
	check(m.t, m.Actors[1].Share(m.t.Context()))
	m.until(to)
	m.truth.Shared.To = time.Now()
	check(m.t, m.Actors[1].Unshare())
}

// stopAndStore checks how soon the file is at every node.
func (m *meeting) stopAndStore(nodes []node) {
	m.t.Helper()
	m.stop()
	for _, n := range nodes {
		m.ready(n, 0)
	}
	took := time.Since(m.truth.Recorded.To)
	m.t.Logf("the file is there %v after the stop", took.Round(time.Millisecond))
	if took > maxStoreDelay {
		m.t.Errorf("the limit is %v", maxStoreDelay)
	}
}

// sample is a time in a file at which a role has been on stage for a while.
type sample struct {
	Seconds float64 `json:"seconds"`
	role    int
}

// samples returns times all over the file, out of order.
func (m *meeting) samples(v *judge.Verdict) (all []sample) {
	for _, part := range []float64{0.8, 0.1, 0.5, 0.3, 0.65, 0.2} {
		wall := v.Origin.Add(time.Duration(part * float64(v.Length)))
		wall = wall.Add(turn*5/8 - wall.Sub(m.Script.Origin)%turn)
		role, shared := m.Script.Speaker(wall), m.truth.Shared
		if (actor.Interval{From: shared.From.Add(turn / 2), To: shared.To.Add(-turn / 8)}).Contains(wall) {
			role = actor.Screen
		} else if (actor.Interval{From: shared.From.Add(-turn / 8), To: shared.To.Add(turn / 2)}).Contains(wall) {
			continue
		}
		all = append(all, sample{wall.Sub(v.Origin).Seconds(), role})
	}
	return all
}

func (m *meeting) seek(film *judge.Film, v *judge.Verdict) {
	m.t.Helper()
	for _, s := range m.samples(v) {
		if role, err := film.Seek(m.t.Context(), time.Duration(s.Seconds*float64(time.Second))); err != nil || role != s.role {
			m.t.Errorf("ffmpeg finds role %d at %.1f s, want %d: %v", role, s.Seconds, s.role, err)
		}
	}
}

func TestMeeting(t *testing.T) {
	nodes := cluster(t, 2)
	m := meet(t, loss, nodes[0], nodes[1], nodes[1])
	m.record()
	m.share(19*time.Second, 27*time.Second)
	m.until(48 * time.Second)
	for _, n := range nodes {
		if len(n.spooled()) != 1 {
			t.Errorf("the node at %s has spooled %v, want one growing file", n.Site, n.spooled())
		}
	}
	m.stopAndStore(nodes)
	m.End()
	oneFile(t, nodes...)
	film, v := m.judge(m.download(nodes[1], "video.webm"))
	if !slices.Equal(film.Codecs, []string{"opus", "vp8"}) || len(v.Stands) < 8 {
		t.Errorf("the file has the codecs %v and %d changes of speaker", film.Codecs, len(v.Stands))
	}
	m.seek(film, v)
	for i, browser := range []string{"chromium", "firefox-esr"} {
		t.Run(browser, func(t *testing.T) { play(t, browser, m.link(nodes[i]).URL("video.webm"), v.Length, m.samples(v)) })
	}
}

func TestCost(t *testing.T) {
	cost, err := recorded.Measure(t.Context(), binary(t), clips(t), 1)
	check(t, err)
	t.Log(cost)
	for _, c := range cost.Checks(2) {
		c.Report(t)
	}
}

func TestLongRecording(t *testing.T) {
	if *length == 0 {
		t.Skip("it needs -recording.length")
	}
	nodes := cluster(t, 2)
	m := meet(t, loss, nodes[0], nodes[1], nodes[1])
	m.record()
	m.share(5*time.Second, 11*time.Second)
	const looks = 120
	memory := make([][]int64, len(nodes))
	for look := 1; look <= looks; look++ {
		m.until(*length * time.Duration(look) / looks)
		for i, n := range nodes {
			own, err := load.Own(n.PID)
			check(t, err)
			cpu, err := load.CPU(n.PID)
			check(t, err)
			memory[i] = append(memory[i], own)
			if look%10 == 0 {
				t.Logf("%v: node %d has %.1f MB of its own and has used %v of CPU", time.Since(m.truth.Recorded.From).Round(time.Second), i, float64(own)/1e6, cpu.Round(time.Second))
			}
		}
	}
	m.stopAndStore(nodes)
	m.End()
	for i, all := range memory {
		// The first sixth warms up. Medians leave out the phase of the garbage collector.
		median := func(of []int64) float64 { return float64(slices.Sorted(slices.Values(of))[len(of)/2]) / 1e6 }
		early, late := median(all[looks/6:looks/3]), median(all[looks-looks/6:])
		t.Logf("node %d has %.1f MB in the second sixth and %.1f MB in the last", i, early, late)
		tier.AtMost(fmt.Sprintf("%% growth of node %d", i), 100*(late/early-1), 20, 10).Report(t)
	}
	oneFile(t, nodes...)
	m.truth.StageSlack = time.Second // an hour has 900 changes of speaker under loss, and one may be late
	film, v := m.judge(m.download(nodes[1], "video.webm"))
	tier.AtMost("frames of a former speaker after 1.5 s", float64(v.LateFrames), 30, 0).Report(t)
	last := min(3*time.Minute, v.Length/2)
	for role := range actor.People {
		s := film.LipSync(role, v.Length-last)
		t.Logf("in the last %v, %s's sound is %v late (%d flashes)", last, actor.Roles[role].Name, s.Median, s.Pairs)
		if err := s.Err(); err != nil {
			t.Error(err)
		}
	}
	m.seek(film, v)
}
