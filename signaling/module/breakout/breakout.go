package breakout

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
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	identity   = "breakout_rooms"
	typePrefix = "features/breakout-rooms/"

	maxRooms           = 50
	maxName            = 100 // characters
	maxBroadcastLength = 1000
	maxTimer           = 24 * time.Hour
)

var (
	// fieldRoom is a breakout room, by its id.
	fieldRoom = room.Field[group]{Key: "breakout/", Codec: module.JSONCodec[group]()}
	// fieldRoomCount counts the breakout rooms that were ever added.
	fieldRoomCount = room.Field[int]{Key: "breakouts", Codec: room.Count, Rank: func(n int) int { return n }}
	// fieldRecallAt is when everybody is called back to the main room, in Unix seconds.
	fieldRecallAt  = room.Field[int]{Key: "recall-at", Codec: room.Count, Merge: room.LastWins}
	fieldBroadcast = room.Field[broadcast]{Key: "broadcast", Codec: module.JSONCodec[broadcast]()}
)

type group struct {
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

// HasRoom reports whether the meeting has a breakout room with the id.
func HasRoom(state room.Reader, id string) bool {
	return state.Value(fieldRoom.Of(id).Key) != ""
}

// HadRooms reports whether the meeting has or had breakout rooms.
func HadRooms(state room.Values) bool { return fieldRoomCount.Get(state) > 0 }

// Module is Jitsi's breakout_rooms component, with the additional requests that the package comment lists.
var Module = module.Module{
	Meeting: true,
	Fields: []room.Rule{
		fieldRoom.Rule(), fieldRoomCount.Rule(), fieldRecallAt.Rule(), fieldBroadcast.Rule(),
		fieldMove.Rule(), fieldMovesExpire.Rule(),
		fieldAssignments.Rule(), fieldRecalled.Rule(), fieldClosed.Rule(), fieldGroupsTalk.Rule(),
	},
	Address: "breakout", Identity: identity,
	ComponentFeatures: []string{"http://jitsi.org/protocol/breakout_rooms#rename"},

	Check: func(r module.Room, req *module.Request) *module.Refusal {
		switch e := req.Stanza.Child(recording.NSJibri, "*"); {
		case e == nil:
			return nil
		case e.Attr("action") == "start":
			return module.NotAllowed("a recording is started in the main room")
		}
		return recording.CheckJibri(r, req)
	},
	Handle: handle, Changed: changed,

	Greet: func(r module.Room, to module.Occupant, g module.Greeting) []*stanza.Element {
		if move := misplaced(r, to, to.Place); move != nil {
			return []*stanza.Element{move}
		}
		return repeatMove(r, to, g)
	},

	Next: func(r module.Room) time.Time {
		recall, expiry := fieldRecallAt.Get(r.State), fieldMovesExpire.Get(r.State)
		if recall == 0 && expiry == 0 {
			return time.Time{}
		}
		return time.Unix(int64(min(cmp.Or(recall, expiry), cmp.Or(expiry, recall))), 0)
	},

	Tick: func(now time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		if at := fieldRecallAt.Get(r.State); at != 0 && now.Unix() >= int64(at) {
			return recall(now, r.State), nil
		}
		return append(expireMoves(now, r.State), fieldMovesExpire.Set(0)), nil
	},
}

// Info tells the clients in a breakout room of the main room and its lobby.
var Info = module.Module{
	Fields: []room.Rule{fieldInherited.Rule()},

	Features: func(r module.Room) []string {
		if _, id := r.Names.Main(r.JID); id == "" {
			return nil
		}
		return module.LobbyFeatures(r.Lobby)
	},

	Info: func(r module.Room) []module.FormField {
		main, id := r.Names.Main(r.JID)
		if id == "" {
			return nil
		}
		return append(module.LobbyInfo(r, r.Lobby),
			module.Checkbox("muc#roominfo_isbreakout", true),
			module.FormField{Name: "muc#roominfo_breakout_main_room", Type: "text-single", Value: r.Names.Public(main)})
	},
}

func handle(r module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
	request, jibri := req.Stanza.Child("*", identity), req.Stanza.Child(recording.NSJibri, "*")
	switch {
	case request != nil && request.Attr("type") == typePrefix+"help":
		return handleSwitch(request, func(on bool) ([]room.Write, *module.Refusal) { return askForHelp(r, req.From, on) })
	case !req.From.Moderator:
		return nil, module.ModeratorsOnly()
	case jibri != nil && jibri.Attr("action") != "start": // about the main room
		return recording.HandleJibri(r, req)
	case request == nil:
		return nil, module.BadRequest("want " + identity)
	}
	switch action := strings.TrimPrefix(request.Attr("type"), typePrefix); action {
	case "add":
		if r.MustRecord() {
			return nil, module.NotAllowed("this meeting must be recorded, and breakout rooms are not")
		}
		return addRoom(req.Now, r.State, request.Attr("subject"))
	case "rename", "remove":
		id, ok := findPlace(r, request.Attr("breakoutRoomJid"))
		field := fieldRoom.Of(id)
		switch {
		case !ok || id == "":
			return nil, module.NotFound("no such breakout room")
		case action == "remove":
			return []room.Write{field.Set(group{})}, nil
		}
		renamed := group{field.Get(r.State).Number, request.Attr("subject")}
		return []room.Write{field.Set(renamed)}, checkName(request.Attr("subject"))
	case "move-to-room":
		return moveOne(req.Now, r, request.Attr("participantJid"), request.Attr("roomJid"))
	case "assign":
		return assign(req.Now, r)
	case "recall":
		return recall(req.Now, r.State), nil
	case "close":
		return handleSwitch(request, func(on bool) ([]room.Write, *module.Refusal) {
			if on {
				return closeRooms(req.Now, r), nil
			}
			return []room.Write{fieldClosed.Set(false)}, nil
		})
	case "talk":
		return handleSwitch(request, func(on bool) ([]room.Write, *module.Refusal) {
			return []room.Write{fieldGroupsTalk.Set(on)}, nil
		})
	case "timer":
		return setTimer(req.Now, request.Attr("seconds"))
	case "broadcast":
		return sendBroadcast(req.Now, req.From, request.Attr("text"))
	}
	return nil, module.BadRequest("unknown type")
}

func handleSwitch(request *stanza.Element, set func(on bool) ([]room.Write, *module.Refusal)) ([]room.Write, *module.Refusal) {
	if on := request.Attr("on"); on == "true" || on == "false" {
		return set(on == "true")
	}
	return nil, module.BadRequest("want on to be true or false")
}

func addRoom(now time.Time, state room.Values, name string) ([]room.Write, *module.Refusal) {
	if len(fieldRoom.Subjects(state)) >= maxRooms {
		return nil, module.OverLimit("a meeting has at most %d breakout rooms", maxRooms)
	}
	number := fieldRoomCount.Get(state) + 1
	// The id differs between meetings and between the sides of a partition. It need not be secret.
	id := fmt.Sprintf("%08x", crc32.ChecksumIEEE(fmt.Append(nil, now.UnixNano(), number)))
	return []room.Write{fieldRoom.Of(id).Set(group{number, name}), fieldRoomCount.Set(number)}, checkName(name)
}

func checkName(name string) *module.Refusal {
	if utf8.RuneCountInString(name) > maxName {
		return module.OverLimit("the name of a breakout room has at most %d characters", maxName)
	}
	return nil
}

func setTimer(now time.Time, text string) ([]room.Write, *module.Refusal) {
	switch seconds, err := strconv.Atoi(text); {
	case err != nil || seconds < 0 || seconds > int(maxTimer.Seconds()):
		return nil, module.NotAcceptable(fmt.Sprintf("want 0 to %d seconds", int(maxTimer.Seconds())))
	case seconds == 0:
		return []room.Write{fieldRecallAt.Set(0)}, nil
	default:
		return []room.Write{fieldRecallAt.Set(int(now.Round(time.Second).Unix()) + seconds)}, nil
	}
}

func sendBroadcast(now time.Time, from module.Occupant, text string) ([]room.Write, *module.Refusal) {
	write := fieldBroadcast.Set(broadcast{At: now.UnixMilli(), Nick: from.Nick, Name: from.Name, Text: text})
	switch {
	case strings.TrimSpace(text) == "":
		return nil, module.BadRequest("the text is missing")
	case utf8.RuneCountInString(text) > maxBroadcastLength || len(write.Value) > room.MaxFieldValue:
		return nil, module.OverLimit("a message to all rooms has at most %d characters", maxBroadcastLength)
	}
	return []room.Write{write}, nil
}

// findPlace returns the id of the breakout room that a client has named, or "" for the main room.
func findPlace(r module.Room, address string) (id string, ok bool) {
	found, ok, err := r.Names.Find(address)
	if !ok || err != nil {
		return "", false
	}
	main, id := r.Names.Main(found.JID.Bare().String())
	return id, main == r.JID && (id == "" || HasRoom(r.State, id))
}

// placeJID returns the address that clients are given for a breakout room, or for the main room if id is "".
func placeJID(r module.Room, id string) string {
	if id == "" {
		return r.Names.Public(r.JID)
	}
	return r.Names.Public(r.Names.Breakout(r.JID, id))
}

// roomIDs returns the ids of the breakout rooms in the order of their creation.
func roomIDs(state room.Values) []string {
	ids := fieldRoom.Subjects(state)
	slices.SortStableFunc(ids, func(a, b string) int {
		return fieldRoom.Of(a).Get(state).Number - fieldRoom.Of(b).Get(state).Number
	})
	return ids
}

func changed(r module.Room, before room.Values, keys []string) (notices []module.Notice) {
	for _, key := range keys {
		if id, ok := fieldRoom.Subject(key); ok && r.State[key] == "" {
			isInside := func(o module.Occupant) bool { return o.Place == id }
			notices = append(notices, module.NewNotice(isInside, moveMessage(r, "")))
		}
	}
	for _, m := range readMoves(r.State, keys) {
		notices = append(notices, module.NewNotice(m.appliesTo, moveMessage(r, m.place)))
	}
	if b := fieldBroadcast.Get(r.State); b.At > fieldBroadcast.Get(before).At {
		chat := []*stanza.Element{
			stanza.New(stanza.Client, "body").WithText(b.Text),
			stanza.New("http://jitsi.org/protocol/display-name", "display-name", "source", "guest").WithText(b.Name),
			module.Mark{Moderator: true}.Element(),
		}
		event := eventMessage("broadcast", module.Object{"text": b.Text, "senderName": b.Name})
		notices = append(notices, module.NewNotice(nil, event), module.Notice{Children: chat, As: b.Nick})
	}
	return notices
}

func eventMessage(event string, content module.Object) *stanza.Element {
	content["event"] = typePrefix + event
	return module.JSONMessage(identity, content)
}
