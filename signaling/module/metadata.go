package module

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	metadataIdentity = "room_metadata"

	maxMetadataKeys  = 32
	maxMetadataKey   = 64   // bytes
	maxMetadataValue = 2048 // bytes of JSON
)

// FieldMetadata is one member of the metadata, as JSON.
var FieldMetadata = room.Field[string]{Key: "meta/", Codec: room.String}

// serverKeys are the members that Jitsi's clients take for the server's word. With services, a moderator could give
// everybody a TURN server of its own.
var serverKeys = []string{
	"allownersEnabled", "asyncTranscription", "audioTranslationRequests", "conferencePresetsServiceEnabled", "dialinEnabled",
	"lobbyEnabled", "moderators", "participants", "participantsSoftLimit", "services", "storedRoom", "transcriberType", "transcription", "visitorsEnabled",
}

// MetadataExtension lets Jitsi's clients control another module through a member of the metadata.
type MetadataExtension struct {
	// Key names the member. Check and Handle get the requests that set it, as the hooks of a [Module] do.
	Key    string
	Check  func(r Room, req *Request, data json.RawMessage) *Refusal
	Handle func(r Room, req *Request, data json.RawMessage) ([]room.Write, *Refusal)
	// Show amends the metadata that clients get, and Reads is the field that it depends on.
	Show  func(r Room, all Object)
	Reads room.Rule
}

// Metadata is Jitsi's room_metadata component: a JSON object that moderators write and everybody reads. Its member
// startMuted is "everyone starts muted", which Jitsi's clients obey only if it precedes their own presence.
func Metadata(ext MetadataExtension) Module {
	return Module{
		Fields:  []room.Rule{FieldMetadata.Rule()},
		Reads:   []room.Rule{AudioModeration.Field.Rule(), VideoModeration.Field.Rule(), ext.Reads},
		Address: "metadata", Identity: metadataIdentity,

		Inherited: []string{FieldMetadata.Of("permissions").Key, FieldMetadata.Of("startMuted").Key},
		Inherit:   inheritMembers,

		Check:   ext.check,
		Handle:  ext.handle,
		Changed: func(r Room, _ room.Values, _ []string) []Notice { return []Notice{metadataNotice(r, ext)} },

		GreetsEarly: true,
		Greet: func(r Room, _ Occupant, g Greeting) []*stanza.Element {
			all := currentMetadata(r, ext)
			if len(all) == 0 || g.Occasion == Promoted {
				return nil
			}
			return []*stanza.Element{JSONMessage(metadataIdentity, Object{"metadata": all})}
		},
	}
}

func (ext MetadataExtension) check(r Room, req *Request) *Refusal {
	if request, ok := parseMetadataRequest(req.Stanza); ok && request.Key == ext.Key {
		return ext.Check(r, req, request.Data)
	}
	return nil
}

func (ext MetadataExtension) handle(r Room, req *Request) ([]room.Write, *Refusal) {
	if !req.From.Moderator {
		return nil, ModeratorsOnly()
	}
	var value bytes.Buffer
	request, ok := parseMetadataRequest(req.Stanza)
	if !ok || json.Compact(&value, request.Data) != nil {
		return nil, BadRequest("want a JSON object with a key and data")
	}
	field := FieldMetadata.Of(request.Key)
	switch {
	case slices.Contains(serverKeys, request.Key):
		return nil, NotAllowed("only the server sets " + request.Key)
	case len(request.Key) > maxMetadataKey || value.Len() > maxMetadataValue:
		return nil, OverLimit("a key has at most %d bytes, and its data %d", maxMetadataKey, maxMetadataValue)
	case field.Get(r.State) == "" && len(FieldMetadata.Subjects(r.State)) >= maxMetadataKeys:
		return nil, OverLimit("the metadata has at most %d keys", maxMetadataKeys)
	}
	writes := []room.Write{field.Set(value.String())}
	if request.Key == ext.Key {
		switched, refusal := ext.Handle(r, req, request.Data)
		return append(writes, switched...), refusal
	}
	return writes, nil
}

type metadataRequest struct {
	Key  string
	Data json.RawMessage
}

func parseMetadataRequest(st *stanza.Element) (request metadataRequest, ok bool) {
	e := st.Child(NSJitmeet, metadataIdentity)
	ok = e != nil && json.Unmarshal([]byte(e.Text), &request) == nil && request.Key != ""
	return request, ok
}

// Announce sends everybody the metadata, after an [Input] has changed what Show adds.
func (ext MetadataExtension) Announce(r Room) Announcement {
	m := Metadata(ext)
	return m.Announce(metadataNotice(r, ext))
}

func metadataNotice(r Room, ext MetadataExtension) Notice {
	return NewNotice(nil, JSONMessage(metadataIdentity, Object{"metadata": currentMetadata(r, ext)}))
}

// currentMetadata returns the metadata as clients get it. Whoever joins a moderated room starts muted.
func currentMetadata(r Room, ext MetadataExtension) Object {
	all, state := make(Object), r.State
	for _, key := range FieldMetadata.Subjects(state) {
		if value := json.RawMessage(FieldMetadata.Of(key).Get(state)); json.Valid(value) {
			all[key] = value
		}
	}
	if AudioModeration.wasUsed(state) || VideoModeration.wasUsed(state) {
		chosen := ReadMetadata[struct{ Audio, Video bool }](state, "startMuted")
		all["startMuted"] = Object{
			"audio": chosen.Audio || AudioModeration.IsOn(state),
			"video": chosen.Video || VideoModeration.IsOn(state),
		}
	}
	ext.Show(r, all)
	return all
}

// ReadMetadata decodes a member. What is missing or malformed stays zero.
func ReadMetadata[T any](state room.Reader, key string) (value T) {
	if text := FieldMetadata.Of(key).Get(state); text != "" {
		_ = json.Unmarshal([]byte(text), &value)
	}
	return value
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
		was := string(old[name])
		repeatsDefault := was == "" && string(value) == "false" && own[name] != nil
		if was != string(value) && !repeatsDefault {
			own[name] = value
		}
	}
	if merged := EncodeJSON(own); len(merged) <= maxMetadataValue {
		change.Value = merged
	}
	return []room.Write{change}
}
