package module

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const nsJitmeet = "http://jitsi.org/jitmeet"

// object is a JSON object.
type object = map[string]any

// jsonMessage returns the element in which Jitsi's components speak.
func jsonMessage(identity string, content object) *stanza.Element {
	content["type"] = identity
	return stanza.New(nsJitmeet, "json-message").WithText(encodeJSON(content))
}

// nonCharacters are valid in JSON and in Go, but not in XML.
var nonCharacters = strings.NewReplacer("\ufffe", `\ufffe`, "\uffff", `\uffff`)

func encodeJSON(value any) string {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // the values of this package always marshal
	return nonCharacters.Replace(strings.TrimSuffix(b.String(), "\n"))
}

// jsonCodec stores a field as JSON.
func jsonCodec[T any]() room.Codec[T] {
	return room.Codec[T]{
		Encode: func(value T) string { return encodeJSON(value) },
		Decode: func(text string) (value T, ok bool) {
			err := json.Unmarshal([]byte(text), &value)
			return value, err == nil
		},
	}
}

// notice returns a message for the occupants that to selects.
func notice(to func(Occupant) bool, child *stanza.Element) Notice {
	return Notice{To: to, Children: []*stanza.Element{child}}
}
