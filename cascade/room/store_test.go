package room

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// drawStores returns the room states of a few sequencers that merged with each other occasionally.
func drawStores(t *rapid.T, n int) []*store {
	all := make([]*store, n)
	for i := range all {
		all[i] = &store{schema: testSchema}
	}
	seq := map[int]uint64{}
	for range rapid.IntRange(0, 25).Draw(t, "writes") {
		i := rapid.IntRange(0, n-1).Draw(t, "state")
		if j := rapid.IntRange(0, n-1).Draw(t, "from"); rapid.IntRange(0, 2).Draw(t, "merge") == 0 {
			s := all[j].state()
			all[i].join(s.Context, s.Registers)
			continue
		}
		seq[i]++
		c := Commit{Dot: Dot{Term{Time(100 + 10*(i%2)), identity.Name(fmt.Sprint(i))}, seq[i]}, Seen: all[i].context}
		for range rapid.IntRange(1, 2).Draw(t, "fields") {
			c.Writes = append(c.Writes, Write{
				rapid.SampledFrom([]string{keyPassword, FieldOpenSubject.Key, FieldSubject.Key, "mod/00000001", FieldMeeting.Key}).Draw(t, "key"),
				rapid.SampledFrom([]string{"", "1", "2"}).Draw(t, "value"),
			})
		}
		if hasDuplicateKey(c.Writes) {
			c.Writes = c.Writes[:1]
		}
		all[i].commit(c)
	}
	return all
}

func joined(stores ...*store) State {
	h := &store{schema: testSchema}
	for _, o := range stores {
		s := o.state()
		h.join(s.Context, s.Registers)
	}
	s := h.state()
	if s.Context == nil {
		s.Context = Context{}
	}
	return s
}

func TestJoinIsCommutativeAssociativeIdempotent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := drawStores(t, 3)
		want := joined(h[0], h[1], h[2])
		bc := &store{schema: testSchema}
		s := joined(h[1], h[2])
		bc.join(s.Context, s.Registers)
		for name, got := range map[string]State{
			"commutes":  joined(h[2], h[0], h[1]),
			"reversed":  joined(h[2], h[1], h[0]),
			"again":     joined(h[0], h[1], h[0], h[2], h[1], h[0]),
			"associate": joined(h[0], bc),
		} {
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("%s: %s", name, d)
			}
		}
	})
}

// Applying a term's commits one by one gives the same state as joining the writer's whole state.
func TestCommitIsAJoin(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := drawStores(t, 2)
		all := joined(h...)
		follows, joins := &store{schema: testSchema}, &store{schema: testSchema}
		follows.join(all.Context, all.Registers)
		joins.join(all.Context, all.Registers)
		writer := &store{schema: testSchema}
		writer.join(all.Context, all.Registers)
		term := Term{1000, "z"}
		for i := range rapid.IntRange(1, 5).Draw(t, "commits") {
			c := Commit{Dot{term, uint64(i + 1)}, writer.context, nil, []Write{{
				rapid.SampledFrom([]string{keyPassword, FieldOpenSubject.Key, FieldSubject.Key}).Draw(t, "key"),
				rapid.SampledFrom([]string{"", "1"}).Draw(t, "value"),
			}}}
			writer.commit(c)
			if follows.lacksDependencies(c) {
				t.Fatal("the next commit lacks dependencies")
			}
			follows.commit(c)
		}
		s := writer.state()
		joins.join(s.Context, s.Registers)
		if d := cmp.Diff(joins.state(), follows.state()); d != "" {
			t.Error(d)
		}
		if joins.count != len(s.Registers) || follows.count != joins.count || follows.bytes != joins.bytes {
			t.Errorf("counts %d registers of %d, %d and %d bytes", joins.count, len(s.Registers), joins.bytes, follows.bytes)
		}
	})
}

// Each field is written on both sides of a partition.
func TestConcurrentWritesResolve(t *testing.T) {
	for _, c := range []struct{ key, before, older, newer, want string }{
		{keyPassword, "", "a", "b", "b"},
		{keyPassword, "a", "b", "", "b"},
		{keyPassword, "a", "", "b", "b"},
		{keyPassword, "a", "", "", ""},
		{keyMembersOnly, "", "1", "", "1"},
		{keyMembersOnly, "1", "", "1", "1"},
		{keyMembersOnly, "", "1", "0", "1"},
		{FieldOpenSubject.Key, "1", "", "1", ""},
		{FieldOpenSubject.Key, "", "1", "", ""},
		{FieldOpenSubject.Key, "", "1", "1", "1"},
		{FieldSubject.Key, "x", "a", "b", "b"},
		{FieldSubject.Key, "x", "a", "", ""},
		{FieldAffiliation.Key + "a@b", "", "outcast", "owner", "outcast"},
		{FieldAffiliation.Key + "a@b", "", "owner", "member", "owner"},
		{FieldAffiliation.Key + "a@b", "member", "owner", "", "owner"},
		{FieldAffiliation.Key + "a@b", "member", "", "member", "member"},
		{FieldModerator.Key + "00000001", "", "1", "", "1"},
		{FieldModerator.Key + "00000001", "1", "1", "", "1"},
		{FieldMeeting.Key, "", "old", "new", "old"},
		{"other", "", "a", "b", "b"},
	} {
		a, b := &store{schema: testSchema}, &store{schema: testSchema}
		before := Commit{Dot: Dot{Term{1, "x"}, 1}, Writes: []Write{{c.key, c.before}}}
		for i, h := range []*store{a, b} {
			if c.before != "" {
				h.commit(before)
			}
			h.commit(Commit{Dot{Term{Time(i + 2), "x"}, 1}, h.context, nil, []Write{{c.key, [...]string{c.older, c.newer}[i]}}})
		}
		for i, order := range [][2]*store{{a, b}, {b, a}} {
			h := &store{schema: testSchema}
			for _, o := range order {
				s := o.state()
				h.join(s.Context, s.Registers)
			}
			if got := h.value(c.key); got != c.want {
				t.Errorf("%s: %q, then %q and %q concurrently (order %d): got %q, want %q", c.key, c.before, c.older, c.newer, i, got, c.want)
			}
		}
	}
}

