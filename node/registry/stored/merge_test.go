package stored

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
	"github.com/atoll-mesh/atoll/signaling/module"
)

func edited(r Room, w causal.Writer, now time.Time, change func(*Settings)) Room {
	s := r.Settings
	s.CoHosts = slices.Clone(s.CoHosts)
	change(&s)
	return r.Edit(now, s).Succeed(r, w)
}

func isSame(a, b any) bool { return textOf(a) == textOf(b) }

func textOf(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}

// dial is a setting whose levels rise with its strictness.
type dial struct {
	levels int
	get    func(Settings) int
	set    func(*Settings, int)
}

func dialOf[T comparable](field func(*Settings) *T, values ...T) dial {
	get := func(s Settings) int { return slices.Index(values, *field(&s)) }
	return dial{len(values), get, func(s *Settings, level int) { *field(s) = values[level] }}
}

func controlDial(bit module.Controls) dial {
	get := func(s Settings) int { return int(s.Controls & bit / bit) }
	return dial{2, get, func(s *Settings, level int) { s.Controls = s.Controls&^bit | bit*module.Controls(level) }}
}

func coHostDial(handle string) dial {
	get := func(s Settings) int { return -min(slices.Index(s.CoHosts, handle), 0) }
	return dial{2, get, func(s *Settings, level int) {
		all := slices.DeleteFunc(s.Bindings(), func(b Binding) bool { return b.Handle == handle })
		if level == 0 {
			all = append(all, Binding{Handle: handle, Ref: rights.Ref{Key: "account:" + handle}})
		}
		s.SetCoHosts(all)
	}}
}

var dials = []dial{
	dialOf(func(s *Settings) *Access { return &s.Access }, Open, Lobby, Login),
	coHostDial("cy@example.org"), coHostDial("dee"),
	controlDial(module.ModerateAudio), controlDial(module.RestrictChat),
	dialOf(func(s *Settings) *bool { return &s.RecordingsNeedLogin }, false, true),
	dialOf(func(s *Settings) *int64 { return &s.Expires }, 0, 1<<41, 1<<40),
}

func anyTime(t *rapid.T) time.Time {
	return start.AddDate(rapid.IntRange(-3, 3).Draw(t, "years"), 0, 0)
}

// turn changes one dial, and returns which.
func turn(t *rapid.T, r *Room, node int) int {
	i := rapid.IntRange(0, len(dials)-1).Draw(t, "dial")
	d := dials[i]
	level := (d.get(r.Settings) + rapid.IntRange(1, d.levels-1).Draw(t, "by")) % d.levels
	*r = edited(*r, causal.Writer(node), anyTime(t), func(s *Settings) { d.set(s, level) })
	return i
}

// change is one turn of a dial, with all that its node knew.
type change struct {
	dial, level int
	knew        map[*change]bool
}

func checkDials(t *rapid.T, r Room, known map[*change]bool) {
	b, isCoHost := r.Binding("dee")
	if isCoHost && b.Key != "account:dee" {
		t.Fatalf("dee is bound to %+v", b)
	}
	for i, d := range dials {
		all := slices.DeleteFunc(slices.Collect(maps.Keys(known)), func(c *change) bool { return c.dial != i })
		var latest []int
		for _, c := range all {
			if !slices.ContainsFunc(all, func(later *change) bool { return later.knew[c] }) {
				latest = append(latest, c.level)
			}
		}
		if latest == nil {
			latest = []int{d.get(newRoom("").Settings)}
		}
		if got := d.get(r.Settings); got < slices.Max(latest) || len(latest) == 1 && got != latest[0] {
			t.Fatalf("dial %d is at %d after the changes to %v: %+v", i, got, latest, r)
		}
	}
}

func TestLaterChangeHoldsAndOfConcurrentOnesTheStricter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		copies := slices.Repeat([]Room{newRoom("account:ann")}, 3)
		known := []map[*change]bool{{}, {}, {}}
		for range 40 {
			at, from := rapid.IntRange(0, 2).Draw(t, "at"), rapid.IntRange(0, 4).Draw(t, "from")
			if from == at || from > 2 {
				i := turn(t, &copies[at], at)
				known[at][&change{i, dials[i].get(copies[at].Settings), maps.Clone(known[at])}] = true
				continue
			}
			a, b := copies[at], copies[from]
			copies[at] = Merge(a, b)
			maps.Copy(known[at], known[from])
			checkDials(t, copies[at], known[at])
			for _, again := range []Room{Merge(b, a), Merge(a, copies[at]), Merge(b, copies[at])} {
				if !isSame(again, copies[at]) {
					t.Fatalf("got %+v, and then %+v", copies[at], again)
				}
			}
		}
	})
}

func withoutVersions(r Room) Room {
	r.Versions, r.Base, r.Recovered = nil, 0, 0
	r.Settings = r.Unbound()
	return r
}

// mergeWhole is the merge of the releases without versions. They keep unknown fields only if nothing changes.
func mergeWhole(older, newer Room) Room {
	merged := newer
	if older.Edited > newer.Edited {
		merged.Settings, merged.Edited = older.Settings, older.Edited
	}
	merged.Generations, merged.Used = newer.Max(older.Generations), max(newer.Used, older.Used)
	if isSame(merged, newer) {
		return newer
	}
	return withoutVersions(merged)
}

// mixedCluster replicates as the table does. Node 0 knows no versions.
type mixedCluster [3]struct {
	Room
	Version int
}

