package module

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// NSJitmeet is the namespace of Jitsi's own elements.
const NSJitmeet = "http://jitsi.org/jitmeet"

// Object is a JSON object.
type Object = map[string]any

// JSONMessage returns the element in which Jitsi's components speak.
func JSONMessage(identity string, content Object) *stanza.Element {
	content["type"] = identity
	return stanza.New(NSJitmeet, "json-message").WithText(EncodeJSON(content))
}

// nonCharacters are valid in JSON and in Go, but not in XML.
var nonCharacters = strings.NewReplacer("\ufffe", `\ufffe`, "\uffff", `\uffff`)

// EncodeJSON returns JSON that is valid as the text of an XML element. The value must marshal.
func EncodeJSON(value any) string {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value)
	return nonCharacters.Replace(strings.TrimSuffix(b.String(), "\n"))
}

// JSONCodec stores a field as JSON.
func JSONCodec[T any]() room.Codec[T] {
	return room.Codec[T]{
		Encode: func(value T) string { return EncodeJSON(value) },
		Decode: func(text string) (value T, ok bool) {
			err := json.Unmarshal([]byte(text), &value)
			return value, err == nil
		},
	}
}

// NewNotice returns a message for the occupants that to selects.
func NewNotice(to func(Occupant) bool, child *stanza.Element) Notice {
	return Notice{To: to, Children: []*stanza.Element{child}}
}
