package reception

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

var begin = time.UnixMilli(1e12)

func TestEveryPacketIsAcceptedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := NewStream(90000)
		first := rapid.Uint16().Draw(t, "first")
		accepted := map[uint16]bool{}
		highest := first
		s.Receive(first, 0, begin, false)
		accepted[first] = true
		for range rapid.IntRange(1, 400).Draw(t, "packets") {
			seq := highest + rapid.Uint16Range(0, 40).Draw(t, "step") - 20
			recovered := rapid.Bool().Draw(t, "recovered")
			verdict := s.Receive(seq, 0, begin, recovered)
			newer := int16(seq-highest) > 0
			var want Verdict
			switch {
			case newer:
				want, highest = Newest, seq
			case accepted[seq] || int16(seq-first) < 0 && highest-first < 1<<15:
				want = Duplicate
			default:
				want = Late
			}
			if verdict != want {
				t.Fatalf("packet %d, highest %d: verdict %d, want %d", seq, highest, verdict, want)
			}
			accepted[seq] = verdict != Duplicate || accepted[seq]
		}
		if s.Highest() != highest {
			t.Fatalf("highest %d, want %d", s.Highest(), highest)
		}
	})
}

func TestJumpNeedsConfirmation(t *testing.T) {
	s := NewStream(90000)
	s.Receive(100, 0, begin, false)
	for _, step := range []struct {
		seq  uint16
		want Verdict
	}{
		{20000, Probation}, {101, Newest}, {20001, Probation}, {50000, Probation}, {50001, Restarted}, {50002, Newest}, {50000, Duplicate}, {102, Probation},
	} {
		if got := s.Receive(step.seq, 0, begin, false); got != step.want {
			t.Errorf("packet %d: verdict %d, want %d", step.seq, got, step.want)
		}
	}
}

// A sender restarts with numbers that are too old to be late, and too close to be a jump.
func TestRestartWithSlightlyOlderNumbers(t *testing.T) {
	for _, back := range []uint16{historySize + 50, 1500, maxDropout - 1, maxDropout, 10_000} {
		s, now := NewStream(90000), begin
		s.Receive(20_000, 0, now, false)
		var took time.Duration
		for i := uint16(0); took == 0 && i < 100; i++ {
			now = now.Add(10 * time.Millisecond)
			if s.Receive(20_000-back+i, 0, now, false) == Restarted {
				took = now.Sub(begin)
			}
		}
		if took == 0 || took > restartTimeout+30*time.Millisecond {
			t.Errorf("back by %d: restarted after %v", back, took)
		}
	}
}

func TestRetransmissionDoesNotStartStream(t *testing.T) {
	s := NewStream(90000)
	if got := s.Receive(1, 0, begin, true); got != Probation {
		t.Errorf("verdict %d", got)
	}
	if _, ok := s.Report(begin); ok {
		t.Error("report of a stream that never started")
	}
}

func TestReport(t *testing.T) {
	s := NewStream(90000)
	now := begin
	for i := range 100 {
		now = now.Add(10 * time.Millisecond)
		if i%10 == 5 {
			continue
		}
		s.Receive(uint16(65500+i), uint32(i*900), now, false)
	}
	s.Receive(uint16(65505), 5*900, now, true) // a retransmission: the original still counts as lost
	s.OnSenderReport(0xabcdef01, now.Add(-500*time.Millisecond))
	got, ok := s.Report(now)
	want := Report{FractionLost: 25, TotalLost: 10, HighestSeq: 1<<16 + 63, LSR: 0xabcdef01, DLSR: 32768}
	if !ok || got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got, _ := s.Report(now); got.FractionLost != 0 || got.TotalLost != 10 {
		t.Errorf("second report %+v", got)
	}
}

func TestJitter(t *testing.T) {
	s := NewStream(48000)
	now := begin
	for i := range 200 {
		now = now.Add(20 * time.Millisecond)
		at := now
		if i%2 == 0 {
			at = at.Add(5 * time.Millisecond)
		}
		s.Receive(uint16(i), uint32(i*960), at, false)
	}
	got, _ := s.Report(now)
	// Each transit time differs from the previous one by 5 ms = 240 ticks.
	if got.Jitter < 235 || got.Jitter > 240 {
		t.Errorf("jitter %d ticks, want about 240", got.Jitter)
	}
}
