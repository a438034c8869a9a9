package census

import (
	"maps"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/geo/place"
)

var neighbour = wire.Hello{Region: "eu", Newest: firstVersion}

func TestOnlyChangesAreSent(t *testing.T) {
	a, b := New("a", "eu"), New("b", "eu")
	connect := func() {
		a.Linked("b", neighbour)
		b.Linked("a", neighbour)
	}
	report := func(rooms map[uint64]int, wantRows int) {
		t.Helper()
		f, sent := a.update(Count{Cores: 8, Rooms: rooms})["b"]
		if sent {
			b.Learn("a", f)
		}
		known := b.peers["a"]
		agree := maps.Equal(known.rooms, a.own.rooms) && known.weight == a.own.weight
		if !agree || len(f.Rooms) != wantRows || sent != (wantRows > 0) {
			t.Errorf("sent: %v, %d rows, want %d; the nodes agree: %v", sent, len(f.Rooms), wantRows, agree)
		}
	}
	connect()
	report(map[uint64]int{1: 7, 2: 70, 3: 7}, 3)
	report(map[uint64]int{1: 7, 2: 70, 3: 7}, 0)
	report(map[uint64]int{1: 14, 2: 70}, 2)
	connect()
	b.Learn("a", wire.Census{Rooms: []wire.RoomCount{{Key: 1, Weight: 14}}}) // meant for the old link
	report(map[uint64]int{2: 70, 4: 7}, 3)

	tooMany := make(map[uint64]int)
	for key := range uint64(wire.MaxCensusRooms + 10) {
		tooMany[10+key] = 7
	}
	report(tooMany, wire.MaxCensusRooms+2)
	report(tooMany, 0)
}

func TestPool(t *testing.T) {
	for name, c := range map[string]struct {
		region       string
		hello        wire.Hello
		rtt          time.Duration
		cores        uint16
		told, inPool bool
	}{
		"a neighbour":      {"eu", neighbour, maxPoolRTT, 1, true, true},
		"too far":          {"eu", neighbour, maxPoolRTT + 1, 1, true, false},
		"not measured":     {"eu", neighbour, 0, 1, true, false},
		"does not gather":  {"eu", neighbour, 1, 0, true, false},
		"another region":   {"us", neighbour, 1, 1, false, false},
		"no region":        {"", wire.Hello{Newest: firstVersion}, 1, 1, false, false},
		"the last release": {"eu", wire.Hello{Region: "eu", Newest: firstVersion - 1}, 1, 0, false, false},
	} {
		a := New("a", c.region)
		a.Linked("b", c.hello)
		a.measure([]link.Report{{Name: "b", MinRTT: c.rtt}})
		a.Learn("b", wire.Census{Capacity: wire.Capacity{Cores: c.cores}})
		_, told := a.update(Count{Cores: 1})["b"]
		inPool := a.Host(1, place.Node{Name: "b"}).InPool
		if told != c.told || inPool != c.inPool {
			t.Errorf("%s: told %v, in the pool %v", name, told, inPool)
		}
		a.Unlinked("b")
		if a.Host(1, place.Node{Name: "b"}).InPool {
			t.Errorf("%s: in the pool without a link", name)
		}
	}
}
