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
	// moveLifetime is how long a move stays in the room state, for clients that are between two rooms or two nodes.
	moveLifetime = 30 * time.Second
	// maxMovedAtOnce is how many nicks fit into one field.
	maxMovedAtOnce = 400
	everybody      = "*"
)

var (
	// fieldMove asks occupants to change rooms. Its subject is "<Unix milliseconds>.<number>", and its value the id of
	// the breakout room, empty for the main room, and the nicks or [everybody], separated by spaces.
	fieldMove = room.Field[string]{Key: "move/", Codec: room.String, Expendable: 3}
	// fieldMovesExpire is when the last move expires, in Unix seconds.
	fieldMovesExpire = room.Field[int]{Key: "moves-expire", Codec: room.Count, Rank: func(n int) int { return n }}
)

type move struct {
	key    string
	at     time.Time
	number int
	place  string
	nicks  []string
}

func (m move) names(o module.Occupant) bool {
	return slices.Contains(m.nicks, o.Nick) || slices.Contains(m.nicks, everybody)
}

func (m move) appliesTo(o module.Occupant) bool { return o.Place != m.place && m.names(o) }

// readMoves returns the moves among some keys, the oldest first.
func readMoves(state room.Values, keys []string) (moves []move) {
	for _, key := range keys {
		if subject, ok := fieldMove.Subject(key); ok && state[key] != "" {
			first, second, _ := strings.Cut(subject, ".")
			at, _ := strconv.ParseInt(first, 10, 64) // a malformed move counts as expired
			number, _ := strconv.Atoi(second)
			words := strings.Split(state[key], " ")
			moves = append(moves, move{key: key, at: time.UnixMilli(at), number: number, place: words[0], nicks: words[1:]})
		}
	}
	slices.SortFunc(moves, func(a, b move) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.number, b.number)) })
	return moves
}

func allMoves(state room.Values) []move { return readMoves(state, slices.Collect(maps.Keys(state))) }

func expireMoves(now time.Time, state room.Values) (writes []room.Write) {
	for _, m := range allMoves(state) {
		if now.Sub(m.at) >= moveLifetime {
			writes = append(writes, room.Write{Key: m.key})
		}
	}
	return writes
}

// writeMoves asks the occupants with the given nicks to go to the places.
func writeMoves(now time.Time, state room.Values, nicksByPlace map[string][]string) []room.Write {
	writes, number := expireMoves(now, state), 0
	for _, m := range allMoves(state) {
		number = max(number, m.number)
	}
	for _, place := range slices.Sorted(maps.Keys(nicksByPlace)) {
		for nicks := range slices.Chunk(nicksByPlace[place], maxMovedAtOnce) {
			number++
			subject := strconv.FormatInt(now.UnixMilli(), 10) + "." + strconv.Itoa(number)
			writes = append(writes, fieldMove.Of(subject).Set(place+" "+strings.Join(nicks, " ")))
		}
	}
	return append(writes, fieldMovesExpire.Set(int(now.Add(moveLifetime).Unix())+1))
}

// moveOne moves the occupant with a real JID, or with an address in one of the meeting's rooms.
func moveOne(now time.Time, r module.Room, jid, address string) ([]room.Write, *module.Refusal) {
	place, ok := findPlace(r, address)
	if !ok {
		return nil, module.NotFound("no such room")
	}
	_, resource, _ := strings.Cut(jid, "/")
	for _, o := range r.Occupants() {
		if o.JID == jid || o.Nick == resource {
			if o.Caller {
				return nil, module.NotAllowed("a caller stays in the main room")
			}
			moves := writeMoves(now, r.State, map[string][]string{place: {o.Nick}})
			return append(moves, writeAssignments(now, r, map[string]string{assignee(o): place})...), nil
		}
	}
	return nil, module.NotFound("no such participant")
}

// assign sends each participant of the main room to the breakout room that has the fewest.
func assign(now time.Time, r module.Room) ([]room.Write, *module.Refusal) {
	ids := roomIDs(r.State)
	if len(ids) == 0 {
		return nil, module.NotFound("there are no breakout rooms")
	}
	sizes, unassigned := make(map[string]int), []module.Occupant(nil)
	for _, o := range r.Occupants() {
		switch {
		case o.Moderator, o.Caller:
		case o.Place == "":
			unassigned = append(unassigned, o)
		default:
			sizes[o.Place]++
		}
	}
	nicksByPlace, placeByID := make(map[string][]string), make(map[string]string)
	for _, o := range unassigned {
		id, ok := placeByID[assignee(o)] // after a lost stream, a person has two occupants for a while
		if !ok {
			id = slices.MinFunc(ids, func(a, b string) int { return sizes[a] - sizes[b] })
			sizes[id]++
		}
		nicksByPlace[id], placeByID[assignee(o)] = append(nicksByPlace[id], o.Nick), id
	}
	return append(writeMoves(now, r.State, nicksByPlace), writeAssignments(now, r, placeByID)...), nil
}

func recall(now time.Time, state room.Values) []room.Write {
	writes := append(writeMoves(now, state, map[string][]string{"": {everybody}}), fieldRecallAt.Set(0), fieldHelp.Set(""))
	return append(writes, clearAssignments(now, state)...)
}

// repeatMove repeats the last move of an occupant if it may have missed it.
func repeatMove(r module.Room, to module.Occupant, g module.Greeting) []*stanza.Element {
	if fieldMovesExpire.Get(r.State) == 0 || !g.Since.Before(g.Now) {
		return nil
	}
	for _, m := range slices.Backward(allMoves(r.State)) {
		if !m.names(to) {
			continue
		}
		exists := m.place == "" || HasRoom(r.State, m.place)
		if m.place != to.Place && m.at.After(g.Since) && exists {
			return []*stanza.Element{moveMessage(r, m.place)}
		}
		break
	}
	return nil
}

func moveMessage(r module.Room, place string) *stanza.Element {
	content := module.Object{"roomJid": placeJID(r, place)}
	if place != "" {
		content["name"] = fieldRoom.Of(place).Get(r.State).Name
	}
	return eventMessage("move-to-room", content)
}