func (c *mixedCluster) send(from, to int) {
	older, newer := c[from], c[to]
	if older.Version > newer.Version || older.Version == newer.Version && textOf(older) > textOf(newer) {
		older, newer = newer, older
	}
	merge := Merge
	if to == 0 {
		merge = mergeWhole
	}
	c[to] = newer
	if merged := merge(older.Room, newer.Room); !isSame(merged, newer.Room) {
		c[to].Room = merged
		c[to].Version++
	}
}

func (c *mixedCluster) settle(t *rapid.T) {
	for sent := 0; !isSame(c[0], c[1]) || !isSame(c[1], c[2]); sent++ {
		if sent == 12 {
			t.Fatalf("the nodes do not agree: %+v", c)
		}
		c.send(sent%3, (sent+1)%3)
	}
}

func TestClusterWithANodeWithoutVersionsSettles(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, node := newRoom("account:ann"), rapid.IntRange(0, 2)
		c := mixedCluster{{Room: r}, {Room: r}, {Room: r}}
		var revoked []string
		write := func(at int) {
			if r := c[at].Room; rapid.IntRange(0, 3).Draw(t, "step") == 3 {
				revoked = append(revoked, r.Key(HostKey))
				c[at].Room = r.Revoke(anyTime(t), HostKey).Use(anyTime(t)).Succeed(r, causal.Writer(at))
			} else {
				turn(t, &c[at].Room, at)
			}
			if at == 0 {
				c[at].Room = withoutVersions(c[at].Room)
			}
			c[at].Version += rapid.IntRange(1, 9).Draw(t, "version")
		}
		for range 10 {
			write(node.Draw(t, "at"))
			c.send(node.Draw(t, "from"), node.Draw(t, "to"))
		}
		c.settle(t)
		last := 0
		for range 6 { // each knows of the one before, while the third node may lag
			at := node.Draw(t, "at")
			want := c[last].Settings
			c.send(last, at)
			if !c[at].equal(want) {
				t.Fatalf("got %+v, want %+v", c[at], want)
			}
			write(at)
			last = at
		}
		want := c[last].Settings
		c.settle(t)
		if !c[0].equal(want) || slices.ContainsFunc(revoked, c[0].IsHostKey) {
			t.Fatalf("got %+v, want %+v and a new key", c[0], want)
		}
	})
}

func TestEditAtAStaleNodeKeepsAnEarlierOneWithoutVersions(t *testing.T) {
	r := newRoom("")
	strict := edited(r, 1, start.Add(time.Hour), func(s *Settings) { s.Access, s.CoHosts = Login, nil })
	stale := edited(r, 2, start.Add(2*time.Hour), func(s *Settings) { s.Name, s.Title = "bay", "Bay" })
	got := Merge(withoutVersions(strict), stale)
	if want := (Settings{Name: "bay", Claimed: stale.Claimed, Title: "Bay", Access: Login}); !got.equal(want) {
		t.Errorf("got %+v", got)
	}
}

func TestRevocationEndsAKeyThatItsNodeDidNotKnow(t *testing.T) {
	for _, years := range []int{-1, 1} {
		for owner, survivors := range map[string]int{"account:ann": 0, "": 1} {
			r := newRoom(owner).Revoke(start, HostKey)
			a := r.Revoke(start.AddDate(years, 0, 0), HostKey).Succeed(r, 1)
			b := r.Revoke(start.Add(-time.Second), HostKey).Succeed(r, 2)
			ended := slices.DeleteFunc([]string{a.Key(HostKey), b.Key(HostKey)}, Merge(a, b).IsHostKey)
			if len(ended) != 2-survivors || Merge(r, a).Host != a.Host {
				t.Errorf("owner %q, %d years off: %d keys have ended", owner, years, len(ended))
			}
		}
	}
}

func TestVersionsStayBoundedAndAStaleCopyAddsNothing(t *testing.T) {
	copies := []Room{newRoom("")}
	for i := range 100 {
		copies = append(copies, edited(copies[i], causal.Writer(i), start, func(s *Settings) {
			s.Access, s.CoHosts = []Access{Login, Open}[i%2], []string{fmt.Sprint(i)}
		}))
	}
	last := copies[100]
	if text, err := json.Marshal(last); err != nil || len(text) > 1000 {
		t.Errorf("%s, %v", text, err)
	}
	for _, stale := range copies {
		if got := Merge(last, stale); !isSame(got, last) {
			t.Fatalf("got %+v, want %+v", got, last)
		}
	}
	if got := edited(last, 1, start.Add(time.Hour), func(*Settings) {}); !isSame(got, last) {
		t.Errorf("an edit without a change gives %+v", got)
	}
	if gone := (Room{Deleted: true}); !Merge(gone, last).Deleted || !Merge(last, gone).Deleted {
		t.Error("a deleted room has returned")
	}
}

func TestStrippedCopyUndoesNoLaterEditByWayOfALaggingNode(t *testing.T) {
	r := newRoom("")
	lagging := edited(r, 1, start, func(s *Settings) { s.Access, s.CoHosts = Login, nil })
	old := withoutVersions(edited(lagging, 0, start, func(s *Settings) { s.Title = "A" }))
	current := edited(Merge(r, old), 2, start, func(s *Settings) { s.Title = "B" })
	stripped := withoutVersions(current.Use(start))
	want := edited(Merge(current, stripped), 2, start, func(s *Settings) { s.Access, s.CoHosts = Open, r.CoHosts })
	got := Merge(Merge(lagging, stripped), want)
	if !got.equal(want.Settings) {
		t.Errorf("got %s", textOf(got))
	}
}
