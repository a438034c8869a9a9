package module

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// MaxUnsupervised is how long a recording, a live stream or a broadcast goes on while nobody could stop it.
const MaxUnsupervised = 5 * time.Minute

// fieldUnsupervised is since when that has been so, in Unix milliseconds.
var fieldUnsupervised = room.Field[int64]{Key: "unsupervised", Codec: jsonCodec[int64]()}

// supervision stops what the last moderator has left running. A recording that the operator's rules have started goes on.
var supervision = Module{
	Meeting: true,
	Fields:  []room.Rule{fieldUnsupervised.Rule()},

	Next: func(r Room) time.Time {
		since, unsupervised := fieldUnsupervised.Get(r.State), isUnsupervised(r)
		if unsupervised && since != 0 {
			return time.UnixMilli(since).Add(MaxUnsupervised)
		}
		return dueIf(unsupervised || since != 0)
	},

	Tick: func(now time.Time, r Room) ([]room.Write, []Expulsion) {
		writes := []room.Write{fieldUnsupervised.Set(0)}
		switch {
		case !isUnsupervised(r):
			return writes, nil
		case fieldUnsupervised.Get(r.State) == 0:
			return []room.Write{fieldUnsupervised.Set(now.UnixMilli())}, nil
		}
		for _, mode := range RecordingModes {
			if current := CurrentRecording(r.State, mode); needsSupervision(r, mode, current) {
				writes = append(writes, FieldRecording.Of(string(mode)).Set(current.Ended(now, "", "")))
			}
		}
		return append(writes, stopBroadcast(r.State, "")...), nil
	},
}

// needsSupervision leaves a recording to its starter, whom a login may allow that without the role.
func needsSupervision(r Room, mode RecordingMode, rec Recording) bool {
	if !rec.IsActive() || mode == File && (r.MustRecord() || rec.By == "" && r.IsListed(SettingRecord)) {
		return false
	}
	for o := range r.Roles {
		if rec.ByRight && (o.Nick == rec.By || o.ID == rec.By) {
			return false
		}
	}
	return true
}

func isUnsupervised(r Room) bool {
	for o := range r.Roles {
		if o.Moderator {
			return false
		}
	}
	return CurrentBroadcast(r.State).On ||
		slices.ContainsFunc(RecordingModes[:], func(mode RecordingMode) bool { return needsSupervision(r, mode, CurrentRecording(r.State, mode)) })
}
