package plan

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var start = time.Unix(1_700_000_000, 0)

// step is an event or, without one, the passing of time.
type step struct {
	event Event
	wait  time.Duration
	want  []Effect
}

func TestMoves(t *testing.T) {
	for name, c := range map[string]struct {
		method  Method
		steps   []step
		outcome Outcome
	}{
		"restarted": {ICERestart, []step{
			{Prepared, 0, []Effect{DuplicateMedia, SendICERestart}},
			{0, AnswerTimeout - 1, nil},
			{Answered, 0, []Effect{ForwardAnswer}},
			{0, CheckTimeout - 1, nil},
			{PairValid, 0, []Effect{Release}},
			{Released, 0, []Effect{Transfer}},
			{Taken, 0, []Effect{Done}},
		}, Moved},
		"a client without ICE restart": {ICERestart, []step{
			{Prepared, 0, []Effect{DuplicateMedia, SendICERestart}},
			{0, AnswerTimeout, []Effect{SendInvite}},
			{Answered, 0, []Effect{ForwardAnswer, Release}},
			{Released, 0, []Effect{Transfer}},
			{Taken, 0, []Effect{Done}},
		}, Reinvited},
		"a client that cannot reach the new node": {ICERestart, []step{
			{Prepared, 0, []Effect{DuplicateMedia, SendICERestart}},
			{Answered, 0, []Effect{ForwardAnswer}},
			{0, CheckTimeout, []Effect{SendInvite}},
			{0, AcceptTimeout, []Effect{Release}},
			{Released, 0, []Effect{Transfer}},
			{Taken, 0, []Effect{Done}},
		}, MovedWithoutMedia},
		"no media":           {NoMedia, []step{{Prepared, 0, []Effect{Release}}, {Released, 0, []Effect{Transfer}}, {Taken, 0, []Effect{Done}}}, MovedWithoutMedia},
		"only by invitation": {Reinvite, []step{{Prepared, 0, []Effect{SendInvite}}, {SignalingFailed, 0, []Effect{Release}}}, InProgress},
		"no answer":          {ICERestart, []step{{0, PrepareTimeout - 1, nil}, {0, 1, []Effect{SendDrop, Done}}}, Stayed},
		"refused":            {ICERestart, []step{{Refused, 0, []Effect{SendDrop, Done}}}, Stayed},
		"socket lost":        {ICERestart, []step{{Prepared, 0, []Effect{DuplicateMedia, SendICERestart}}, {SignalingFailed, 0, []Effect{SendDrop, Done}}}, Stayed},
		"left meanwhile":     {NoMedia, []step{{Prepared, 0, []Effect{Release}}, {ReleaseFailed, 0, []Effect{SendDrop, Done}}}, Stayed},
		"rejected":           {NoMedia, []step{{Prepared, 0, []Effect{Release}}, {Released, 0, []Effect{Transfer}}, {Rejected, 0, []Effect{Rollback, SendDrop, Done}}}, Stayed},
		"never answered": {NoMedia, []step{
			{Prepared, 0, []Effect{Release}},
			{Released, 0, []Effect{Transfer}},
			{LinkLost, 0, nil}, // the new node may have the participant
			{0, TransferTimeout, []Effect{SendDrop, Done}},
		}, Unconfirmed},
	} {
		now := start
		m := New(now, c.method)
		for i, s := range c.steps {
			now = now.Add(s.wait)
			var got []Effect
			if s.event == 0 {
				got = m.Tick(now)
			} else {
				got = m.Handle(now, s.event)
			}
			if !slices.Equal(got, s.want) {
				t.Errorf("%s, step %d: %v, want %v", name, i, got, s.want)
			}
		}
		if m.Outcome() != c.outcome {
			t.Errorf("%s: outcome %v, want %v", name, m.Outcome(), c.outcome)
		}
	}
}

// For any order of events, a participant is transferred at most once and only after its release, is never rolled back
// while it may be elsewhere, and every move ends.
func TestInvariantsHoldForAnyEventOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now := start
		m := New(now, Method(rapid.IntRange(0, 2).Draw(t, "method")))
		releases, transfers, rollbacks, done := 0, 0, 0, 0
		for i := range 60 {
			var effects []Effect
			if e := Event(rapid.IntRange(0, int(LinkLost)).Draw(t, "event")); e > 0 && i < 40 {
				effects = m.Handle(now, e)
				if slices.Contains(effects, Rollback) && e != Rejected {
					t.Fatalf("rolled back on %v", e)
				}
			} else {
				now = now.Add(rapid.SampledFrom([]time.Duration{time.Millisecond, time.Second, 6 * time.Second}).Draw(t, "wait"))
				effects = m.Tick(now)
			}
			for _, f := range effects {
				if done > 0 {
					t.Fatalf("%v after the end", f)
				}
				switch f {
				case Release:
					releases++
				case Transfer:
					transfers++
				case Rollback:
					rollbacks++
				case Done:
					done++
				}
			}
		}
		if transfers > releases || transfers > 1 || rollbacks > transfers {
			t.Fatalf("%d releases, %d transfers, %d rollbacks", releases, transfers, rollbacks)
		}
		for range 10 {
			now = now.Add(10 * time.Second)
			m.Tick(now)
			m.Handle(now, Released)
		}
		if m.Outcome() == InProgress {
			t.Fatal("the move never ends")
		}
	})
}
