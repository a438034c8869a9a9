package meter

import "testing"

func TestWhileIsAskedAtEachScrape(t *testing.T) {
	on := false
	g := NewGroup("Quizzes", "")
	g.Gauge("always", "", func() int { return 1 })
	g.While(func() bool { return on }).Counter("sometimes_total", "", func() uint64 { return 1 })
	for _, want := range []int{1, 2, 1} {
		if families, err := g.Gather(); err != nil || len(families) != want {
			t.Errorf("on is %v: got %v, %v", on, families, err)
		}
		on = !on
	}
}
