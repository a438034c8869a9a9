package module

import (
	"github.com/atoll-mesh/atoll/cascade/room"
)

// SettingRecordRequired lists the rooms whose recording starts by itself and cannot be stopped.
var SettingRecordRequired = roomsSetting("record-required", "rooms that must be recorded")

// fieldRecordRequired makes the obligation hold at nodes that lack the setting.
var fieldRecordRequired = room.Field[bool]{Key: "recordrequired", Codec: room.Bool, Restricts: true}

func (r Room) MustRecord() bool {
	return fieldRecordRequired.Get(r.State) || r.IsListed(SettingRecordRequired)
}
