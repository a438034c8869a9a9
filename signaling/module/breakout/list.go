package breakout

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// listedFields are the fields of other modules that [RoomList] shows.
var listedFields = []room.Rule{
	fieldHelp.Rule(), recording.Field.Rule(), recording.FieldPause.Rule(), webcast.Field.Rule(),
	module.AudioModeration.Field.Rule(), module.FieldMetadata.Of("startMuted").Rule(),
}

// ChangesRoomList reports whether [RoomList] depends on a key of the room state.
func ChangesRoomList(key string) bool { return Module.Owns(key) || module.Declares(listedFields, key) }

type listedParticipant struct {
	JID        string `json:"jid"`
	Role       string `json:"role"`
	Name       string `json:"displayName,omitempty"`
	RaisedHand bool   `json:"raisedHand,omitempty"`
}

type listedRoom struct {
	ID           string                       `json:"id"`
	JID          string                       `json:"jid"`
	Name         string                       `json:"name,omitempty"`
	Number       int                          `json:"number,omitempty"`
	IsMainRoom   bool                         `json:"isMainRoom,omitempty"`
	Help         bool                         `json:"help,omitempty"`
	Assigned     map[string]int64             `json:"assigned,omitempty"`
	Participants map[string]listedParticipant `json:"participants"`
}

// RoomList returns the message that lists the meeting's rooms and who is in each, and its sender. The room sends it
// after every change, at a rate that suits its size.
func RoomList(now time.Time, r module.Room) (from string, list *stanza.Element) {
	content := module.Object{"roomCounter": fieldRoomCount.Get(r.State), "rooms": listRooms(r)}
	if at := fieldRecallAt.Get(r.State); at != 0 {
		content["remainingMs"] = max(time.Unix(int64(at), 0).Sub(now).Milliseconds(), 0)
	}
	if at := fieldRecalled.Get(r.State); at != 0 {
		content["recalledAt"] = at
	}
	if fieldClosed.Get(r.State) {
		content["closed"] = true
	}
	if module.StartsMuted(r.State) {
		content["talk"] = fieldGroupsTalk.Get(r.State)
	}
	if outputs := listOutputs(r); len(outputs) > 0 {
		content["outputs"] = outputs
	}
	return Module.JID(r.Names.Domain), eventMessage("update", content)
}

func listRooms(r module.Room) map[string]listedRoom {
	byPlace, rooms, asking := make(map[string]listedRoom), make(map[string]listedRoom), askingRooms(r)
	for _, place := range append(fieldRoom.Subjects(r.State), "") {
		b, jid := fieldRoom.Of(place).Get(r.State), placeJID(r, place)
		id, _, _ := strings.Cut(jid, "@")
		byPlace[place] = listedRoom{
			ID: id, JID: jid, Name: b.Name, Number: b.Number, IsMainRoom: place == "", Help: slices.Contains(asking, place),
			Assigned: make(map[string]int64), Participants: make(map[string]listedParticipant),
		}
		rooms[id] = byPlace[place]
	}
	assigned := readAssignments(r.State)
	for _, o := range r.Occupants() {
		if a, ok := assigned[assignee(o)]; ok {
			byPlace[a.place].Assigned[o.Nick] = a.at
		}
		if e, ok := byPlace[o.Place]; ok {
			p := listedParticipant{JID: o.JID, Role: "participant", Name: o.Name, RaisedHand: o.RaisedHand}
			if o.Moderator {
				p.Role = "moderator"
			}
			e.Participants[e.JID+"/"+o.Nick] = p
		}
	}
	return rooms
}

// listOutputs says what records, streams or broadcasts the main room, for those who are elsewhere.
func listOutputs(r module.Room) map[string]string {
	outputs := make(map[string]string)
	for _, mode := range recording.Modes {
		if recording.Current(r.State, mode).IsActive() {
			outputs[string(mode)] = recording.On
		}
	}
	if recording.IsPaused(r.State) {
		outputs[string(recording.File)] = "paused"
	}
	if webcast.Current(r.State).On {
		outputs["broadcast"] = recording.On
	}
	return outputs
}
