package recording

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// recordRetryDelay is the pause before a required recording that has failed is started again.
const recordRetryDelay = 15 * time.Second

// Obligation forwards only media that is being recorded. The modules that offer a way around a recording ask
// [module.Room.MustRecord]: its stop, encrypted links and breakout rooms.
var Obligation = module.Module{
	Meeting:  true,
	Fields:   []room.Rule{module.FieldRecordRequired.Rule()},
	Settings: []module.Setting{module.SettingRecordRequired},

	MaySend: func(r module.Room, o module.Occupant, _ room.Source) bool {
		if !r.MustRecord() {
			return true
		}
		return Current(r.State, File).Status == On && !IsPaused(r.State) && !o.Encrypts
	},

	SettingsChanged: func(r module.Room, before module.Settings) []room.Write {
		was := r
		was.Settings = before
		if was.IsListed(module.SettingRecordRequired) && !r.IsListed(module.SettingRecordRequired) {
			return []room.Write{module.FieldRecordRequired.Set(false)}
		}
		return nil
	},

	Next: func(r module.Room) time.Time {
		switch {
		case !r.MustRecord() || r.OnlyChat:
			return time.Time{}
		case !module.FieldRecordRequired.Get(r.State):
			return module.Immediately
		}
		if last := Current(r.State, File); !last.IsActive() && !isRecordRuleDue(r) {
			return time.UnixMilli(last.Since).Add(recordRetryDelay)
		}
		return time.Time{}
	},

	Tick: func(now time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		if !module.FieldRecordRequired.Get(r.State) {
			return []room.Write{module.FieldRecordRequired.Set(true)}, nil
		}
		return []room.Write{Begin(now, r, File, module.Occupant{}, "")}, nil
	},
}
