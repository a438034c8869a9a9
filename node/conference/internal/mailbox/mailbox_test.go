package mailbox

import (
	"slices"
	"testing"
)

func TestLimitSparesUnboundedEvents(t *testing.T) {
	m := New[int](2, func() {})
	accepted := []bool{m.Put(1), m.Put(2), m.Put(3), m.PutUnbounded(4)}
	if want := []bool{true, true, false, true}; !slices.Equal(accepted, want) {
		t.Errorf("accepted %v, want %v", accepted, want)
	}
	if len(m.Ready()) != 1 {
		t.Error("the consumer is not woken")
	}
	if got := m.Take(nil); !slices.Equal(got, []int{1, 2, 4}) {
		t.Errorf("took %v", got)
	}
}

func TestUrgentEventIsTakenOnce(t *testing.T) {
	m := New[int](1, func() {})
	m.PutUrgent(7)
	if e, ok := m.TakeUrgent(); !ok || e != 7 || len(m.Ready()) != 1 {
		t.Errorf("took %d, %t; %d wake-ups", e, ok, len(m.Ready()))
	}
	if _, ok := m.TakeUrgent(); ok {
		t.Error("the event was taken twice")
	}
}

func TestChangeIsReportedOncePerSnapshot(t *testing.T) {
	changes := 0
	m := New[int](5, func() { changes++ })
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
	m := New[int](1, func() {})
	m.Put(1)
	if m.CloseIfEmpty() {
		t.Error("closed with a queued event")
	}
	m.Take(nil)
	if !m.CloseIfEmpty() || m.PutUnbounded(2) {
		t.Error("the empty mailbox did not close")
	}
}