// A context stays bounded and still contains the commits of the terms that it dropped.
func TestContextIsBounded(t *testing.T) {
	c := Context{}
	for i := range uint64(1000) {
		c = c.union(Context{Term{Time(i + 1), "a"}: 3})
		if len(c) > maxTerms || !c.Has(Dot{Term{Time(i + 1), "a"}, 3}) || c.Has(Dot{Term{Time(i + 1), "a"}, 4}) {
			t.Fatalf("after %d terms: %d", i, len(c))
		}
	}
	if !c.Has(Dot{Term{1, "a"}, 3}) || !c.Covers(Context{Term{5, "b"}: 9}) || c.Covers(Context{Term{1000, "b"}: 1}) {
		t.Error("the context lacks an old commit or contains a new one")
	}
	if err := c.check(time.UnixMilli(1)); err != nil {
		t.Error(err)
	}
	whole := Context{Term{3, "a"}: Whole}
	if small := (Context{Term{1, "a"}: 1, Term{4, "a"}: 1}).union(whole); len(small) != 2 || !small.Covers(whole) {
		t.Errorf("joined %v", small)
	}
}

// The sequencer merges old terms into one, and the peers follow.
func TestSequencerCompactsOldTerms(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	start := b.now
	for range 50 {
		for _, on := range []identity.Name{alpha, bravo} {
			b.apply(on, b.rooms[on].SetReachable(b.now, nil))
			b.now = b.now.Add(sequencerTimeout)
			b.apply(on, b.rooms[on].Tick(b.now))
			b.apply(on, b.rooms[on].SetReachable(b.now, []identity.Name{alpha, bravo}))
			b.settle()
		}
	}
	if n := len(b.rooms[alpha].store.context); n != 100 {
		t.Errorf("%d terms", n)
	}
	for _, c := range []struct {
		after time.Duration
		terms int
	}{{time.Minute, 88}, {10 * time.Minute, compactThreshold}} {
		b.now = start.Add(termRetention + c.after)
		b.settle()
		b.settle()
		for name, r := range b.rooms {
			if n := len(r.store.context); n != c.terms || r.Value(FieldMeeting.Key) != "meeting" {
				t.Errorf("%s: %d terms %v later, meeting %q", name, n, c.after, r.Value(FieldMeeting.Key))
			}
		}
	}
}

// A stamp is later than every time received, even when the local clock is behind.
func TestStampsAfterWhatWasSeen(t *testing.T) {
	ahead := At(epoch.Add(time.Minute))
	for name, m := range map[string]Message{
		"occupant": Ops{1, 1, []Op{{Put: &Occupant{Endpoint: "00000001", Joined: ahead, Epoch: 1}}}},
		"snapshot": Snapshot{ShardVersion{1, 1}, 0, 1, []Occupant{{Endpoint: "00000001", Joined: ahead, Epoch: 1}}},
		"commit":   Commit{Dot{Term{ahead, bravo}, 1}, nil, nil, []Write{{"x", "y"}}},
		"state":    State{Context{Term{ahead, bravo}: 1}, 0, 1, nil, false},
		"digest":   Digest{Context: Context{Term{ahead, bravo}: 1}},
	} {
		r := NewReplica(Config{Schema: testSchema, Self: alpha, Room: "room", Incarnation: 1})
		r.SetReachable(epoch, []identity.Name{bravo}) // the sequencer in the messages
		if _, err := r.Receive(epoch, bravo, m); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if at := r.Stamp(epoch); at <= ahead {
			t.Errorf("%s: stamps %v", name, at)
		}
	}
}

// Two replicas of a node with the same state begin different terms in the same millisecond.
func TestIncarnationsBeginDistinctTerms(t *testing.T) {
	var terms []Term
	for _, incarnation := range []uint64{1, 2} {
		r := NewReplica(Config{Schema: testSchema, Self: alpha, Room: "room", Incarnation: incarnation})
		r.Adopt(epoch, []State{{Context{Term{At(epoch.Add(time.Second)), bravo}: 1}, 0, 1, nil, false}})
		terms = append(terms, r.term)
	}
	if terms[0] == terms[1] || terms[0].Node != alpha || terms[1].Node != alpha {
		t.Errorf("terms %v", terms)
	}
}
