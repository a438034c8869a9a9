package place

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// The weights estimate what clients cost. They follow the benchmark: a participant takes about 1 % of a core.
const (
	ViewerWeight      = 1
	ParticipantWeight = 7
	coreWeight        = 700
	// meetingWeight is the least that a room counts for, because its first participant is seldom its last.
	meetingWeight = 4 * ParticipantWeight
)

const (
	roomyLoad = FullLoad * 6 / 10
	// loadMargin is the difference from which one load is clearly higher than another.
	loadMargin = FullLoad / 10
	// shareBound is how far a node may exceed its share of the weight and still get new rooms.
	shareBound = 1.15
	// loadLag is the time constant with which the measured load follows new clients, with a reserve.
	loadLag = 15 * time.Second
)

// Host is a node as a place for one room.
type Host struct {
	Name string
	Load uint8
	// Cores is 0 for a node that reports nothing. The following fields are then 0 too.
	Cores int
	// Forecast is the load that clients will add to Load; see [Forecast].
	Forecast int
	// Weight is the sum of [RoomWeight] over the node's rooms.
	Weight int
	// InRoom is the weight of the room's clients at the node.
	InRoom int
}

func (h Host) expectedLoad() int { return int(h.Load) + h.Forecast }

// RoomWeight returns what a room adds to a [Host]'s Weight, given the weight of its clients there.
func RoomWeight(clients int) int {
	if clients == 0 {
		return 0
	}
	return max(clients, meetingWeight)
}

// fit is how well a host suits a room. The fields are in the order of their importance.
type fit struct {
	tier     int
	excess   int // of the expected load above that at which a node has room
	inRoom   int
	crowding int // 1 for a node that should get no new rooms
	hash     uint64
	name     string
}

// Order returns the names of about equally near hosts in the order in which a room fills them. The first roomy
// of them have room.
func Order(room uint64, hosts []Host) (names []string, roomy int) {
	all := sum(hosts)
	limit := max(roomyLoad, all.leastLoad+loadMargin)
	fits := make([]fit, len(hosts))
	for i, h := range hosts {
		fits[i] = fit{
			tier: tierOf(h.Load), excess: max(0, h.expectedLoad()-limit), inRoom: h.InRoom,
			hash: mix(hash(room, h.Name)), name: h.Name,
		}
		if h.InRoom == 0 && all.isCrowded(h) {
			fits[i].crowding = 1
		}
	}
	slices.SortFunc(fits, func(a, b fit) int {
		byHash := cmp.Compare(a.hash, b.hash)
		return cmp.Or(a.tier-b.tier, a.excess-b.excess, b.inRoom-a.inRoom, a.crowding-b.crowding, byHash)
	})
	names = make([]string, len(fits))
	for i, f := range fits {
		names[i] = f.name
		if f.tier == fits[0].tier && f.excess == 0 {
			roomy++
		}
	}
	return names, roomy
}

// totals sums up the hosts.
type totals struct {
	hosts, cores, weight, load, leastLoad int
}

func sum(hosts []Host) totals {
	t := totals{hosts: len(hosts), leastLoad: math.MaxInt32}
	for _, h := range hosts {
		t.cores += h.Cores
		t.weight += h.Weight
		t.load += h.expectedLoad()
		t.leastLoad = min(t.leastLoad, h.expectedLoad())
	}
	return t
}

// isCrowded judges by the load where that is clear, and otherwise by the weight.
func (t totals) isCrowded(h Host) bool {
	aboveMean := h.expectedLoad() - t.load/t.hosts
	if h.Cores == 0 || aboveMean > loadMargin {
		return true
	}
	share := float64(t.weight) * float64(h.Cores) / float64(t.cores)
	return aboveMean >= -loadMargin && float64(h.Weight) > shareBound*share+meetingWeight
}

// Forecast estimates the load that a node's clients will add to its measured load: all of those who have not joined
// yet, and part of those who have joined lately. The zero value is ready to use.
type Forecast struct {
	at     time.Time
	joined int
	shown  float64 // the weight that the measured load includes
}

// Update takes the weight of all clients and of those who have joined, and returns the load to come.
func (f *Forecast) Update(now time.Time, all, joined, cores int) int {
	caughtUp := 1 - math.Exp(-float64(now.Sub(f.at))/float64(loadLag))
	f.shown += (float64(f.joined) - f.shown) * caughtUp
	f.shown = min(f.shown, float64(joined))
	f.at = now
	f.joined = joined
	return int((float64(all) - f.shown) * FullLoad / float64(cores*coreWeight))
}
