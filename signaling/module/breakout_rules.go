package module

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
)

var (
	// fieldInherited is, in a breakout room, the value that a key had in the main room when it was last copied.
	fieldInherited = room.Field[string]{Key: "inherited/", Codec: room.String}
	// fieldGroupsTalk exempts the breakout rooms from the main room's rules for microphones.
	fieldGroupsTalk = room.Field[bool]{Key: "breakout-talk", Codec: room.Bool, Merge: room.LastWins}
)

// RulesForGroups returns the fields of a main room that its breakout rooms inherit.
func (l *List) RulesForGroups(main room.Values) room.Values {
	rules := make(room.Values)
	for key, value := range main {
		if l.heir(key) != nil {
			rules[key] = value
		}
	}
	if fieldGroupsTalk.Get(main) {
		rules.With(audioModeration.field.Set(false))
		if muted := readMetadata[object](main, "startMuted"); muted != nil {
			muted["audio"] = false
			rules.With(fieldMetadata.Of("startMuted").Set(encodeJSON(muted)))
		}
	}
	return rules
}

// silencesGroups reports whether the main room has a rule that [fieldGroupsTalk] lifts.
func silencesGroups(state room.Values) bool {
	return audioModeration.isOn(state) || readMetadata[struct{ Audio bool }](state, "startMuted").Audio
}

// heir returns the module that inherits a key, or nil.
func (l *List) heir(key string) *Module {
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
func (l *List) Inherit(r Room) (writes []room.Write) {
	if r.MainRules == nil {
		return nil
	}
	keys := slices.AppendSeq(fieldInherited.Subjects(r.State), maps.Keys(r.MainRules))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		m, copied := l.heir(key), fieldInherited.Of(key)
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

// inheritMembers applies to a JSON object of the metadata the members that have changed in the main room.
func inheritMembers(r Room, before string, change room.Write) []room.Write {
	members := func(text string) map[string]json.RawMessage {
		var all map[string]json.RawMessage
		if json.Unmarshal([]byte(text), &all) != nil || all == nil {
			return make(map[string]json.RawMessage)
		}
		return all
	}
	own, old, current := members(r.State[change.Key]), members(before), members(change.Value)
	for name := range old {
		if current[name] == nil {
			delete(own, name)
		}
	}
	for name, value := range current {
		// Some clients repeat every flag in each request, and a missing one is false.
		if was := string(old[name]); was != string(value) && (was != "" || string(value) != "false" || own[name] == nil) {
			own[name] = value
		}
	}
	if merged := encodeJSON(own); len(merged) <= maxMetadataValue {
		change.Value = merged
	}
	return []room.Write{change}
}
