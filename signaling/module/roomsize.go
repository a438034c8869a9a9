package module

import (
	"fmt"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

// maxRoomSize is the size of a room without a limit of its own, which signaling/muc enforces.
const maxRoomSize = 500

// fieldRoomSize is the most occupants that the room admits. Of concurrent limits the lowest wins.
var fieldRoomSize = room.Field[int]{
	Key: "roomsize", Codec: room.Count, Rank: func(n int) int { return -n }, Restricts: true,
}

var settingRoomSize = Setting{
	Name: "max-room-size", Placeholder: "NUMBER", Default: strconv.Itoa(maxRoomSize),
	Help: "maximum participants per room, counted over all nodes: 2 to 500",
	Stricter: func(a, b string) string {
		x, _ := strconv.Atoi(a)
		y, _ := strconv.Atoi(b)
		return strconv.Itoa(min(x, y))
	},
	Parse: func(value string) (string, error) {
		n, err := strconv.Atoi(value)
		if err != nil || n < 2 || n > maxRoomSize {
			return "", fmt.Errorf("%q is not a number from 2 to %d", value, maxRoomSize)
		}
		return strconv.Itoa(n), nil
	},
}

// RoomSize limits the number of occupants. The sequencer writes its operator's limit into the room state, so that nodes
// with a higher limit or none apply it too. Joins at different nodes within one round trip can exceed it.
var RoomSize = Module{
	Meeting:  true,
	Fields:   []room.Rule{fieldRoomSize.Rule()},
	Settings: []Setting{settingRoomSize},

	Admit: func(r Room, a Applicant) *Refusal {
		limit := min(configuredSize(r), storedSize(r))
		if limit < maxRoomSize && a.Ahead >= limit && !a.HasPlace {
			return RoomFull()
		}
		return nil
	},

	SettingsChanged: func(r Room, before Settings) []room.Write {
		if before.Get(settingRoomSize) != strconv.Itoa(storedSize(r)) || configuredSize(r) <= storedSize(r) {
			return nil // the limit is another node's, or Tick lowers it
		}
		return []room.Write{fieldRoomSize.Set(configuredSize(r))}
	},

	Next: func(r Room) time.Time { return DueIf(configuredSize(r) < storedSize(r)) },
	Tick: func(_ time.Time, r Room) ([]room.Write, []Expulsion) {
		return []room.Write{fieldRoomSize.Set(configuredSize(r))}, nil
	},
}

// RoomFull is the refusal for somebody who finds no place.
func RoomFull() *Refusal {
	return &Refusal{Type: "wait", Condition: "service-unavailable", Text: "the room is full", Code: errcode.RoomFull}
}

func configuredSize(r Room) int { return fieldRoomSize.Decode(r.Settings.Get(settingRoomSize)) }

func storedSize(r Room) int {
	if n := fieldRoomSize.Get(r.State); n > 0 {
		return n
	}
	return maxRoomSize
}
