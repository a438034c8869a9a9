package stored

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/registrytest"
	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
)

func account(name string) *rights.Person { return &rights.Person{Method: "account", ID: name} }

// staffed returns a room of ann's with the co-hosts bob and cy.
func staffed() (Room, *registrytest.People) {
	r, people := newRoom(""), &registrytest.People{}
	r.SetOwner(rights.Ref{Key: "account:ann"})
	var all []Binding
	for _, name := range []naming.Name{"ann", "bob", "cy"} {
		people.Remember(account(string(name)))
		all = append(all, Bind(start, people, r.Owner, name))
	}
	r.SetCoHosts(all[1:])
	r.Kept = "meeting"
	return r, people
}

func reuse(people *registrytest.People, name string) {
	people.Leave(start.Add(time.Minute), "account:"+name)
	people.Remember(account(name))
}

func TestReusedNameInheritsNothing(t *testing.T) {
	bound, people := staffed()
	reuse(people, "bob")
	for _, r := range []Room{bound, withoutVersions(bound)} {
		got := Merge(r.Settle(people), r)
		hasNewKeys := got.Host == r.Host && got.Stream > r.Stream && got.Viewer > r.Viewer
		if !slices.Equal(got.CoHosts, []string{"cy"}) || !hasNewKeys || got.Kept != "" || got.Edited != r.Edited+1 {
			t.Errorf("got %s", textOf(got))
		}
	}
	reuse(people, "ann")
	for _, r := range []Room{bound, withoutVersions(bound)} {
		got := r.Settle(people)
		if got.Owner != "" || got.Former.Key != r.Owner || got.Host == r.Host || !isSame(got, got.Settle(people)) {
			t.Errorf("got %s", textOf(got))
		}
	}
}

func TestDeparturesOnBothSidesOfAPartitionGiveAThirdKey(t *testing.T) {
	r, here := staffed()
	_, there := staffed()
	reuse(here, "bob")
	reuse(there, "cy")
	a, b := r.Settle(here), r.Settle(there)
	got := Merge(a, b)
	if len(got.CoHosts) > 0 || got.Stream <= max(a.Stream, b.Stream) {
		t.Errorf("got %s", textOf(got))
	}
}

func TestLeaversEditsBehindAPartitionBringNothingBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, people := staffed()
		reuse(people, "ann")
		c := mixedCluster{{Room: r}, {Room: r}, {r.Settle(people), rapid.IntRange(1, 9).Draw(t, "version")}}
		known := []string{r.Key(HostKey)}
		for range 4 {
			at := rapid.IntRange(0, 1).Draw(t, "at")
			if rapid.Bool().Draw(t, "edits") {
				turn(t, &c[at].Room, at)
			}
			c[at].Room = c[at].Revoke(anyTime(t), HostKey).Succeed(c[at].Room, causal.Writer(at))
			c[0].Room = withoutVersions(c[0].Room)
			c[at].Version += 2
			known = append(known, c[at].Key(HostKey))
		}
		c.send(2, rapid.IntRange(0, 1).Draw(t, "first"))
		c.settle(t)
		got := c[2].Settle(people)
		if got.Owner != "" || slices.ContainsFunc(known, c[0].IsHostKey) {
			t.Fatalf("got %s", textOf(got))
		}
	})
}

func TestBindingsSurviveAnEarlierReleaseUnlessItChangesTheName(t *testing.T) {
	r, _ := staffed()
	later := start.Add(time.Hour)
	retitled := edited(r, 0, later, func(s *Settings) { s.Title = "T" })
	for _, want := range []Room{r.Use(later), retitled} {
		for _, got := range []Room{Merge(r, withoutVersions(want)), Merge(withoutVersions(want), r)} {
			if !isSame(got.Settings, want.Settings) || got.Edited != want.Edited {
				t.Errorf("got %s, want %s", textOf(got), textOf(want))
			}
		}
	}
	passed := edited(r, 0, later, func(s *Settings) { s.Owner, s.CoHosts = "account:eve", []string{"cy", "dee"} })
	got := Merge(r, withoutVersions(passed))
	if got.OwnerTenure != nil || !slices.Equal(got.Bound, []Binding{r.Bound[1], {}}) {
		t.Errorf("got %s", textOf(got))
	}
}

func TestAmbiguousNameDoesNotPassToTheNamesakeWhoStays(t *testing.T) {
	r, people := staffed()
	r.Settings = Settings{CoHosts: []string{"bob"}}
	people.MoreRealms = []string{"directory:"}
	people.Remember(&rights.Person{Method: "directory", ID: "bob"})
	for range 2 {
		got := r.Settle(people)
		if len(got.Guesses) > 0 || !isSame(got, r) {
			t.Errorf("got %+v", got)
		}
		people.Leave(start.Add(time.Minute), "account:bob")
	}
}
