package revocation

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"
)

func of(s Session) List { return List{Ended: []Session{s}} }

func TestOnlyTheSessionEnds(t *testing.T) {
	for _, c := range []struct {
		ended, asked Session
		want         bool
	}{
		{Session{100, "a"}, Session{100, "a"}, true},
		{Session{100, "a"}, Session{100, "b"}, false},
		{Session{100, "a"}, Session{99, "b"}, false},
		{Session{100, "a"}, Session{100, ""}, true}, // an earlier release has renewed the token
		{Session{100, ""}, Session{100, "a"}, true},
		{Session{100, ""}, Session{101, ""}, false},
	} {
		if got := Merge(List{}, of(c.ended)).Has(c.asked); got != c.want {
			t.Errorf("after the end of %v, %v has ended: %v", c.ended, c.asked, got)
		}
	}
}

// Logouts come in bursts, at intervals, or days apart, and two nodes merge them in different orders.
func TestListsStaySmallAndReviveNothing(t *testing.T) {
	for _, span := range []int64{1, 100, 86400, 365 * 86400} {
		random := rand.New(rand.NewPCG(1, uint64(span)))
		var all []Session
		var whole List
		var halves [2]List
		for i := range 500 {
			all = append(all, Session{1_800_000_000 + random.Int64N(span), strconv.Itoa(i)})
			whole = Merge(whole, of(all[i]))
		}
		for _, i := range random.Perm(len(all)) {
			halves[i%2] = Merge(of(all[i]), halves[i%2])
		}
		a, _ := json.Marshal(whole)
		b, _ := json.Marshal(Merge(halves[0], halves[1]))
		if !slices.Equal(a, b) || len(whole.Ended) > MaxEnded {
			t.Errorf("over %d s:\n%s\n%s", span, a, b)
		}
		if i := slices.IndexFunc(all, func(s Session) bool { return !whole.Has(s) }); i >= 0 {
			t.Errorf("over %d s, %v is valid again", span, all[i])
		}
		if whole.Has(Session{1_800_000_000 + span, "later"}) {
			t.Errorf("over %d s, a later login has ended", span)
		}
	}
}

func TestDailyLogoutsLeaveAWeek(t *testing.T) {
	var l List
	for day := range int64(100) {
		l = l.End(Session{day * 86400, "a"}, time.Unix(day*86400, 0))
	}
	if len(l.Ended) != 8 || l.Has(Session{98*86400 + 1, "other"}) {
		t.Errorf("got %+v", l)
	}
}

func TestLogoutsOfWrongClocksEndOnlyTheirSessions(t *testing.T) {
	const now, year = 1_800_000_000, 365 * 86400
	ended := []Session{{now, "a"}, {now - year, "b"}, {now + year, "c"}, {now + 2*year, "d"}}
	var l List
	for i, s := range ended {
		l = l.End(s, time.Unix(now, 0))
		if l.Has(Session{now - 60, "present"}) || slices.ContainsFunc(ended[:i+1], func(s Session) bool { return !l.Has(s) }) {
			t.Errorf("after %v: %+v", s, l)
		}
	}
}
