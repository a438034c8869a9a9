package profile

import (
	"reflect"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

func ann(entry string, groups ...string) *rights.Person {
	return &rights.Person{Method: "directory", ID: "ann", Groups: groups, Entry: rights.Entry{Source: "s", ID: entry}}
}

var (
	early, now, late = time.Unix(1e8, 0), time.Unix(1e9, 0), time.Unix(2e9, 0)

	known = Record{}.Admit(now, ann("1", "a", "b"), nil)
)

func TestWhichRecordWins(t *testing.T) {
	rising := []Record{
		Record{}.Track(late, "directory:ann", nil), known, known.Touch(late, 0), known.Forget(late),
		known.Admit(late, ann("1", "c"), nil), known.Admit(late, ann("1", "d"), nil),
		known.Admit(early, ann("2"), nil), known.Dismiss(early), known.Dismiss(early).Readmit(early),
		known.Dismiss(early).Readmit(early).Dismiss(early),
	}
	for i, a := range rising {
		for j, b := range rising {
			if !reflect.DeepEqual(Merge(a, b), rising[max(i, j)]) {
				t.Errorf("%d and %d give %+v", i, j, Merge(a, b))
			}
		}
	}
}

func TestLoginWithoutNewsChangesNothing(t *testing.T) {
	later := now.Add(time.Hour)
	again := known.Admit(later, ann("1", "b", "a"), nil).Touch(later, 0)
	if Compare(known, again) != 0 {
		t.Errorf("%+v became %+v", known, again)
	}
}

func TestNodesAgreeOnASuccessor(t *testing.T) {
	elsewhere := ann("2")
	elsewhere.Entry.Source = "another server"
	a, b := known.Admit(now, ann("2"), nil), known.Miss(now).Admit(late, elsewhere, nil)
	if a.Tenure == 0 || a.Tenure != b.Tenure {
		t.Errorf("tenures %d and %d", a.Tenure, b.Tenure)
	}
}

func TestDismissalsAtTwoNodesAreOneDeparture(t *testing.T) {
	first := known.Dismiss(now)
	for want, r := range map[bool]Record{true: known.Dismiss(late), false: first.Readmit(now).Dismiss(late)} {
		if (rights.Standing{Tenure: r.Tenure, Skipped: r.Skipped}).IsLastDeparture(first.Tenure) != want {
			t.Errorf("%+v: want %v", r, want)
		}
	}
}

func TestAbsenceIsNotedOnceAndOutlastsAReturn(t *testing.T) {
	r := known.Miss(now).Miss(late).Admit(late, ann("1"), nil)
	if r.Missed != now.UnixMilli() || r.Miss(early).Missed <= r.Missed {
		t.Errorf("got %+v", r)
	}
}
