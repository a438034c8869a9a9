package link

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// countedAlarm counts its wake-ups.
type countedAlarm struct {
	alarm
	wakeUps int
}

func (a *countedAlarm) run(expired func()) {
	a.alarm.run(func() {
		a.wakeUps++
		expired()
	})
}

func TestTimersWakeOnlyForDeadlinesThatStand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &countedAlarm{alarm: newRuntimeAlarm()}
		ts, start := newTimers(a), time.Now()
		at := func(seconds time.Duration) time.Time { return start.Add(seconds * time.Second) }
		var fired []string
		add := func(name string, seconds time.Duration) *timer {
			one := ts.newTimer(func() { fired = append(fired, fmt.Sprint(time.Since(start), " ", name)) })
			one.advance(at(seconds))
			return one
		}
		add("advanced", 9).advance(at(3))
		add("postponed", 1).set(at(5))
		add("stopped", 2).set(time.Time{})
		add("kept", 5).advance(at(7))
		add("not stopped", 3).advance(time.Time{})
		time.AfterFunc(time.Minute, a.close)
		ts.run()
		slices.Sort(fired)
		want := []string{"3s advanced", "3s not stopped", "5s kept", "5s postponed"}
		if !slices.Equal(fired, want) || a.wakeUps != 2 {
			t.Errorf("%d wake-ups for %q, want 2 for %q", a.wakeUps, fired, want)
		}
	})
}

func TestAlarmOfARealSocketLosesNoDeadline(t *testing.T) {
	ts := newTimers(newSocket(testconn.ListenUDP(t), nil).newAlarm())
	var running sync.WaitGroup
	defer running.Wait()
	defer ts.alarm.close()
	running.Go(ts.run)
	fired := make(chan time.Time, 1)
	one := ts.newTimer(func() { fired <- time.Now() })
	for i := range 200 {
		deadline := time.Now().Add(time.Duration(i-20) * time.Microsecond)
		one.set(deadline)
		select {
		case at := <-fired:
			if at.Before(deadline) {
				t.Fatalf("timer %d fired %v early", i, deadline.Sub(at))
			}
		case <-time.After(20 * time.Second):
			t.Fatalf("timer %d did not fire", i)
		}
	}
}
