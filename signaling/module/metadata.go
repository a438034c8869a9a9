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

// fieldMetadata is one member of the metadata, as JSON.
var fieldMetadata = room.Field[string]{Key: "meta/", Codec: room.String}

// serverKeys are the members that Jitsi's clients take for the server's word. With services, a moderator could give
// everybody a TURN server of its own.
var serverKeys = []string{
	"allownersEnabled", "asyncTranscription", "audioTranslationRequests", "conferencePresetsServiceEnabled", "dialinEnabled",
	"lobbyEnabled", "moderators", "participants", "participantsSoftLimit", "services", "storedRoom", "transcriberType", "transcription", "visitorsEnabled",
}

// metadata is Jitsi's room_metadata component: a JSON object that moderators write and everybody reads. Its member
// startMuted is "everyone starts muted", which Jitsi's clients obey only if it precedes their own presence.
var metadata = Module{
	Fields:  []room.Rule{fieldMetadata.Rule()},
	Reads:   []room.Rule{audioModeration.field.Rule(), videoModeration.field.Rule(), FieldCaptions.Rule()},
	Address: "metadata", Identity: metadataIdentity,

	Inherited: []string{fieldMetadata.Of("permissions").Key, fieldMetadata.Of("startMuted").Key},
	Inherit:   inheritMembers,

	Check: checkCaptionMetadata,
	Handle: func(r Room, req *Request) ([]room.Write, *Refusal) {
		if !req.From.Moderator {
			return nil, moderatorsOnly()
		}
		var value bytes.Buffer
		request, ok := parseMetadataRequest(req.Stanza)
		if !ok || json.Compact(&value, request.Data) != nil {
			return nil, badRequest("want a JSON object with a key and data")
		}
		field := fieldMetadata.Of(request.Key)
		switch {
		case slices.Contains(serverKeys, request.Key):
			return nil, notAllowed("only the server sets " + request.Key)
		case len(request.Key) > maxMetadataKey || value.Len() > maxMetadataValue:
			return nil, OverLimit("a key has at most %d bytes, and its data %d", maxMetadataKey, maxMetadataValue)
		case field.Get(r.State) == "" && len(fieldMetadata.Subjects(r.State)) >= maxMetadataKeys:
			return nil, OverLimit("the metadata has at most %d keys", maxMetadataKeys)
		}
		writes := []room.Write{field.Set(value.String())}
		if request.Key == recordingMetadata {
			switched, refusal := switchCaptionsByMetadata(r, req, request.Data)
			return append(writes, switched...), refusal
		}
		return writes, nil
	},

	Changed: func(r Room, _ room.Values, _ []string) []Notice { return []Notice{metadataNotice(r)} },

	GreetsEarly: true,
	Greet: func(r Room, _ Occupant, g Greeting) []*stanza.Element {
		all := currentMetadata(r)
		if len(all) == 0 || g.Occasion == Promoted {
			return nil
		}
		return []*stanza.Element{jsonMessage(metadataIdentity, object{"metadata": all})}
	},
}

type metadataRequest struct {
	Key  string
	Data json.RawMessage
}

func parseMetadataRequest(st *stanza.Element) (request metadataRequest, ok bool) {
	e := st.Child(nsJitmeet, metadataIdentity)
	ok = e != nil && json.Unmarshal([]byte(e.Text), &request) == nil && request.Key != ""
	return request, ok
}

func metadataNotice(r Room) Notice {
	return notice(nil, jsonMessage(metadataIdentity, object{"metadata": currentMetadata(r)}))
}

// currentMetadata returns the metadata as clients get it. Whoever joins a moderated room starts muted.
func currentMetadata(r Room) object {
	all, state := make(object), r.State
	for _, key := range fieldMetadata.Subjects(state) {
		if value := json.RawMessage(fieldMetadata.Of(key).Get(state)); json.Valid(value) {
			all[key] = value
		}
	}
	if audioModeration.wasUsed(state) || videoModeration.wasUsed(state) {
		chosen := readMetadata[struct{ Audio, Video bool }](state, "startMuted")
		all["startMuted"] = object{"audio": chosen.Audio || audioModeration.isOn(state), "video": chosen.Video || videoModeration.isOn(state)}
	}
	addCaptionMetadata(r, all)
	return all
}

// readMetadata decodes a member. What is missing or malformed stays zero.
func readMetadata[T any](state room.Reader, key string) (value T) {
	if text := fieldMetadata.Of(key).Get(state); text != "" {
		_ = json.Unmarshal([]byte(text), &value)
	}
	return value
}
