package plan

import (
	"cmp"
	"maps"
	"slices"
)

const (
	// reliefDivisor makes a round move about a fifth of a node's participants.
	reliefDivisor = 5
	// maxWholeRoom is the size up to which a room moves as a whole. The link between its parts would cost more than a few receivers.
	maxWholeRoom = 16
)

// Relief returns the participants that leave an overloaded node in one round, from the largest rooms.
func Relief[K comparable](all []Participant[K]) (chosen []K) {
	rooms := make(map[string][]K)
	for _, p := range all {
		rooms[p.Room] = append(rooms[p.Room], p.ID)
	}
	quota := (len(all) + reliefDivisor - 1) / reliefDivisor
	for _, name := range slices.SortedFunc(maps.Keys(rooms), func(a, b string) int { return cmp.Or(len(rooms[b])-len(rooms[a]), cmp.Compare(a, b)) }) {
		if len(chosen) >= quota {
			break
		}
		room := rooms[name]
		chosen = append(chosen, room[:min(len(room), max(maxWholeRoom, quota-len(chosen)))]...)
	}
	return chosen
}
