package outputs

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// StandIns withdraws the keys that a stand-in has made, and its links to the recordings that it has started, once a
// moderator has returned. It is given no others.
var StandIns = module.Module{
	Meeting: true,

	Next: func(r module.Room) time.Time {
		hasLeftAny := len(standInKeys(r.State)) > 0 || recording.Current(r.State, recording.File).StandIn != ""
		return module.DueIf(hasLeftAny && hasOwnModerator(r))
	},

	Tick: func(now time.Time, r module.Room) (writes []room.Write, _ []module.Expulsion) {
		for _, field := range standInKeys(r.State) {
			k := field.Get(r.State)
			if moderates(r, k.StandIn) { // it has been given the role for good
				k.StandIn = ""
			} else {
				k = nextKey(now, r, field)
			}
			writes = append(writes, field.Set(k))
		}
		if file := recording.Current(r.State, recording.File); file.StandIn != "" {
			if !moderates(r, file.StandIn) {
				writes = append(writes, markRemoval(now, r, file.StandIn, ""))
			}
			file.StandIn = ""
			writes = append(writes, recording.Field.Of(string(recording.File)).Set(file))
		}
		return writes, nil
	},
}

func standInKeys(state room.Reader) (fields []room.Field[module.Key]) {
	for _, field := range KeyFields {
		if field.Get(state).StandIn != "" {
			fields = append(fields, field)
		}
	}
	return fields
}

// hasOwnModerator reports whether the meeting has a moderator, and none who only stands in.
func hasOwnModerator(r module.Room) (found bool) {
	for o := range r.Roles {
		if o.StandIn {
			return false
		}
		found = found || o.Moderator
	}
	return found
}

func moderates(r module.Room, person string) bool {
	for o := range r.Roles {
		if o.Person == person && o.Moderator {
			return true
		}
	}
	return false
}
