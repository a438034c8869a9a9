package standby

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// surveyAt returns a search at nodeB for a session of nodeA, which is dead. Its neighbours are nodeC and nodeD, and "far" is not one.
func surveyAt(t *testing.T) (*Search, View) {
	t.Helper()
	members := []Member{{Name: nodeA}, {Name: nodeB, Alive: true}, {Name: nodeC, Alive: true}, {Name: nodeD, Alive: true}, {Name: "far", Region: "far", Alive: true}}
	s, v := NewSearch(nodeB, tokenOf(nodeA, 1)), NewView(nodeB, tokenOf(nodeA, 1), members)
	expectStep(t, s, start, v, "", nodeC, nodeD)
	return s, v
}

// expectStep lets the searching node deny the session, and checks which other node is queried and which are probed.
func expectStep(t *testing.T, s *Search, now time.Time, v View, query identity.Name, probes ...identity.Name) {
	t.Helper()
	target, _ := s.Next(now, v)
	for ; target == s.self; target, _ = s.Next(now, v) {
		s.HandleReply(target, wire.SessionUnknown, "")
	}
	if got := s.Probes(); target != query || !slices.Equal(got, probes) {
		t.Fatalf("queries %q and probes %v, want %q and %v", target, got, query, probes)
	}
}

func TestNearLeadSparesTheFarNodes(t *testing.T) {
	s, v := surveyAt(t)
	s.HandleProbeReply(nodeD, wire.SessionRedirect, nodeD)
	expectStep(t, s, start, v, nodeD)
}

func TestSurveyWidensAndEnds(t *testing.T) {
	s, v := surveyAt(t)
	s.HandleProbeReply(nodeC, wire.SessionUnknown, "")
	expectStep(t, s, start, v, "")
	expectStep(t, s, start.Add(widenAfter), v, "", "far")
	s.HandleProbeReply("far", wire.SessionUnknown, "")
	if expectStep(t, s, start.Add(queryTimeout), v, "", nodeD); s.State() != Searching {
		t.Errorf("state %d while a live node has not answered", s.State())
	}
	s.HandleProbeReply(nodeD, wire.SessionUnknown, "")
	if expectStep(t, s, start.Add(queryTimeout), v, ""); s.State() != Unknown {
		t.Errorf("state %d after all have answered", s.State())
	}
}

// An old redirect may name the searching node itself, which would end the search.
func TestHintComesLast(t *testing.T) {
	s, v := surveyAt(t)
	s.HandleProbeReply(nodeC, wire.SessionRedirect, nodeB)
	s.HandleProbeReply(nodeD, wire.SessionUnknown, "")
	expectStep(t, s, start, v, "", "far")
	s.HandleProbeReply("far", wire.SessionUnknown, "")
	expectStep(t, s, start, v, nodeC)
}

// A probe has no secret, so the query that follows it decides.
func TestQueryAfterAProbeRefusesAForgedToken(t *testing.T) {
	s, v := surveyAt(t)
	s.HandleProbeReply("far", wire.SessionRedirect, "far") // unsolicited
	s.HandleProbeReply(nodeC, wire.SessionRedirect, nodeC)
	expectStep(t, s, start, v, nodeC)
	if s.HandleReply(nodeC, wire.SessionRefused, ""); s.State() != Refused {
		t.Errorf("state %d", s.State())
	}
}
