package module

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	breakoutIdentity = "breakout_rooms"
	breakoutPrefix   = "features/breakout-rooms/"

	maxBreakoutRooms   = 50
	maxBreakoutName    = 100 // characters
	maxBroadcastLength = 1000
	maxBreakoutTimer   = 24 * time.Hour
)

var (
	// fieldBreakout is a breakout room, by its id.
	fieldBreakout = room.Field[breakout]{Key: "breakout/", Codec: jsonCodec[breakout]()}
	// fieldBreakoutCount counts the breakout rooms that were ever added.
	fieldBreakoutCount = room.Field[int]{Key: "breakouts", Codec: room.Count, Rank: func(n int) int { return n }}
	// fieldRecallAt is when everybody is called back to the main room, in Unix seconds.
	fieldRecallAt  = room.Field[int]{Key: "recall-at", Codec: room.Count, Merge: room.LastWins}
	fieldBroadcast = room.Field[broadcast]{Key: "broadcast", Codec: jsonCodec[broadcast]()}
)

type breakout struct {
	Number int    `json:"number"`
	Name   string `json:"name"`
}

// broadcast is the last message of a moderator to all rooms.
type broadcast struct {
	At   int64  `json:"at"` // Unix milliseconds
	Nick string `json:"nick"`
	Name string `json:"name"`
	Text string `json:"text"`
}

// HasBreakoutRoom reports whether the meeting has a breakout room with the id.
func HasBreakoutRoom(state room.Reader, id string) bool {
	return state.Value(fieldBreakout.Of(id).Key) != ""
}

// HadBreakoutRooms reports whether the meeting has or had breakout rooms.
func HadBreakoutRooms(state room.Values) bool { return fieldBreakoutCount.Get(state) > 0 }

// breakoutRooms is Jitsi's breakout_rooms component, with the additional requests that the package comment lists.
var breakoutRooms = Module{
	Meeting: true,
	Fields: []room.Rule{
		fieldBreakout.Rule(), fieldBreakoutCount.Rule(), fieldRecallAt.Rule(), fieldBroadcast.Rule(), fieldMove.Rule(), fieldMovesExpire.Rule(),
		fieldAssignments.Rule(), fieldRecalled.Rule(), fieldClosed.Rule(), fieldGroupsTalk.Rule(),
	},
	Address: "breakout", Identity: breakoutIdentity,
	ComponentFeatures: []string{"http://jitsi.org/protocol/breakout_rooms#rename"},

	Check: func(r Room, req *Request) *Refusal {
		switch e := req.Stanza.Child(nsJibri, "*"); {
		case e == nil:
			return nil
		case e.Attr("action") == "start":
			return notAllowed("a recording is started in the main room")
		}
		return checkJibri(r, req)
	},
	Handle: handleBreakout, Changed: breakoutChanged,

	Greet: func(r Room, to Occupant, g Greeting) []*stanza.Element {
		if move := misplaced(r, to, to.Place); move != nil {
			return []*stanza.Element{move}
		}
		return repeatMove(r, to, g)
	},

	Next: func(r Room) time.Time {
		recall, expiry := fieldRecallAt.Get(r.State), fieldMovesExpire.Get(r.State)
		if recall == 0 && expiry == 0 {
			return time.Time{}
		}
		return time.Unix(int64(min(cmp.Or(recall, expiry), cmp.Or(expiry, recall))), 0)
	},

	Tick: func(now time.Time, r Room) ([]room.Write, []Expulsion) {
		if at := fieldRecallAt.Get(r.State); at != 0 && now.Unix() >= int64(at) {
			return recall(now, r.State), nil
		}
		return append(expireMoves(now, r.State), fieldMovesExpire.Set(0)), nil
	},
}

// breakoutInfo tells the clients in a breakout room of the main room and its lobby.
var breakoutInfo = Module{
	Fields: []room.Rule{fieldInherited.Rule()},

	Features: func(r Room) []string {
		if _, id := r.Names.Main(r.JID); id == "" {
			return nil
		}
		return lobbyFeatures(r.Lobby)
	},

	Info: func(r Room) []FormField {
		main, id := r.Names.Main(r.JID)
		if id == "" {
			return nil
		}
		return append(lobbyInfo(r, r.Lobby),
			Checkbox("muc#roominfo_isbreakout", true), FormField{"muc#roominfo_breakout_main_room", "text-single", r.Names.Public(main)})
	},
}

func handleBreakout(r Room, req *Request) ([]room.Write, *Refusal) {
	request, jibri := req.Stanza.Child("*", breakoutIdentity), req.Stanza.Child(nsJibri, "*")
	switch {
	case request != nil && request.Attr("type") == breakoutPrefix+"help":
		return handleSwitch(request, func(on bool) ([]room.Write, *Refusal) { return askForHelp(r, req.From, on) })
	case !req.From.Moderator:
		return nil, moderatorsOnly()
	case jibri != nil && jibri.Attr("action") != "start": // about the main room; an older node forwards it without Check
		return handleJibri(r, req)
	case request == nil:
		return nil, badRequest("want " + breakoutIdentity)
	}
	switch action := strings.TrimPrefix(request.Attr("type"), breakoutPrefix); action {
	case "add":
		if r.MustRecord() {
			return nil, notAllowed("this meeting must be recorded, and breakout rooms are not")
		}
		return addBreakoutRoom(req.Now, r.State, request.Attr("subject"))
	case "rename", "remove":
		id, ok := findPlace(r, request.Attr("breakoutRoomJid"))
		field := fieldBreakout.Of(id)
		switch {
		case !ok || id == "":
			return nil, notFound("no such breakout room")
		case action == "remove":
			return []room.Write{field.Set(breakout{})}, nil
		}
		return []room.Write{field.Set(breakout{field.Get(r.State).Number, request.Attr("subject")})}, checkBreakoutName(request.Attr("subject"))
	case "move-to-room":
		return moveOne(req.Now, r, request.Attr("participantJid"), request.Attr("roomJid"))
	case "assign":
		return assign(req.Now, r)
	case "recall":
		return recall(req.Now, r.State), nil
	case "close":
		return handleSwitch(request, func(on bool) ([]room.Write, *Refusal) {
			if on {
				return closeRooms(req.Now, r), nil
			}
			return []room.Write{fieldClosed.Set(false)}, nil
		})
	case "talk":
		return handleSwitch(request, func(on bool) ([]room.Write, *Refusal) { return []room.Write{fieldGroupsTalk.Set(on)}, nil })
	case "timer":
		return setTimer(req.Now, request.Attr("seconds"))
	case "broadcast":
		return sendBroadcast(req.Now, req.From, request.Attr("text"))
	}
	return nil, badRequest("unknown type")
}

