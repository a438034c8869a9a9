package module

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// recordRetryDelay is the pause before a required recording that has failed is started again.
const recordRetryDelay = 15 * time.Second

// obligation forwards only media that is being recorded. The modules that offer a way around a recording ask
// [Room.MustRecord]: its stop, encrypted links and breakout rooms.
var obligation = Module{
	Meeting:  true,
	Fields:   []room.Rule{fieldRecordRequired.Rule()},
	Settings: []Setting{SettingRecordRequired},

	MaySend: func(r Room, o Occupant, _ room.Source) bool {
		return !r.MustRecord() || CurrentRecording(r.State, File).Status == RecordingOn && !IsPaused(r.State) && !o.Encrypts
	},

	SettingsChanged: func(r Room, before Settings) []room.Write {
		was := r
		was.Settings = before
		if was.IsListed(SettingRecordRequired) && !r.IsListed(SettingRecordRequired) {
			return []room.Write{fieldRecordRequired.Set(false)}
		}
		return nil
	},

	Next: func(r Room) time.Time {
		switch {
		case !r.MustRecord() || r.OnlyChat:
			return time.Time{}
		case !fieldRecordRequired.Get(r.State):
			return Immediately
		}
		if last := CurrentRecording(r.State, File); !last.IsActive() && !isRecordRuleDue(r) {
			return time.UnixMilli(last.Since).Add(recordRetryDelay)
		}
		return time.Time{}
	},

	Tick: func(now time.Time, r Room) ([]room.Write, []Expulsion) {
		if !fieldRecordRequired.Get(r.State) {
			return []room.Write{fieldRecordRequired.Set(true)}, nil
		}
		return []room.Write{beginRecording(now, r, File, Occupant{}, "")}, nil
	},
}
