// Package surfaces is the room module for drawings on screen shares and on the whiteboard.
//
// It lists the surfaces and says who may draw; signaling/drawing has the strokes. Its requests are
// <open owner="nick"/> for a screen share and without an owner for the whiteboard, <clear surface="id"/>,
// <close surface="id"/> for the whiteboard, and <allow who="everyone|moderators"/>, all in urn:atoll:drawing.
package surfaces

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/drawing"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	maxShareSurfaces = 3
	surfaceIDLength  = 12
	// closedBoard stands for the owner of a whiteboard that is closed. It keeps its strokes.
	closedBoard = "closed"

	drawersEveryone, drawersModerators = "everyone", "moderators"
)

var (
	// fieldShares lists the surfaces of screen shares as id:owner, separated by spaces.
	fieldShares = room.Field[string]{Key: "surfaces", Codec: room.String}
	// fieldBoard is the whiteboard in the same form. It is apart because each side of a partition ends the other's shares.
	fieldBoard = room.Field[string]{Key: "whiteboard", Codec: room.String}
	// FieldDrawers is set once a moderator has chosen who may draw. Of concurrent choices the stricter wins.
	FieldDrawers = room.Field[string]{
		Key: "drawers", Codec: room.String, Rank: room.Prefer(drawersEveryone, drawersModerators),
	}
)

// Module keeps the surfaces and who may draw on them. The strokes are in signaling/drawing.
var Module = module.Module{
	Fields:  []room.Rule{fieldShares.Rule(), fieldBoard.Rule(), FieldDrawers.Rule()},
	Address: drawing.Identity, Identity: drawing.Identity,
	Inherited: []string{FieldDrawers.Key},

	Handle: handle,
	Next: func(r module.Room) time.Time {
		return module.DueIf(slices.ContainsFunc(readSurfaces(r.State), endedIn(r)))
	},
	Tick: func(_ time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		return writeSurfaces(r.State, slices.DeleteFunc(readSurfaces(r.State), endedIn(r))), nil
	},
}

// Fields differs whenever the surfaces do, and is cheap to read and compare.
type Fields [2]string

// ReadFields returns the fields that list the surfaces.
func ReadFields(state room.Reader) Fields {
	return Fields{fieldShares.Get(state), fieldBoard.Get(state)}
}

func readSurfaces(state room.Reader) (all []drawing.Surface) {
	for _, list := range ReadFields(state) {
		for entry := range strings.FieldsSeq(list) {
			if id, owner, ok := strings.Cut(entry, ":"); ok && len(all) <= maxShareSurfaces {
				all = append(all, drawing.Surface{ID: id, Owner: owner})
			}
		}
	}
	return all
}

// writeSurfaces leaves out a field that stays as it is, which could otherwise win over a concurrent change.
func writeSurfaces(state room.Reader, all []drawing.Surface) []room.Write {
	var shares []string
	var board string
	for _, s := range all {
		if entry := s.ID + ":" + s.Owner; isBoard(s) {
			board = entry
		} else {
			shares = append(shares, entry)
		}
	}
	writes := []room.Write{fieldShares.Set(strings.Join(shares, " ")), fieldBoard.Set(board)}
	return slices.DeleteFunc(writes, func(w room.Write) bool { return w.Value == state.Value(w.Key) })
}

// IDs returns the surfaces whose strokes are kept.
func IDs(state room.Reader) (ids []string) {
	for _, s := range readSurfaces(state) {
		ids = append(ids, s.ID)
	}
	return ids
}

func isBoard(s drawing.Surface) bool { return s.Owner == "" || s.Owner == closedBoard }

// presents reports whether an occupant announces a screen share, and may share.
func presents(r module.Room, nick string) bool {
	if module.ScreenModeration.Allows(r.State, module.Occupant{Nick: nick}) {
		return r.SharesScreen(nick)
	}
	for o := range r.Roles {
		if o.Nick == nick {
			return o.Moderator && r.SharesScreen(nick)
		}
	}
	return false
}

// endedIn returns a test for the surfaces whose screen share has ended.
func endedIn(r module.Room) func(drawing.Surface) bool {
	return func(s drawing.Surface) bool { return !isBoard(s) && !presents(r, s.Owner) }
}

func isBreakoutRoom(r module.Room) bool {
	_, place := r.Names.Main(r.JID)
	return place != ""
}

func everyoneDraws(r module.Room) bool { return FieldDrawers.Get(r.State) == drawersEveryone }

