package registry

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/registrytest"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

const leaver = "account:ann"

func withPeople(t *testing.T, test func(*testing.T, *Registry, *registrytest.People)) {
	synctest.Test(t, func(t *testing.T) {
		g, people := open(t, true), &registrytest.People{}
		g.SetPeople(people)
		test(t, g, people)
	})
}

func TestDepartureIsReadAtOnceAndWrittenBackAtTheNodesTurn(t *testing.T) {
	withPeople(t, func(t *testing.T, g *Registry, people *registrytest.People) {
		var audited, bequeathed atomic.Int64
		g.cfg.Rank = func() int { return 199 }
		g.cfg.Audit = func(entries ...audit.Entry) { audited.Add(int64(len(entries))) }
		g.SetBequest(func(_ table.Priority, rooms ...stored.Room) error {
			bequeathed.Add(int64(len(rooms)))
			return nil
		})
		r := create(t, g, time.Now(), stored.Settings{Name: "a", Owner: leaver})
		go g.Run(t.Context(), func() {})
		time.Sleep(time.Minute)
		people.Leave(time.Now(), leaver)
		g.Review([]string{leaver})
		synctest.Wait()
		read, _ := g.Named(time.Now(), "a")
		if read.Owner != "" || audited.Load() != 0 || !people.WasAsked(leaver) {
			t.Errorf("read %+v; %d entries", read, audited.Load())
		}
		for _, pause := range []time.Duration{1500 * time.Millisecond, time.Minute} {
			time.Sleep(pause)
			written, _ := g.rooms.Get(r.ID)
			if written.Generations != read.Generations || audited.Load() != 1 || bequeathed.Load() != 1 {
				t.Errorf("wrote %+v; %d entries, %d bequests", written, audited.Load(), bequeathed.Load())
			}
		}
	})
}

func TestCoHostWithoutABindingIsPinnedAfterTheDirectoryWasAsked(t *testing.T) {
	withPeople(t, func(t *testing.T, g *Registry, people *registrytest.People) {
		people.MoreRealms = []string{"directory:"}
		people.Directory = map[string]*rights.Person{"bob": {Method: "directory", ID: "bob"}}
		people.Remember(&rights.Person{Method: "account", ID: "bob"})
		r := create(t, g, time.Now(), stored.Settings{Name: "a", Owner: "directory:ann", CoHosts: []string{"bob"}})
		go g.Run(t.Context(), func() {})
		time.Sleep(time.Second)
		written, _ := g.rooms.Get(r.ID)
		if written.Bindings()[0].Key != "directory:bob" || written.Edited != r.Edited {
			t.Errorf("wrote %+v", written)
		}
	})
}

func TestPassLeavesTheRoomsOfANewcomer(t *testing.T) {
	withPeople(t, func(t *testing.T, g *Registry, people *registrytest.People) {
		old := create(t, g, time.Now().Add(-time.Hour), stored.Settings{Name: "old", Owner: leaver})
		people.Leave(time.Now(), leaver)
		people.Remember(&rights.Person{Method: "account", ID: "ann"})
		create(t, g, time.Now().Add(time.Hour), stored.Settings{Name: "new", Owner: leaver})
		for _, step := range []struct {
			to      string
			passed  int
			orphans string
		}{{"", 1, "old left"}, {"account:bob", 1, ""}, {"account:cy", 0, ""}} {
			passed, err := g.Pass(time.Now(), Succession{From: leaver, To: rights.Ref{Key: step.to}})
			orphans := ""
			for r, cause := range g.Orphans(people) {
				orphans += r.Name + " " + string(cause)
			}
			if err != nil || len(passed) != step.passed || orphans != step.orphans {
				t.Errorf("to %q: %d passed, orphans %q, %v", step.to, len(passed), orphans, err)
			}
		}
		got, _ := g.Get(old.ID)
		if got.Owner != "account:bob" || len(g.ListOwnedBy(leaver, "", 9)) != 1 {
			t.Errorf("got %+v", got)
		}
	})
}
