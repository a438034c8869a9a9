package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"
)

// site is a ledger with the last version of its file.
type site struct {
	Ledger
	keys []Key
}

func newSite() *site { return (&site{Ledger: Ledger{}}).read(1000, "ann 1", "bob 1") }

func (s *site) read(at int64, texts ...string) *site {
	e := Edit{Before: s.keys, First: s.keys == nil}
	for _, text := range texts {
		e.Lines = append(e.Lines, Line{Name: strings.Trim(strings.Fields(text)[0], "#"), Text: text})
	}
	s.keys = s.Apply(e, time.UnixMilli(at)).Keys
	return s
}

func (s *site) expect(t *testing.T, line string, tenure int64) {
	t.Helper()
	d := s.Departures()["ann"]
	if s.Accounts()["ann"] != line || d.Tenure != tenure || (d.Reused > 0) != (line != "" && tenure > 0) {
		t.Errorf("ann is %q with %+v, want %q with tenure %d", s.Accounts()["ann"], d, line, tenure)
	}
}

func TestWhatIsADeparture(t *testing.T) {
	newSite().read(2000, "ann 2", "bob 1").expect(t, "ann 2", 0)
	newSite().read(2000, "bob 1", "ann 2").expect(t, "ann 2", 0)
	newSite().read(2000, "ann 2", "bob 1", Marker("cy 1")).expect(t, "ann 2", 0)
	newSite().read(2000).expect(t, "ann 1", 0)
	newSite().read(2000, "bob 1").expect(t, "", 1001)
	newSite().read(2000, "bob 1").read(3000, "ann 1", "bob 1").expect(t, "ann 1", 1001)
	for _, removed := range []string{"ann 1", "ann unseen"} {
		s := newSite().read(2000, Marker(removed), NameMarker(removed), "bob 1", "ann 2")
		s.expect(t, "ann 2", 1001)
		s.read(3000, Marker(removed), NameMarker(removed), "bob 1", "ann 3").expect(t, "ann 3", 1001)
	}
}

func TestTenureRisesWhenTheClockFalls(t *testing.T) {
	newSite().read(900, "bob 1").read(800, "ann 2", "bob 1").read(700, "bob 1").expect(t, "", 1002)
}

func TestOneRemovalCountsOnce(t *testing.T) {
	for _, file := range [][]string{{"bob 1"}, {"bob 1", "ann 2"}, {Marker("ann 1"), "bob 1", "ann 2"}} {
		for _, hasHeard := range []bool{false, true} {
			early, late := newSite().read(2000, "bob 1").read(3000, "bob 1", "ann 2"), newSite()
			if hasHeard {
				late.Merge(early.Ledger)
			}
			sent := maps.Clone(late.read(4000, file...).Ledger)
			late.Merge(early.Ledger)
			early.Merge(sent)
			early.expect(t, "ann 2", 1001)
			late.expect(t, "ann 2", 1001)
		}
	}
}

func TestTenureOfAnEarlierReleaseSurvivesPruning(t *testing.T) {
	s := newSite().read(2000, "bob 1")
	key := s.Departures()["ann"].tombstone
	s.Ledger[key] = Record{Name: "ann", Origin: key[1:], Tombstone: true, Changed: 2000}
	s.expect(t, "", 1001)
	for i := range int64(10) {
		s.read(3000+i, "bob 1", fmt.Sprint("ann ", 2+i)).Prune(3)
	}
	s.expect(t, "ann 11", 1001)
}

// readEarlier reads a file as 8234c7bc does, which neither dates nor renews tombstones.
func (s *site) readEarlier(at int64, texts ...string) *site {
	before := maps.Clone(s.Ledger)
	for key, r := range s.read(at, texts...).Ledger {
		if r.Tombstone {
			r.Created = 0
			s.Ledger[key] = cmp.Or(before[key], r)
		}
	}
	return s
}

func TestLinePastedBackUnderAnEarlierRelease(t *testing.T) {
	removed := func(line string) *site { return newSite().read(1500, line, "bob 1").readEarlier(2000, "bob 1") }
	for _, line := range []string{"ann 1", "ann 2"} {
		s := removed(line).readEarlier(3000, line, "bob 1")
		s.expect(t, line, 0)
		s.readEarlier(4000, "bob 1").readEarlier(5000, line, "bob 1").expect(t, line, 0)
		s.read(6000, "ann 3", "bob 1").expect(t, "ann 3", 0)
		s.read(7000, "bob 1").expect(t, "", 5001)
		removed(line).read(3000, line, "bob 1").expect(t, line, 1001)
	}
	successor := removed("ann 1").readEarlier(3000, "ann 2", "bob 1")
	successor.readEarlier(4000, "bob 1").readEarlier(5000, "ann 2", "bob 1").read(6000, "ann 3", "bob 1")
	successor.expect(t, "ann 3", 1001)
	reused := successor.Departures()["ann"].Reused
	if reused < 2000 || reused > 3000 {
		t.Errorf("the successor has had the name since %d", reused)
	}
}

func TestMarkerOfAnotherAccountRemovesNobody(t *testing.T) {
	newSite().read(2000, Marker("cy 1"), "ann 2", "bob 1").expect(t, "ann 2", 0)
	newSite().read(2000, Marker("cy 1"), NameMarker("cy 1"), "ann 2", "bob 1").expect(t, "ann 2", 0)
}

func TestNameMarkerCountsOnce(t *testing.T) {
	marker, name := Marker("ann unseen"), NameMarker("ann unseen")
	s := newSite().read(2000, "cy 1", "bob 1", marker, name, "ann 2")
	s.expect(t, "ann 2", 1001)
	s.read(3000, "bob 1", "ann 2").read(4000, "bob 1", marker, name, "ann 3").expect(t, "ann 3", 1001)
	s = (&site{Ledger: Ledger{}}).read(1000, marker, name, "ann 1")
	s.read(2000, "ann 1").read(3000, marker, name, "ann 2").expect(t, "ann 2", 0)
	newSite().read(2000, name, "ann 2", "bob 1").expect(t, "ann 2", 0) // what 8234c7bc leaves when it rewrites the file
}
