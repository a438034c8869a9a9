package breakout

import (
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

var (
	// fieldInherited is, in a breakout room, the value that a key had in the main room when it was last copied.
	fieldInherited = room.Field[string]{Key: "inherited/", Codec: room.String}
	// fieldGroupsTalk exempts the breakout rooms from the main room's rules for microphones.
	fieldGroupsTalk = room.Field[bool]{Key: "breakout-talk", Codec: room.Bool, Merge: room.LastWins}
)

// Rules returns the fields of a main room that its breakout rooms inherit.
func Rules(l *module.List, main room.Values) room.Values {
	rules := make(room.Values)
	for key, value := range main {
		if heir(l, key) != nil {
			rules[key] = value
		}
	}
	if fieldGroupsTalk.Get(main) {
		rules.With(module.AudioModeration.Field.Set(false))
		if muted := module.ReadMetadata[module.Object](main, "startMuted"); muted != nil {
			muted["audio"] = false
			rules.With(module.FieldMetadata.Of("startMuted").Set(module.EncodeJSON(muted)))
		}
	}
	return rules
}

// heir returns the module that inherits a key, or nil.
func heir(l *module.List, key string) *module.Module {
	matches := func(k string) bool { return key == k || strings.HasSuffix(k, "/") && strings.HasPrefix(key, k) }
	for m := range l.Each {
		if slices.ContainsFunc(m.Inherited, matches) {
			return m
		}
	}
	return nil
}

// Inherit returns the writes that bring a breakout room up to date with r.MainRules. It copies only what has changed
// there, so what a moderator sets in the breakout room holds until the same rule changes in the main room.
func Inherit(l *module.List, r module.Room) (writes []room.Write) {
	if r.MainRules == nil {
		return nil
	}
	keys := slices.AppendSeq(fieldInherited.Subjects(r.State), maps.Keys(r.MainRules))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		m, copied := heir(l, key), fieldInherited.Of(key)
		before, change := copied.Get(r.State), room.Write{Key: key, Value: r.MainRules[key]}
		switch {
		case m == nil || before == change.Value:
			continue
		case m.Inherit != nil:
			writes = append(writes, m.Inherit(r, before, change)...)
		default:
			writes = append(writes, change)
		}
		writes = append(writes, copied.Set(change.Value))
	}
	return writes
}
