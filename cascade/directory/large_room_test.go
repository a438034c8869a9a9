package directory

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

func manyNodes(n int) (names []identity.Name) {
	for i := range n {
		names = append(names, identity.Name(fmt.Sprintf("node%06d", i)))
	}
	return names
}

func TestChangesOfALongListAreGathered(t *testing.T) {
	s, names := NewService(), manyNodes(201)
	s.SetLive(start, names)
	var sent []Effect
	for i, name := range names {
		now := at(time.Duration(i) * 5 * time.Millisecond)
		sent = append(sent, s.Tick(now)...)
		sent = append(sent, must(t)(s.Handle(now, name, leaseOf("r", 1, "")))...)
	}
	sent = append(sent, s.Tick(at(time.Second+notifyDelay))...)
	known := make(map[identity.Name]int)
	for _, e := range sent {
		known[e.(Send).To] = len(e.(Send).Frame.(wire.Holders).Nodes)
	}
	for _, name := range names {
		if known[name] != len(names) {
			t.Fatalf("%s knows %d holders", name, known[name])
		}
	}
	if len(sent) > 1000 {
		t.Errorf("%d lists for %d holders that came within a second", len(sent), len(names))
	}
}

func TestFewHoldersSendChangesOfTheState(t *testing.T) {
	names := manyNodes(20)
	server := Servers("r", names)[0]
	for i, name := range names {
		c := NewClient(name)
		c.live = names
		c.Hold(start, "r", 1, []byte("old"))
		must(t)(c.Handle(start, server, holders("r", names...)))
		sends := len(c.Update(start, "r", []byte("new"), true)) > 0
		if sends != (i < maxCopiers) {
			t.Errorf("holder %d sends the change: %t", i, sends)
		}
		must(t)(c.Handle(start, server, holders("r", name)))
		if renewal := c.Tick(at(renewInterval))[0].(Send).Frame.(wire.Lease); renewal.HasState == sends {
			t.Errorf("holder %d is left alone, and renews with %+v", i, renewal)
		}
	}
}
