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

func TestKeysAreReplacedOnceWhenTheDirectoryLosesACoHost(t *testing.T) {
	r, people := staffed()
	people.Set("account:bob", rights.Standing{Status: rights.Suspended})
	if !isSame(r.Settle(people), r) {
		t.Error("a dormant co-host has changed the room")
	}
	for _, missed := range []int64{5, 9} {
		people.Set("account:bob", rights.Standing{Missed: missed})
		got := r.Settle(people)
		if len(got.CoHosts) != 2 || got.Host != r.Host || got.Stream <= r.Stream || got.Viewer <= r.Viewer {
			t.Errorf("got %s", textOf(got))
		}
		for _, again := range []Room{got, Merge(r, got), Merge(got, r), Merge(got, withoutVersions(got))} {
			if again.Settle(people).Generations != got.Generations {
				t.Errorf("replaced again in %s", textOf(again))
			}
		}
		r = got
	}
	people.Set("account:bob", rights.Standing{Status: rights.Active, Missed: 12, Person: account("bob")})
	r.SetCoHosts([]Binding{Bind(start, people, r.Owner, "bob")})
	if !isSame(r.Settle(people), r) {
		t.Error("an absence from before the naming has changed the room")
	}
}

func TestOldCoHostPassesToNoNamesake(t *testing.T) {
	for owner, want := range map[string]string{"token:a:1": "token:a:", "account:ann": "", "": ""} {
		old, people := newRoom(owner), &registrytest.People{MoreRealms: []string{"token:a:", "token:b:"}}
		old.CoHosts = []string{"bob"}
		check := func(when string, r Room) {
			for _, merged := range []Room{Merge(old, r), Merge(r, withoutVersions(r)), Merge(withoutVersions(r), r)} {
				got := ""
				for _, guess := range merged.Settle(people).Guesses {
					got += guess.Key + guess.Realm
				}
				if got != want {
					t.Errorf("room of %q, %s: bob is %q", owner, when, got)
				}
			}
		}
		r := old.Settle(people)
		people.Remember(&rights.Person{Method: "token", Issuer: "b", ID: "bob"})
		passed := r
		for _, successor := range []string{"token:b:2", "token:b:3"} {
			passed = edited(passed, 1, start, func(s *Settings) { s.SetOwner(rights.Ref{Key: successor}) })
			check("passed on", passed)
		}
		people.Remember(account("bob"))
		check("with a new account", r)
	}
}

func TestOldCoHostWithoutAnAccountIsOfTheOnlyIssuer(t *testing.T) {
	r, people := newRoom("account:ann"), &registrytest.People{MoreRealms: []string{"token:app:"}}
	r.CoHosts = []string{"c7"}
	user := &rights.Person{Method: "token", Issuer: "app", ID: "C7"}
	guesses := r.Settle(people).Guesses
	if len(guesses) != 1 || !guesses[0].Awaits(user, rights.Standing{}) {
		t.Errorf("got %+v", guesses)
	}
}
