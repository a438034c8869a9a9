package standby

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// world models a cluster for a search: its dead nodes, the holder, redirects and standby records.
type world struct {
	token     session.Token
	nodes     []identity.Name
	dead      map[identity.Name]bool
	slow      map[identity.Name]bool // does not answer
	holder    identity.Name
	redirects map[identity.Name]identity.Name
	record    map[identity.Name]identity.Name // standby to holder
}

func newWorld(nodes ...identity.Name) *world {
	return &world{
		token: tokenOf(nodeA, 1), nodes: nodes, dead: make(map[identity.Name]bool), slow: make(map[identity.Name]bool),
		redirects: make(map[identity.Name]identity.Name), record: make(map[identity.Name]identity.Name),
	}
}

func (w *world) members() (all []Member) {
	for _, n := range w.nodes {
		all = append(all, Member{Name: n, Alive: !w.dead[n], Since: time.Hour})
	}
	return all
}

// next returns a search's next query. The nodes that are not slow answer its probes at once.
func (w *world) next(s *Search, now time.Time) (ask identity.Name, until time.Time) {
	for {
		ask, until = s.Next(now, NewView(s.self, w.token, w.members()))
		probed := s.Probes()
		for _, n := range probed {
			switch {
			case w.slow[n]:
			case n == w.holder || w.record[n] != "":
				s.HandleProbeReply(n, wire.SessionRedirect, n)
			case w.redirects[n] != "":
				s.HandleProbeReply(n, wire.SessionRedirect, w.redirects[n])
			default:
				s.HandleProbeReply(n, wire.SessionUnknown, "")
			}
		}
		if ask != "" || len(probed) == 0 {
			return ask, until
		}
	}
}

// storeRecord places a record at the holder's standby.
func (w *world) storeRecord(holder identity.Name) identity.Name {
	at := NewPlacement(holder, w.members(), directory.Rank).Standby(w.token.Address, "", anywhere)
	w.record[at] = holder
	return at
}

// answer returns the reply that a node's driver would send.
func (w *world) answer(n identity.Name, without []identity.Name) (wire.SessionCode, identity.Name) {
	if n == w.holder {
		return wire.SessionSent, ""
	}
	if to := w.redirects[n]; to != "" && !slices.Contains(without, to) {
		return wire.SessionRedirect, to
	}
	if holder := w.record[n]; holder != "" {
		if !w.dead[holder] && !slices.Contains(without, holder) {
			return wire.SessionRedirect, holder
		}
		return wire.SessionRecord, ""
	}
	return wire.SessionUnknown, ""
}

// run searches from a node, and returns the result, the duration and the other nodes that were queried.
func (w *world) run(t interface{ Fatalf(string, ...any) }, from identity.Name) (State, time.Duration, []identity.Name) {
	s := NewSearch(from, w.token)
	now := start
	var asked []identity.Name
	for range 100 {
		ask, until := w.next(s, now)
		switch {
		case s.State() != Searching:
			return s.State(), now.Sub(start), asked
		case ask == "" && len(w.slow) > 0 && now.Sub(start) >= maxQueries*queryTimeout:
			return Searching, maxQueries * queryTimeout, asked // the driver's timeout ends the wait for a slow node
		case ask == "":
			now = until
			continue
		}
		if ask != from {
			asked = append(asked, ask)
			now = now.Add(10 * time.Millisecond)
		}
		if w.dead[ask] {
			t.Fatalf("queried %s, which is dead", ask)
		}
		if w.slow[ask] {
			continue
		}
		code, at := w.answer(ask, s.Excluded())
		s.HandleReply(ask, code, at)
	}
	t.Fatalf("the search does not end: %v", asked)
	return 0, 0, nil
}

