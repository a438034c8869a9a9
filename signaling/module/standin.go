package module

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

var keyFieldsOfAll = [...]room.Field[key]{fieldStreamKey, fieldViewerKey, fieldCaptionKey}

// standIns withdraws the keys that a stand-in has made, and its links to the recordings that it has started, once a
// moderator has returned. It is given no others.
var standIns = Module{
	Meeting: true,

	Next: func(r Room) time.Time {
		return dueIf((len(standInKeys(r.State)) > 0 || CurrentRecording(r.State, File).StandIn != "") && hasOwnModerator(r))
	},

	Tick: func(now time.Time, r Room) (writes []room.Write, _ []Expulsion) {
		for _, field := range standInKeys(r.State) {
			k := field.Get(r.State)
			switch {
			case moderates(r, k.StandIn): // it has been given the role for good
				k.StandIn = ""
			case field.Key == fieldCaptionKey.Key:
				k = newCaptionKey(now, r, "")
			default:
				k = nextKey(r, now, field, "", false)
			}
			writes = append(writes, field.Set(k))
		}
		if file := CurrentRecording(r.State, File); file.StandIn != "" {
			if !moderates(r, file.StandIn) {
				writes = append(writes, markRemoval(now, r, file.StandIn, ""))
			}
			file.StandIn = ""
			writes = append(writes, FieldRecording.Of(string(File)).Set(file))
		}
		return writes, nil
	},
}

func standInKeys(state room.Reader) (fields []room.Field[key]) {
	for _, field := range keyFieldsOfAll {
		if field.Get(state).StandIn != "" {
			fields = append(fields, field)
		}
	}
	return fields
}

// hasOwnModerator reports whether the meeting has a moderator, and none who only stands in.
func hasOwnModerator(r Room) (found bool) {
	for o := range r.Roles {
		if o.StandIn {
			return false
		}
		found = found || o.Moderator
	}
	return found
}

func moderates(r Room, person string) bool {
	for o := range r.Roles {
		if o.Person == person && o.Moderator {
			return true
		}
	}
	return false
}
