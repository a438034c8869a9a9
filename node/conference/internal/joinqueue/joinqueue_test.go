package joinqueue

import (
	"slices"
	"testing"
	"time"
)

var start = time.Unix(1_800_000_000, 0)

func TestStreamsAreAdmittedInOrder(t *testing.T) {
	var ran []string
	task := func(name string) func(time.Time) { return func(time.Time) { ran = append(ran, name) } }
	congested := false
	q := New(func() bool { return congested })
	if q.Delay(start, "a", task("early")) || q.Append("a", task("early")) || !q.Next(start).IsZero() {
		t.Fatal("a stream waits without congestion")
	}
	congested = true
	q.Delay(start, "a", task("a joins"))
	q.Tick(start)
	congested = false
	q.Delay(start, "b", task("b joins")) // must not overtake a
	q.Append("a", task("a chats"))
	if len(ran) != 0 || q.Len() != 2 || !q.Next(start).After(start) {
		t.Fatalf("ran %q, %d streams wait", ran, q.Len())
	}
	q.Tick(start)
	if want := []string{"a joins", "a chats", "b joins"}; !slices.Equal(ran, want) || q.Len() != 0 {
		t.Errorf("ran %q, want %q; %d streams wait", ran, want, q.Len())
	}
}

func TestDelayIsBounded(t *testing.T) {
	joined := false
	q := New(func() bool { return true })
	q.Delay(start, "a", func(time.Time) { joined = true })
	q.Tick(start.Add(MaxDelay - time.Millisecond))
	if joined {
		t.Error("admitted before the deadline")
	}
	q.Tick(start.Add(MaxDelay))
	if !joined {
		t.Error("not admitted at the deadline")
	}
}
