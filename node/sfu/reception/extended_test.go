package reception

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// The numbers wrap at 16 and at 40 bits.
func TestExtendedPacketsAreAcceptedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := NewStream(90000)
		first := rapid.OneOf(rapid.Uint64Range(1<<40-300, 1<<40-1), rapid.Uint64Range(65300, 65535), rapid.Uint64Range(0, 100)).Draw(t, "first")
		const mask = 1<<40 - 1
		accepted := map[uint64]bool{}
		if s.ReceiveExtended(first, 0, begin) != Newest {
			t.Fatal("the first packet is not Newest")
		}
		highest := first
		accepted[first&mask] = true
		for range rapid.IntRange(1, 400).Draw(t, "packets") {
			n := highest + rapid.Uint64Range(0, 60).Draw(t, "step") - 30
			got := s.ReceiveExtended(n&mask, 0, begin)
			want := Late
			switch {
			case int64(n-highest) > 0:
				want, highest = Newest, n
			case accepted[n&mask] || int64(first-n) > maxReorderAtStart:
				want = Duplicate
			}
			if got != want {
				t.Fatalf("number %d, highest %d: verdict %d, want %d", n, highest, got, want)
			}
			accepted[n&mask] = true
		}
		if s.Highest() != uint16(highest) || s.Cycle() != uint32(highest>>16)&0xffffff {
			t.Fatalf("highest %d of cycle %d", s.Highest(), s.Cycle())
		}
	})
}

func TestExtendedSequenceJump(t *testing.T) {
	s := NewStream(90000)
	for i, step := range []struct {
		n    uint64
		at   time.Duration
		want Verdict
	}{
		{1000, 0, Newest},
		{4000, 0, Newest},         // the largest jump that is not a restart
		{7001, 0, Restarted},      // a larger one restarts at once, without confirmation
		{7001 - 64, 0, Late},      // reordered
		{7001 - 65, 0, Duplicate}, // predates the stream
		{1 << 30, 0, Restarted},   // the same sequence number as 0, and more than one cycle
		{1<<30 + 1, 0, Newest},
		{7002, time.Second, Duplicate}, // old
		{1 << 30, time.Second, Duplicate},
		{1<<30 + 2, 2 * time.Second, Newest},
		{7002, 4 * time.Second, Duplicate}, // still old
		{7003, 4*time.Second + 1, Restarted},
		{7004, 5 * time.Second, Newest},
	} {
		if got := s.ReceiveExtended(step.n, 0, begin.Add(step.at)); got != step.want {
			t.Errorf("step %d: verdict %d, want %d", i, got, step.want)
		}
	}
	// A packet without an extended number is unwrapped relative to the highest.
	if got := s.Receive(7006, 0, begin.Add(5*time.Second), false); got != Newest || s.Cycle() != 0 {
		t.Errorf("verdict %d, cycle %d", got, s.Cycle())
	}
}

// Cycle returns the 24-bit cycle of the highest sequence number, for a stream whose extended numbers are known.
func (s *Stream) Cycle() uint32 { return uint32(s.highest>>16) & 0xffffff }
