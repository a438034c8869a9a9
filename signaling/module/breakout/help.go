package breakout

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// fieldHelp lists the ids of the breakout rooms that ask for a moderator, separated by spaces.
var fieldHelp = room.Field[string]{Key: "breakout-help", Codec: room.String}

// askingRooms leaves out the rooms that were removed, and those that a moderator has come to.
func askingRooms(r module.Room) []string {
	ids := slices.DeleteFunc(strings.Fields(fieldHelp.Get(r.State)), func(id string) bool { return !HasRoom(r.State, id) })
	if len(ids) == 0 {
		return nil
	}
	for o := range r.Roles {
		if i := slices.Index(ids, o.Place); o.Moderator && i >= 0 {
			ids = slices.Delete(ids, i, i+1)
		}
	}
	return ids
}

// askForHelp makes or withdraws the call of the sender's room.
func askForHelp(r module.Room, from module.Occupant, on bool) ([]room.Write, *module.Refusal) {
	if !HasRoom(r.State, from.Place) {
		return nil, module.NotAllowed("help is asked for in a breakout room")
	}
	ids := slices.DeleteFunc(askingRooms(r), func(id string) bool { return id == from.Place })
	if on {
		ids = append(ids, from.Place)
		slices.Sort(ids)
	}
	return []room.Write{fieldHelp.Set(strings.Join(ids, " "))}, nil
}

// HelpCalls forgets the calls that were answered, so that they do not return when the moderator leaves.
var HelpCalls = module.Module{
	Meeting: true,
	Fields:  []room.Rule{fieldHelp.Rule()},

	Next: func(r module.Room) time.Time {
		return module.DueIf(fieldHelp.Get(r.State) != strings.Join(askingRooms(r), " "))
	},
	Tick: func(_ time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		return []room.Write{fieldHelp.Set(strings.Join(askingRooms(r), " "))}, nil
	},
}
