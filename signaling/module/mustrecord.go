package module

import (
	"github.com/atoll-mesh/atoll/cascade/room"
)

// SettingRecordRequired lists the rooms whose recording starts by itself and cannot be stopped.
var SettingRecordRequired = RoomsSetting("record-required", "rooms that must be recorded")

// FieldRecordRequired makes the obligation hold at nodes that lack the setting.
var FieldRecordRequired = room.Field[bool]{Key: "recordrequired", Codec: room.Bool, Restricts: true}

// MustRecord reports whether the operator requires a recording of the meeting.
func (r Room) MustRecord() bool {
	return FieldRecordRequired.Get(r.State) || r.IsListed(SettingRecordRequired)
}
