package standby

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
)

func anywhere(identity.Name) bool { return true }

// membersAt returns the holder "h", and the members "a", "b" and so on at round trips in milliseconds, all in one region.
func membersAt(rtts ...time.Duration) []Member {
	var all []Member
	for i, rtt := range rtts {
		all = append(all, Member{Name: identity.Name(rune('a' + i)), RTT: rtt * time.Millisecond, Alive: true, Since: time.Hour})
	}
	return append(all, Member{Name: "holder", Alive: true})
}

// chosen returns all the nodes that a choice yields for 200 sessions.
func chosen(choose func(address string) identity.Name) string {
	seen := make(map[identity.Name]bool)
	for i := range 200 {
		seen[choose(fmt.Sprint("address", i))] = true
	}
	var names string
	for _, n := range slices.Sorted(maps.Keys(seen)) {
		names += string(n)
	}
	return names
}

func TestStandby(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(m []Member)
		current identity.Name
		want    string
	}{
		"spread over the nearest":    {func([]Member) {}, "", "abc"},
		"not a busy neighbour":       {func(m []Member) { m[0].Load = 230 }, "", "bc"},
		"rather busy than far":       {func(m []Member) { m[0].Load, m[1].Load, m[2].Load = 230, 255, 255 }, "", "a"},
		"rather far than full":       {func(m []Member) { m[0].Load, m[1].Load, m[2].Load = 255, 255, 255 }, "", "de"},
		"not one that drains":        {func(m []Member) { m[1].Draining = true }, "", "ac"},
		"not one that has just died": {func(m []Member) { m[1].Alive, m[1].Since = false, time.Millisecond }, "", "ac"},
		"unmeasured, in the region":  {func(m []Member) { m[0].Draining, m[1].Draining, m[2].Draining, m[9].RTT = true, true, true, 0 }, "", "dj"},
		"unmeasured, elsewhere":      {func(m []Member) { m[0].RTT, m[0].Region = 0, "far" }, "", "bc"},
		"the current one stays":      {func(m []Member) { m[9].Load = 255 }, "j", "j"},
		"also through a pause":       {func(m []Member) { m[9].Alive, m[9].Since = false, 400*time.Millisecond }, "j", "j"},
		"but not after its death":    {func(m []Member) { m[9].Alive, m[9].Since = false, maxPause }, "j", "abc"},
		"or when it drains":          {func(m []Member) { m[9].Draining = true }, "j", "abc"},
	} {
		members := membersAt(1, 2, 9, 40, 60, 80, 100, 150, 200, 300)
		c.change(members)
		p := NewPlacement("holder", members, directory.Rank)
		if got := chosen(func(address string) identity.Name { return p.Standby(address, c.current, anywhere) }); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestFullNodeIsBetterThanNone(t *testing.T) {
	members := membersAt(1, 100)
	members[0].Load, members[1].Load = 255, 255
	if got := NewPlacement("holder", members, directory.Rank).Standby("address", "", anywhere); got != "a" {
		t.Errorf("%q", got)
	}
}

func TestStandbyIsAllowed(t *testing.T) {
	p, onlyB := NewPlacement("holder", membersAt(1, 100), directory.Rank), func(n identity.Name) bool { return n == "b" }
	if standby, better := p.Standby("address", "a", onlyB), p.Better("address", "b", onlyB); standby != "b" || better != "" {
		t.Errorf("the standby is %q, and %q is better", standby, better)
	}
}

func TestBetter(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(m []Member)
		current identity.Name
		want    string
	}{
		"much nearer":              {func([]Member) {}, "d", "ab"},
		"a little nearer":          {func([]Member) {}, "c", ""},
		"the standby is full":      {func(m []Member) { m[0].Load = 255 }, "a", "b"},
		"the standby is busy":      {func(m []Member) { m[0].Load = 250 }, "a", ""},
		"the standby's unmeasured": {func(m []Member) { m[3].RTT = 0 }, "d", ""},
		"the nearer ones are busy": {func(m []Member) { m[0].Load, m[1].Load, m[2].Load = 230, 230, 230 }, "d", ""},
		"or have only just begun":  {func(m []Member) { m[0].Since, m[1].Since, m[2].Since = time.Second, time.Second, time.Second }, "d", ""},
	} {
		members := membersAt(1, 2, 20, 100)
		c.change(members)
		p := NewPlacement("holder", members, directory.Rank)
		if got := chosen(func(address string) identity.Name { return p.Better(address, c.current, anywhere) }); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
