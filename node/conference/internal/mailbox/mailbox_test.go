package mailbox

import (
	"slices"
	"testing"
)

func TestEventsOfAllMailboxesKeepTheirOrder(t *testing.T) {
	q := NewQueue[string, int]()
	a, b := q.Add("a", 2, func() {}), q.Add("b", 2, func() {})
	b.Wake()
	accepted := []bool{a.Put(1), b.Put(2), a.Put(3), a.Put(4), a.PutUnbounded(5)}
	b.Wake()
	if want := []bool{true, true, true, false, true}; !slices.Equal(accepted, want) {
		t.Errorf("accepted %v, want %v", accepted, want)
	}
	if len(q.Ready()) != 1 {
		t.Error("the consumer is not woken")
	}
	if got := q.Take(nil); !slices.Equal(got, []Letter[string, int]{
		{b, 0, false}, {a, 1, false}, {b, 2, false}, {a, 3, false}, {a, 5, false},
	}) {
		t.Errorf("took %v", got)
	}
}

func TestChangeIsReportedOncePerSnapshot(t *testing.T) {
	changes := 0
	m := NewQueue[string, int]().Add("", 5, func() { changes++ })
	for _, step := range []struct {
		name string
		do   func()
		want int
	}{
		{"read-only event", func() { m.PutReadOnly(0) }, 0},
		{"first event", func() { m.Put(0) }, 1},
		{"second event", func() { m.Put(0) }, 1},
		{"snapshot", func() { m.PutSnapshot(0) }, 1},
		{"event after the snapshot", func() { m.Put(0) }, 2},
		{"snapshot that does not fit", func() { m.PutSnapshot(0) }, 3},
	} {
		step.do()
		if changes != step.want {
			t.Errorf("%s: %d changes, want %d", step.name, changes, step.want)
		}
	}
}

func TestCloseIfEmptyLosesNoEvent(t *testing.T) {
	q := NewQueue[string, int]()
	m, other := q.Add("", 1, func() {}), q.Add("", 1, func() {})
	m.Put(1)
	if m.CloseIfEmpty() {
		t.Error("closed with a queued event")
	}
	q.Take(nil)
	if !other.Put(3) || !m.CloseIfEmpty() || m.PutUnbounded(2) {
		t.Error("the empty mailbox did not close")
	}
}
