package outputs

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// MaxUnsupervised is how long a recording, a live stream or a broadcast goes on while nobody could stop it.
const MaxUnsupervised = 5 * time.Minute

// fieldUnsupervised is since when that has been so, in Unix milliseconds.
var fieldUnsupervised = room.Field[int64]{Key: "unsupervised", Codec: module.JSONCodec[int64]()}

// Supervision stops what the last moderator has left running. A recording that the operator's rules have started goes on.
var Supervision = module.Module{
	Meeting: true,
	Fields:  []room.Rule{fieldUnsupervised.Rule()},

	Next: func(r module.Room) time.Time {
		since, unsupervised := fieldUnsupervised.Get(r.State), isUnsupervised(r)
		if unsupervised && since != 0 {
			return time.UnixMilli(since).Add(MaxUnsupervised)
		}
		return module.DueIf(unsupervised || since != 0)
	},

	Tick: func(now time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		writes := []room.Write{fieldUnsupervised.Set(0)}
		switch {
		case !isUnsupervised(r):
			return writes, nil
		case fieldUnsupervised.Get(r.State) == 0:
			return []room.Write{fieldUnsupervised.Set(now.UnixMilli())}, nil
		}
		for _, mode := range recording.Modes {
			if current := recording.Current(r.State, mode); needsSupervision(r, mode, current) {
				writes = append(writes, recording.Field.Of(string(mode)).Set(current.Ended(now, "", "")))
			}
		}
		return append(writes, webcast.Stop(r.State, "")...), nil
	},
}

// needsSupervision leaves a recording to its starter, whom a login may allow that without the role.
func needsSupervision(r module.Room, mode recording.Mode, rec recording.Session) bool {
	if !rec.IsActive() {
		return false
	}
	isByRule := r.MustRecord() || rec.By == "" && r.IsListed(recording.Setting)
	if mode == recording.File && isByRule {
		return false
	}
	for o := range r.Roles {
		if rec.ByRight && (o.Nick == rec.By || o.ID == rec.By) {
			return false
		}
	}
	return true
}

func isUnsupervised(r module.Room) bool {
	for o := range r.Roles {
		if o.Moderator {
			return false
		}
	}
	needsIt := func(mode recording.Mode) bool { return needsSupervision(r, mode, recording.Current(r.State, mode)) }
	return webcast.Current(r.State).On || slices.ContainsFunc(recording.Modes[:], needsIt)
}
