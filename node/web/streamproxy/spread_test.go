package streamproxy

import (
	"maps"
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

var (
	start = time.Unix(1e9, 0)
	three = []identity.Name{"self", "b", "c"}
)

func assign(b *burst, now time.Time, from, to int, candidates []identity.Name) map[identity.Name]int {
	counts := make(map[identity.Name]int)
	for i := from; i < to; i++ {
		counts[b.Assign(now, strconv.Itoa(i), "self", candidates)]++
	}
	return counts
}

func TestBurst(t *testing.T) {
	var b burst
	expect := func(what string, got, want map[identity.Name]int) {
		t.Helper()
		if !maps.Equal(got, want) {
			t.Errorf("%s: %v, want %v", what, got, want)
		}
	}
	expect("a small meeting", assign(&b, start, 0, 20, three), map[identity.Name]int{"self": 20})
	expect("150 with those", assign(&b, start, 0, 150, three), map[identity.Name]int{"self": 50, "b": 50, "c": 50})
	expect("second attempts", assign(&b, start, 0, 20, three), map[identity.Name]int{"self": 20})

	b.Dialled("b", true, false)
	b.Dialled("b", false, true)
	b.Dialled("c", false, true)
	expect("b is slow and c has never answered", assign(&b, start, 150, 160, []identity.Name{"self", "c"}), map[identity.Name]int{"self": 5, "b": 5})
	b.Dialled("b", false, false)
	expect("b refuses", assign(&b, start, 160, 170, three), map[identity.Name]int{"self": 10})
	expect("and this node is full", assign(&b, start, 170, 171, three[1:]), map[identity.Name]int{"": 1})

	later := start.Add(burstGap)
	expect("the next burst at a full node", assign(&b, later, 0, 10, three[1:]), map[identity.Name]int{"b": 5, "c": 5})
}
