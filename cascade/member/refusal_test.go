package member

import (
	"errors"
	"slices"
	"testing"
	"time"
)

func speaks(oldest, newest uint16, join ...string) func(*Config) {
	return func(c *Config) {
		c.Self.Oldest = oldest
		c.Self.Newest = newest
		c.Join = join
	}
}

func TestNodesWithoutACommonVersionRefuseEachOther(t *testing.T) {
	simulate(t, 1, func(w *world) {
		old, middle, now := w.prepare("10.0.1.1"), w.prepare("10.0.2.1"), w.prepare("10.0.3.1")
		old.start(speaks(1, 1))
		middle.start(speaks(1, 2, old.address()))
		now.start(speaks(2, 3, old.address()))
		time.Sleep(90 * time.Second)
		for n, want := range map[*node][]*node{old: {old, middle}, middle: {old, middle, now}, now: {middle, now}} {
			if got := n.sees(Alive); !slices.Equal(got, names(want...)) {
				t.Errorf("%s sees %v", n.address(), got)
			}
		}
		if got := now.list.Refused(); len(got) != 1 || got[0].Name != old.name() || got[0].Newer {
			t.Errorf("the newer node refuses %v", got)
		}
		if got := now.lines.with("upgrade or stop them", string(old.name())); len(got) != 2 {
			t.Errorf("want a line a minute: %q", got)
		}
		if got := old.lines.with("this node is too old", string(now.name())); len(got) != 2 {
			t.Errorf("want a line a minute: %q", got)
		}

		old.stop()
		old.start(speaks(2, 3))
		w.within(5*time.Second, "the upgraded node is a member", converged(old, middle, now))
		old.stop()
		old.start(speaks(1, 1))
		w.within(5*time.Second, "a rollback ends that", func() bool { return len(now.sees(Alive)) == 2 })
		old.crash()
		w.within(time.Minute, "a stopped node is not reported", func() bool { return len(now.list.Refused()) == 0 })
	})
}

func TestSeedClientRefusesOtherVersions(t *testing.T) {
	simulate(t, 1, func(w *world) {
		older, same, newer := w.prepare("10.0.1.1"), w.prepare("10.0.2.1"), w.prepare("10.0.3.1")
		older.start(speaks(1, 1))
		same.start(speaks(1, 2))
		newer.start(speaks(3, 4))
		s := w.seedClient(older.address(), newer.address(), same.address())
		s.Oldest = 2
		s.Newest = 2
		if a, err := s.Query(w.t.Context()); err != nil || a.From != same.name() {
			t.Errorf("%+v, %v", a, err)
		}
		for _, n := range []*node{older, newer} {
			s.Join = []string{n.address()}
			_, err := s.QueryWithRetry(w.t.Context())
			if r, _ := errors.AsType[Refusal](err); r.Name != n.name() || r.Newer != (n == newer) {
				t.Errorf("%s: %v", n.address(), err)
			}
		}
	})
}

func TestResponseWithoutVersions(t *testing.T) {
	s := SeedClient{Oldest: 18, Newest: 18}
	if err := s.checkVersion(Response{RPC: true}); err != nil {
		t.Error(err)
	}
	if s.checkVersion(Response{}) == nil {
		t.Error("a node without RPC is accepted")
	}
}
