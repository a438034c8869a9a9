package plan

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

const (
	// reliefDivisor makes a round move about a fifth of a node's participants.
	reliefDivisor = 5
	// maxWholeRoom is the size up to which a room moves as a whole. The link between its parts would cost more than a few receivers.
	maxWholeRoom = 16
)

// Meeting returns what the JIDs of a room and its breakout rooms have in common.
func Meeting(jid string) string {
	local, _, _ := strings.Cut(jid, "@")
	return local
}

// Relief returns the participants that leave an overloaded node in one round, from the largest meetings. It splits a
// meeting only if that exceeds twice the round's quota, and the smaller ones are too few.
func Relief[K comparable](all []Participant[K]) (chosen []K) {
	rooms := make(map[string][]K)
	for _, p := range all {
		name := Meeting(p.Room)
		rooms[name] = append(rooms[name], p.ID)
	}
	quota := (len(all) + reliefDivisor - 1) / reliefDivisor
	maxWhole, whole := max(maxWholeRoom, 2*quota), 0
	for _, room := range rooms {
		if len(room) <= maxWhole {
			whole += len(room)
		}
	}
	for _, name := range slices.SortedFunc(maps.Keys(rooms), func(a, b string) int { return cmp.Or(len(rooms[b])-len(rooms[a]), cmp.Compare(a, b)) }) {
		if len(chosen) >= quota {
			break
		}
		room := rooms[name]
		switch {
		case len(room) <= maxWhole:
			chosen = append(chosen, room...)
		case whole < quota:
			chosen = append(chosen, room[:max(maxWholeRoom, quota-len(chosen))]...)
		}
	}
	return chosen
}
