package breakout

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// maxAssignments is how many assignments are kept before those of absent people are dropped.
	maxAssignments = 2000
	// settlingTime is how long somebody who was moved may still be seen in the previous room.
	settlingTime = 5 * time.Second
	// assignmentsPerField entries of 32 bytes fit into one field.
	assignmentsPerField = 120
)

var (
	// fieldAssignments lists where moderators have last sent people, as "<ID>,<place>,<Unix milliseconds>" separated by
	// spaces. Its subject numbers the parts of the list.
	fieldAssignments = room.Field[string]{Key: "assigned/", Codec: room.String, Expendable: 2}
	// fieldRecalled is when everybody was last called back to the main room, in Unix milliseconds.
	fieldRecalled = room.Field[int]{Key: "recalled", Codec: room.Count, Rank: func(n int) int { return n }}
	// fieldClosed says that only moderators choose their room.
	fieldClosed = room.Field[bool]{Key: "breakout-closed", Codec: room.Bool}
)

// assignment is the room that a person was sent to. Unlike a move it outlasts the occupancy, until the next recall.
type assignment struct {
	place string
	at    int64 // Unix milliseconds
}

// assignments are indexed by [module.Occupant].ID.
type assignments map[string]assignment

func assignee(o module.Occupant) string { return cmp.Or(o.ID, o.Nick) }

func readAssignments(state room.Values) assignments {
	all, recalled := make(assignments), int64(fieldRecalled.Get(state))
	for _, part := range fieldAssignments.Subjects(state) {
		for entry := range strings.FieldsSeq(fieldAssignments.Of(part).Get(state)) {
			id, rest, _ := strings.Cut(entry, ",")
			place, text, _ := strings.Cut(rest, ",")
			at, _ := strconv.ParseInt(text, 10, 64) // a malformed entry counts as recalled
			if place != "" && !HasRoom(state, place) {
				place = ""
			}
			if at > max(recalled, all[id].at) { // a partition can leave parts of two lists
				all[id] = assignment{place, at}
			}
		}
	}
	return all
}

// nextStamp returns a time that is later than every assignment and recall, even if another node's clock was ahead.
func (all assignments) nextStamp(now time.Time, state room.Values) int64 {
	stamp := max(now.UnixMilli(), int64(fieldRecalled.Get(state))+1)
	for _, a := range all {
		stamp = max(stamp, a.at+1)
	}
	return stamp
}

func (all assignments) writes(state room.Values) (writes []room.Write) {
	parts := make(map[string]string)
	for _, part := range fieldAssignments.Subjects(state) {
		parts[part] = ""
	}
	for i, id := range slices.Sorted(maps.Keys(all)) {
		parts[strconv.Itoa(i/assignmentsPerField)] += id + "," + all[id].place + "," + strconv.FormatInt(all[id].at, 10) + " "
	}
	for _, part := range slices.Sorted(maps.Keys(parts)) {
		writes = append(writes, fieldAssignments.Of(part).Set(strings.TrimSpace(parts[part])))
	}
	return writes
}

// writeAssignments records the places of some people.
func writeAssignments(now time.Time, r module.Room, placeByID map[string]string) []room.Write {
	all := readAssignments(r.State)
	stamp := all.nextStamp(now, r.State)
	for id, place := range placeByID {
		all[id] = assignment{place, stamp}
	}
	if len(all) > maxAssignments {
		present := make(map[string]bool)
		for _, o := range r.Occupants() {
			present[assignee(o)] = true
		}
		maps.DeleteFunc(all, func(id string, _ assignment) bool { return !present[id] })
	}
	return all.writes(r.State)
}

func clearAssignments(now time.Time, state room.Values) []room.Write {
	return append(assignments{}.writes(state), fieldRecalled.Set(int(readAssignments(state).nextStamp(now, state))))
}

// closeRooms assigns those who have chosen a room to it.
func closeRooms(now time.Time, r module.Room) []room.Write {
	all, chosen := readAssignments(r.State), make(map[string]string)
	for _, o := range r.Occupants() {
		a := all[assignee(o)]
		isElsewhere := o.Place != a.place && (o.Place == "" || HasRoom(r.State, o.Place))
		if !o.Moderator && isElsewhere && now.Sub(time.UnixMilli(a.at)) >= settlingTime {
			chosen[assignee(o)] = o.Place
		}
	}
	return append(writeAssignments(now, r, chosen), fieldClosed.Set(true))
}

// misplaced returns the move that takes an occupant to its own room, if the rooms are closed and place is another one.
func misplaced(r module.Room, o module.Occupant, place string) *stanza.Element {
	isExempt := o.Moderator || o.ChatOnly
	if isExempt || place == module.InTransit || !fieldClosed.Get(r.State) {
		return nil
	}
	if own := readAssignments(r.State)[assignee(o)].place; own != place {
		return moveMessage(r, own)
	}
	return nil
}

// RefuseVisit returns why an occupant may not enter a breakout room, or nil. The module's notice leads it to its own room.
func RefuseVisit(r module.Room, o module.Occupant, place string) (*module.Refusal, *module.Module, module.Notice) {
	move := misplaced(r, o, place)
	if move == nil || o.Place == place {
		return nil, nil, module.Notice{}
	}
	redirect := module.NewNotice(func(to module.Occupant) bool { return to.Nick == o.Nick }, move)
	return module.NotAllowed("a moderator assigns the rooms"), &Module, redirect
}