func TestSearch(t *testing.T) {
	for name, c := range map[string]struct {
		arrange func(w *world)
		want    State
		within  time.Duration
	}{
		"with its first holder": {func(w *world) { w.holder = nodeA }, Local, 10 * time.Millisecond},
		"moved":                 {func(w *world) { w.holder, w.redirects[nodeA] = nodeB, nodeB }, Local, 20 * time.Millisecond},
		"moved twice": {func(w *world) {
			w.holder, w.redirects[nodeA], w.redirects[nodeB] = nodeD, nodeB, nodeD
		}, Local, 30 * time.Millisecond},
		"holder dead":            {func(w *world) { w.storeRecord(nodeA); w.dead[nodeA] = true }, Found, 20 * time.Millisecond},
		"holder does not answer": {func(w *world) { w.storeRecord(nodeA); w.slow[nodeA] = true }, Found, queryTimeout + 30*time.Millisecond},
		"holder restarted":       {func(w *world) { w.storeRecord(nodeA) }, Found, 40 * time.Millisecond},
		"moved, then its holder died": {func(w *world) {
			w.storeRecord(nodeB)
			w.redirects[nodeA], w.dead[nodeB] = nodeB, true
		}, Found, 30 * time.Millisecond},
		"moved, and its issuer is gone": {func(w *world) {
			w.storeRecord(nodeB)
			w.holder, w.dead[nodeA] = nodeB, true
		}, Local, 30 * time.Millisecond},
		"no record":     {func(w *world) { w.dead[nodeA] = true }, Unknown, 30 * time.Millisecond},
		"nobody has it": {func(*world) {}, Unknown, 40 * time.Millisecond},
		"redirect loop": {func(w *world) { w.redirects[nodeA], w.redirects[nodeB] = nodeB, nodeA }, Unknown, 90 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			for _, from := range []identity.Name{nodeC, nodeD, nodeB} {
				w := newWorld(nodeA, nodeB, nodeC, nodeD)
				c.arrange(w)
				if w.dead[from] || w.holder == from || w.redirects[from] != "" {
					continue
				}
				got, took, asked := w.run(t, from)
				if got != c.want || took > c.within {
					t.Errorf("from %s: %d after %v, want %d within %v; asked %v", from, got, took, c.want, c.within, asked)
				}
			}
		})
	}
}

// A standby hands out its record only once.
func TestSearchAwaitsARecordFromANodeThatSeemsDead(t *testing.T) {
	w := newWorld(nodeA, nodeB)
	s := NewSearch(nodeA, w.token)
	for ask, _ := w.next(s, start); ask != nodeB; ask, _ = w.next(s, start) {
		s.HandleReply(ask, wire.SessionUnknown, "")
	}
	w.dead[nodeB] = true
	soon := start.Add(100 * time.Millisecond)
	for ask, _ := w.next(s, soon); ask != ""; ask, _ = w.next(s, soon) {
		s.HandleReply(ask, wire.SessionUnknown, "")
	}
	if s.HandleReply(nodeB, wire.SessionRecord, ""); s.State() != Found {
		t.Errorf("state %d, want the record", s.State())
	}
}

func TestSearchFindsARecordThatArrivesMeanwhile(t *testing.T) {
	w := newWorld(nodeA, nodeB, nodeC, nodeD)
	for _, self := range w.nodes[1:] {
		s := NewSearch(self, w.token)
		w.next(s, start)
		s.HandleReply(self, wire.SessionUnknown, "")
		w.next(s, start) // the holder, which does not answer
		if ask, _ := w.next(s, start.Add(queryTimeout)); ask != self {
			t.Errorf("%s queries %q, want its own store again", self, ask)
		}
	}
}

func TestLocatorGivesUpOnlyDeadNodes(t *testing.T) {
	for dead, want := range map[identity.Name][]identity.Name{"": nil, nodeA: {nodeA}} {
		w := newWorld(nodeA, nodeB, nodeC)
		w.dead[dead] = true
		s := NewLocator(nodeB, w.token)
		for ask, _ := w.next(s, start); ask != ""; ask, _ = w.next(s, start) {
			if ask == nodeA {
				s.HandleReply(ask, wire.SessionRedirect, nodeC) // where the session has not arrived yet
			} else {
				s.HandleReply(ask, wire.SessionUnknown, "")
			}
		}
		if s.State() != Unknown || !slices.Equal(s.Excluded(), want) {
			t.Errorf("dead %q: state %d, without %v, want %v", dead, s.State(), s.Excluded(), want)
		}
	}
}

