package overload

import (
	"slices"
	"testing"
	"time"
)

// meeting returns the costs of people who all see each other at 720p.
func meeting(people int) (c Costs) {
	for rank := range people - 1 {
		c.Add(Video{Height: 720, Rank: rank, Layered: true}, people)
	}
	return c
}

func TestHeightAt(t *testing.T) {
	for name, c := range map[string]struct {
		video Video
		want  [Levels]int
	}{
		"the first camera":  {Video{Height: 720}, [Levels]int{720, 720, 360, 180, 180, 180, 0}},
		"the speaker":       {Video{Height: 720, Rank: 9, Speaker: true}, [Levels]int{720, 720, 360, 180, 180, 180, 0}},
		"a screen":          {Video{Height: 1080, Rank: 9, Screen: true}, [Levels]int{1080, 1080, 1080, 1080, 1080, 1080, 0}},
		"the fourth camera": {Video{Height: 360, Rank: 3}, [Levels]int{360, 360, 360, 180, 180, 0, 0}},
		"the fifth, small":  {Video{Height: 90, Rank: 4}, [Levels]int{90, 90, 90, 90, 0, 0, 0}},
	} {
		for l := range Levels {
			if got := c.video.HeightAt(l); got != c.want[l] {
				t.Errorf("%s at level %d: %d, want %d", name, l, got, c.want[l])
			}
		}
	}
}

// As the budget falls, the costliest room takes each step first, and no room is two steps ahead of another.
func TestOrderOfShedding(t *testing.T) {
	rooms := []Costs{meeting(3), meeting(10), meeting(6)}
	_, demand, _ := allocate(1<<30, rooms)
	last := []Level{NoRepair, NoRepair, NoRepair}
	for budget := demand; budget >= 0; budget-- {
		l, cost, next := allocate(budget, rooms)
		if cost > budget || budget < demand && next <= budget || l[1] < l[2] || l[2] < l[0] || l[1]-l[0] > 1 || l[0] < last[0] || l[1] < last[1] || l[2] < last[2] {
			t.Fatalf("budget %d: levels %v after %v cost %d, one step fewer %d", budget, l, last, cost, next)
		}
		last = l
	}
	if !slices.Equal(last, []Level{NoVideo, NoVideo, NoVideo}) {
		t.Errorf("without a budget: %v", last)
	}
}

// node is a model whose CPU time is a fixed part plus its video. Above its quota a queue stands.
type node struct {
	Controller
	now          time.Time
	rooms        []Costs
	levels       []Level
	fixed, quota float64 // in the unit of Costs
	// efficiency above 1 lets the node carry more than its quota by batching, so that its CPU time does not show the limit.
	efficiency float64
	overloads  int // samples
	changes    int
}

func newNode(rooms int) *node {
	n := &node{now: time.Unix(1e9, 0), rooms: slices.Repeat([]Costs{meeting(6)}, rooms), efficiency: 1}
	n.quota = float64(10*meeting(6)[Whole]) * 1.25
	n.fixed = n.quota / 10
	return n
}

func (n *node) video() (cost float64) {
	for i, r := range n.rooms {
		level := Whole
		if i < len(n.levels) {
			level = n.levels[i]
		}
		cost += float64(r[level])
	}
	return cost
}

func (n *node) run(d time.Duration) {
	n.overloads, n.changes = 0, 0
	for end := n.now.Add(d); n.now.Before(end); n.now = n.now.Add(100 * time.Millisecond) {
		use := (n.fixed + n.video()) / n.quota
		s := Sample{Standing: use > 1, Busy: min(use, 1), CPU: min(use, 1)}
		if s.Standing {
			s.CPU *= n.efficiency
			n.overloads++
		}
		before := n.video()
		if n.levels = n.Update(n.now, s, n.rooms); n.video() != before {
			n.changes++
		}
	}
}

func TestShedsWithinASecondAndHolds(t *testing.T) {
	for _, rooms := range []int{12, 20, 100} {
		for _, efficiency := range []float64{1, 2} {
			n := newNode(rooms)
			n.efficiency = efficiency
			start := n.now
			for n.fixed+n.video() > n.quota && n.now.Sub(start) < time.Minute {
				n.run(100 * time.Millisecond)
			}
			if took := n.now.Sub(start); n.State() != Full || took > time.Second {
				t.Errorf("%d rooms fit after %v, in state %d", rooms, took, n.State())
			}
			n.run(10 * time.Second)
			if n.run(10 * time.Minute); n.overloads > 15 || n.changes > 30 || n.video() < n.quota/4 {
				t.Errorf("%d rooms, efficiency %v: in ten minutes %d samples of overload and %d changes; video takes %.0f of %.0f",
					rooms, efficiency, n.overloads, n.changes, n.video(), n.quota)
			}
		}
	}
}

func TestVideoReturns(t *testing.T) {
	for name, relieve := range map[string]func(*node){
		"rooms end":       func(n *node) { n.rooms = n.rooms[:10] },
		"the quota grows": func(n *node) { n.quota *= 12 },
	} {
		for _, rooms := range []int{20, 100} {
			n := newNode(rooms)
			n.run(20 * time.Second)
			relieve(n)
			if n.run(8 * time.Second); slices.Max(n.levels) > NoRepair || n.overloads > 0 {
				t.Errorf("%s, of %d: levels %v after 8 s, %d samples of overload", name, rooms, n.levels, n.overloads)
			}
			if n.run(5 * time.Second); n.State() != Calm || slices.Max(n.levels) != Whole {
				t.Errorf("%s, of %d: state %d", name, rooms, n.State())
			}
		}
	}
}

func TestShortOverloadShedsNoVideo(t *testing.T) {
	n := newNode(10)
	if levels := n.Update(n.now, Sample{Standing: true}, n.rooms); slices.Max(levels) != NoRepair || n.State() != Strained {
		t.Errorf("levels %v in state %d", levels, n.State())
	}
	if n.run(time.Second); n.State() != Calm || n.changes > 0 {
		t.Errorf("state %d after %d changes", n.State(), n.changes)
	}
}

func TestExhaustedOnlyWithoutVideo(t *testing.T) {
	n := newNode(10)
	n.fixed = 2 * n.quota
	for n.State() != Exhausted && n.now.Unix() < 1e9+5 {
		n.run(100 * time.Millisecond)
	}
	if n.State() != Exhausted || n.video() > 0 {
		t.Fatalf("state %d with video of %.0f", n.State(), n.video())
	}
	for range 50 { // late video from senders that do not stop is no reason to refuse anybody
		n.now = n.now.Add(100 * time.Millisecond)
		n.Update(n.now, Sample{Dropping: true}, n.rooms)
	}
	if n.State() != Full {
		t.Errorf("state %d without a standing queue", n.State())
	}
}
