package outbox

import (
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/webhook/event"
)

var start = time.Unix(1e9, 0)

func in(room, id string) event.Event { return event.Event{ID: id, Data: event.Data{Room: room}} }

func take(t *testing.T, o *Outbox, now time.Time, want string) *Item {
	t.Helper()
	item, got := o.Take(now), ""
	if item != nil {
		got = item.ID
	}
	if got != want {
		t.Fatalf("took %q, want %q", got, want)
	}
	return item
}

func TestRoomsKeepTheirOrderAndAFailureHoldsNothingUp(t *testing.T) {
	var o Outbox
	o.Add(in("a", "a1"))
	o.Add(in("a", "a2"))
	o.Add(in("b", "b1"))
	a1 := take(t, &o, start, "a1")
	o.Finish(take(t, &o, start, "b1"))
	take(t, &o, start, "")
	o.Retry(start, a1, 0)
	o.Finish(take(t, &o, start, "a2"))
	take(t, &o, o.Next().Add(-1), "")
	o.Finish(take(t, &o, o.Next(), "a1"))
	if o.Len() != 0 || o.Busy() || !o.Next().IsZero() {
		t.Errorf("not empty: %+v", o)
	}
}

func TestRetriesBackOffAndEnd(t *testing.T) {
	var o Outbox
	o.Add(in("a", "a1"))
	now, attempts, pause := start, 1, time.Duration(0)
	for ; o.Retry(now, take(t, &o, now, "a1"), 0); attempts++ {
		if o.Next().Sub(now) <= pause {
			t.Fatalf("a pause of %v follows one of %v", o.Next().Sub(now), pause)
		}
		now, pause = o.Next(), o.Next().Sub(now)
	}
	if took := now.Sub(start); attempts != 8 || took < 18*time.Minute || took > 23*time.Minute || o.Len() != 0 {
		t.Errorf("%d attempts in %v, %d left", attempts, took, o.Len())
	}
}

func TestRetryAfterIsBounded(t *testing.T) {
	for asked, want := range map[time.Duration]time.Duration{-time.Hour: time.Second, time.Minute: time.Minute, 1000 * time.Hour: 10 * time.Minute} {
		var o Outbox
		o.Add(in("a", "a1"))
		o.Retry(start, o.Take(start), asked)
		if got := o.Next().Sub(start); got < want || got > want*5/4 {
			t.Errorf("Retry-After %v: waits %v", asked, got)
		}
	}
}

func TestBounds(t *testing.T) {
	var o Outbox
	for i := range Capacity + 1 {
		if added := o.Add(in(strconv.Itoa(i), strconv.Itoa(i))); added != (i < Capacity) {
			t.Fatalf("event %d: added %v", i, added)
		}
	}
	for i := range MaxInFlight {
		take(t, &o, start, strconv.Itoa(i))
	}
	take(t, &o, start, "")
}