func TestSearchEnds(t *testing.T) {
	view := View{Alive: []identity.Name{nodeA, nodeB}, Near: []identity.Name{nodeA}}
	s := NewSearch(nodeB, tokenOf(nodeA, 1))
	s.Next(start, view)
	s.HandleReply(nodeB, wire.SessionUnknown, "")
	s.Next(start, view)
	s.HandleReply(nodeB, wire.SessionRefused, "") // not awaited
	if s.State() != Searching {
		t.Error("an unsolicited reply was accepted")
	}
	s.HandleReply(nodeA, wire.SessionRefused, "")
	if s.State() != Refused {
		t.Errorf("a forged token ends in %d", s.State())
	}

	s = NewSearch(nodeB, tokenOf(nodeA, 1))
	s.Next(start, view)
	s.HandleReply(nodeB, wire.SessionUnknown, "")
	s.Next(start, view)
	s.HandleReply(nodeA, wire.SessionRedirect, nodeB) // the session arrived while the query was in flight
	if s.State() != Local {
		t.Errorf("state %d for a session that has just arrived", s.State())
	}
}

// With arbitrary redirects and failures, a search ends after a bounded number of queries and timeouts.
func TestSearchAlwaysEnds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var nodes []identity.Name
		for i := range rapid.IntRange(1, 9).Draw(t, "nodes") {
			nodes = append(nodes, identity.Name(fmt.Sprintf("aaaaaaaaa%c", 'a'+i)))
		}
		w := newWorld(nodes...)
		w.token = tokenOf(nodes[0], 1)
		some := func(what string) identity.Name { return rapid.SampledFrom(nodes).Draw(t, what) }
		for range rapid.IntRange(0, 5).Draw(t, "pointers") {
			w.redirects[some("from")] = some("to")
		}
		for range rapid.IntRange(0, 3).Draw(t, "records") {
			w.record[some("standby")] = some("holder")
		}
		for range rapid.IntRange(0, 3).Draw(t, "deaths") {
			w.dead[some("dead")] = true
			w.slow[some("slow")] = true
		}
		from := some("searcher")
		delete(w.dead, from)
		delete(w.slow, from)
		_, took, asked := w.run(t, from)
		if len(asked) > maxQueries+queriesPerLead*len(w.record) || took > maxQueries*queryTimeout+time.Second {
			t.Fatalf("asked %v for %v", asked, took)
		}
	})
}

// Whoever may have the session keeps the search from saying that nobody has.
func TestSlowNodesMakeASearchInconclusive(t *testing.T) {
	token, all := tokenOf(nodeA, 1), []identity.Name{nodeB, nodeC}
	begin := func(v View) *Search { // at nodeB, after the holder's death
		s := NewSearch(nodeB, token)
		for ask, _ := s.Next(start, v); ask == nodeB; ask, _ = s.Next(start, v) {
			s.HandleReply(nodeB, wire.SessionUnknown, "")
		}
		return s
	}
	finish := func(s *Search, now time.Time, v View) State {
		for ask, _ := s.Next(now, v); ask != ""; ask, _ = s.Next(now, v) {
			s.HandleReply(ask, wire.SessionUnknown, "")
		}
		return s.State()
	}
	healthy := View{Alive: all, Near: all[1:]}
	alone := View{Alive: all[:1], Doubtful: []identity.Name{nodeA, nodeC}}

	s := begin(alone)
	if got := finish(s, start, alone); got != Searching {
		t.Errorf("with a standby that has just missed its heartbeats: %v", got)
	}
	if alone.Doubtful = alone.Doubtful[:1]; finish(s, start, alone) != Unknown {
		t.Errorf("with only the holder in doubt: %v", s.State())
	}
	s = begin(healthy)
	if got := finish(s, start.Add(5*time.Second), healthy); got != Busy {
		t.Errorf("after a live node has missed its deadline: %v", got)
	}
	s = begin(healthy)
	if s.HandleReply(nodeC, wire.SessionBusy, ""); s.State() != Busy {
		t.Errorf("with a busy holder: %v", s.State())
	}
}