// View returns the open surfaces, and who may draw.
func View(r module.Room) drawing.View {
	open := slices.DeleteFunc(readSurfaces(r.State), func(s drawing.Surface) bool { return s.Owner == closedBoard })
	return drawing.View{Everyone: everyoneDraws(r), Surfaces: open}
}

// manages reports whether o may open, clear and close a surface, and erase the strokes of others.
func manages(r module.Room, o module.Occupant, s drawing.Surface) bool {
	if isBoard(s) {
		return o.Moderator || isBreakoutRoom(r) && everyoneDraws(r) // a breakout room often has no moderator
	}
	return o.Moderator || s.Owner == o.Nick && presents(r, o.Nick)
}

// MayDraw returns why an occupant may not make a request, or nil. Whoever has lost the right may still erase their own strokes.
func MayDraw(r module.Room, o module.Occupant, request drawing.Request) *module.Refusal {
	view := View(r)
	at := slices.IndexFunc(view.Surfaces, func(s drawing.Surface) bool { return s.ID == request.Surface })
	isForeign := func(s room.Stroke) bool { return string(s.Author) != o.ID }
	switch {
	case at < 0:
		return module.NotFound("the surface has been cleared or closed")
	case manages(r, o, view.Surfaces[at]):
		return nil
	case request.Kind == drawing.Erase && slices.ContainsFunc(request.Erased, isForeign), request.Kind != drawing.Erase && !view.Everyone:
		return module.ModeratorsOnly()
	}
	return nil
}

// OverLimit is [module.OverLimit] with the limit's name, by which a client explains it.
func OverLimit(name, format string, args ...any) *module.Refusal {
	refusal := module.OverLimit(format, args...)
	refusal.Detail = stanza.New(drawing.Namespace, "limit", "name", name)
	return refusal
}

func handle(r module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
	e := req.Stanza.Child(drawing.Namespace, "*")
	switch {
	case e == nil:
	case e.Local == "open":
		return openSurface(r, req.From, e.Attr("owner"))
	case e.Local == "clear", e.Local == "close":
		return changeSurface(r, req.From, e.Attr("surface"), e.Local == "close")
	case e.Local == "allow" && !req.From.Moderator:
		return nil, module.ModeratorsOnly()
	case e.Local == "allow" && (e.Attr("who") == drawersEveryone || e.Attr("who") == drawersModerators):
		return []room.Write{FieldDrawers.Set(e.Attr("who"))}, nil
	}
	return nil, module.BadRequest("want open, clear, close or allow")
}

// openSurface is asked for a screen share by the first who draws on it, so other shares cost no write.
func openSurface(r module.Room, from module.Occupant, owner string) ([]room.Write, *module.Refusal) {
	s := drawing.Surface{Owner: owner}
	switch {
	case owner == closedBoard, endedIn(r)(s):
		return nil, module.NotFound("no such screen share")
	case !manages(r, from, s) && (owner == "" || !everyoneDraws(r)):
		return nil, module.ModeratorsOnly()
	}
	all := slices.DeleteFunc(readSurfaces(r.State), endedIn(r))
	at := slices.IndexFunc(all, func(other drawing.Surface) bool { return other.Owner == owner || isBoard(other) && isBoard(s) })
	switch {
	case at >= 0:
		all[at].Owner = owner
	case owner != "" && len(slices.DeleteFunc(slices.Clone(all), isBoard)) >= maxShareSurfaces:
		return nil, OverLimit("surfaces", "at most %d screen shares have drawings", maxShareSurfaces)
	default:
		all = append(all, drawing.Surface{ID: newSurfaceID(r), Owner: owner})
	}
	return writeSurfaces(r.State, all), nil
}

func changeSurface(r module.Room, from module.Occupant, id string, closes bool) ([]room.Write, *module.Refusal) {
	all := readSurfaces(r.State)
	at := slices.IndexFunc(all, func(s drawing.Surface) bool { return s.ID == id })
	switch {
	case at < 0:
		return nil, nil // somebody else was quicker, or the request was repeated after a failover
	case !manages(r, from, all[at]):
		return nil, module.ModeratorsOnly()
	case !closes:
		all[at].ID = newSurfaceID(r)
	case !isBoard(all[at]):
		return nil, module.NotAllowed("the surface ends with its screen share")
	default:
		all[at].Owner = closedBoard
	}
	return writeSurfaces(r.State, all), nil
}

func newSurfaceID(r module.Room) string {
	secret := r.NewSecret()
	return secret[max(0, len(secret)-surfaceIDLength):]
}
