package outputs

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// disclosureDelay lets the other nodes demote whoever has lost a right, before their moderators get the new key.
const disclosureDelay = time.Second

// KeyFields hold all keys of a meeting.
var KeyFields = [...]room.Field[module.Key]{webcast.FieldStreamKey, webcast.FieldViewerKey, captions.FieldKey}

// FieldMaker says who has made a key or started the live stream. Only node/registry/custody reads its values.
var FieldMaker = room.Field[string]{Key: "maker/", Codec: room.String}

// FieldGrantee says who was logged in on a seat that has been given a role. It is node/registry/custody's too.
var FieldGrantee = room.Field[string]{Key: "grantee/", Codec: room.String}

// ReplaceKey returns the write that ends a key because of a change outside the meeting.
func ReplaceKey(now time.Time, r module.Room, field room.Field[module.Key]) room.Write {
	k := nextKey(now, r, field)
	k.Withheld = true
	return field.Set(k)
}

func nextKey(now time.Time, r module.Room, field room.Field[module.Key]) module.Key {
	if field.Key == captions.FieldKey.Key {
		return module.NewKey(now, r, module.Occupant{})
	}
	return webcast.NextKey(r, now, field, module.Occupant{}, false)
}

// Disclosure gives the moderators the keys that were withheld.
var Disclosure = module.Module{
	Meeting: true,

	Next: func(r module.Room) (last time.Time) {
		for _, field := range KeyFields {
			k := field.Get(r.State)
			if due := time.UnixMilli(k.Since).Add(disclosureDelay); k.Withheld && due.After(last) {
				last = due
			}
		}
		return last
	},

	Tick: func(_ time.Time, r module.Room) (writes []room.Write, _ []module.Expulsion) {
		for _, field := range KeyFields {
			if k := field.Get(r.State); k.Withheld {
				k.Withheld = false
				writes = append(writes, field.Set(k))
			}
		}
		return writes, nil
	},
}