func handleSwitch(request *stanza.Element, set func(on bool) ([]room.Write, *Refusal)) ([]room.Write, *Refusal) {
	if on := request.Attr("on"); on == "true" || on == "false" {
		return set(on == "true")
	}
	return nil, badRequest("want on to be true or false")
}

func addBreakoutRoom(now time.Time, state room.Values, name string) ([]room.Write, *Refusal) {
	if len(fieldBreakout.Subjects(state)) >= maxBreakoutRooms {
		return nil, OverLimit("a meeting has at most %d breakout rooms", maxBreakoutRooms)
	}
	number := fieldBreakoutCount.Get(state) + 1
	// The id differs between meetings and between the sides of a partition. It need not be secret.
	id := fmt.Sprintf("%08x", crc32.ChecksumIEEE(fmt.Append(nil, now.UnixNano(), number)))
	return []room.Write{fieldBreakout.Of(id).Set(breakout{number, name}), fieldBreakoutCount.Set(number)}, checkBreakoutName(name)
}

func checkBreakoutName(name string) *Refusal {
	if utf8.RuneCountInString(name) > maxBreakoutName {
		return OverLimit("the name of a breakout room has at most %d characters", maxBreakoutName)
	}
	return nil
}

func setTimer(now time.Time, text string) ([]room.Write, *Refusal) {
	switch seconds, err := strconv.Atoi(text); {
	case err != nil || seconds < 0 || seconds > int(maxBreakoutTimer.Seconds()):
		return nil, NotAcceptable(fmt.Sprintf("want 0 to %d seconds", int(maxBreakoutTimer.Seconds())))
	case seconds == 0:
		return []room.Write{fieldRecallAt.Set(0)}, nil
	default:
		return []room.Write{fieldRecallAt.Set(int(now.Round(time.Second).Unix()) + seconds)}, nil
	}
}

func sendBroadcast(now time.Time, from Occupant, text string) ([]room.Write, *Refusal) {
	write := fieldBroadcast.Set(broadcast{At: now.UnixMilli(), Nick: from.Nick, Name: from.Name, Text: text})
	switch {
	case strings.TrimSpace(text) == "":
		return nil, badRequest("the text is missing")
	case utf8.RuneCountInString(text) > maxBroadcastLength || len(write.Value) > room.MaxFieldValue:
		return nil, OverLimit("a message to all rooms has at most %d characters", maxBroadcastLength)
	}
	return []room.Write{write}, nil
}

// findPlace returns the id of the breakout room that a client has named, or "" for the main room.
func findPlace(r Room, address string) (id string, ok bool) {
	found, ok, err := r.Names.Find(address)
	if !ok || err != nil {
		return "", false
	}
	main, id := r.Names.Main(found.JID.Bare().String())
	return id, main == r.JID && (id == "" || HasBreakoutRoom(r.State, id))
}

// placeJID returns the address that clients are given for a breakout room, or for the main room if id is "".
func placeJID(r Room, id string) string {
	if id == "" {
		return r.Names.Public(r.JID)
	}
	return r.Names.Public(r.Names.Breakout(r.JID, id))
}

// breakoutIDs returns the ids of the breakout rooms in the order of their creation.
func breakoutIDs(state room.Values) []string {
	ids := fieldBreakout.Subjects(state)
	slices.SortStableFunc(ids, func(a, b string) int {
		return fieldBreakout.Of(a).Get(state).Number - fieldBreakout.Of(b).Get(state).Number
	})
	return ids
}

func breakoutChanged(r Room, before room.Values, keys []string) (notices []Notice) {
	for _, key := range keys {
		if id, ok := fieldBreakout.Subject(key); ok && r.State[key] == "" {
			notices = append(notices, notice(func(o Occupant) bool { return o.Place == id }, moveMessage(r, "")))
		}
	}
	for _, m := range readMoves(r.State, keys) {
		notices = append(notices, notice(m.appliesTo, moveMessage(r, m.place)))
	}
	if b := fieldBroadcast.Get(r.State); b.At > fieldBroadcast.Get(before).At {
		chat := []*stanza.Element{
			stanza.New(stanza.Client, "body").WithText(b.Text),
			stanza.New("http://jitsi.org/protocol/display-name", "display-name", "source", "guest").WithText(b.Name),
			Mark{Moderator: true}.Element(),
		}
		notices = append(notices, notice(nil, breakoutEvent("broadcast", object{"text": b.Text, "senderName": b.Name})), Notice{Children: chat, As: b.Nick})
	}
	return notices
}

func breakoutEvent(event string, content object) *stanza.Element {
	content["event"] = breakoutPrefix + event
	return jsonMessage(breakoutIdentity, content)
}
