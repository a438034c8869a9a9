package jitsienv

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// section is a YAML mapping that keeps its order.
type section []field

type field struct {
	key   string
	value any // a section, or a value that JSON can encode
}

// set assigns a key. Dots in it descend into sections.
func (s *section) set(key string, value any) {
	key, rest, nested := strings.Cut(key, ".")
	i := slices.IndexFunc(*s, func(f field) bool { return f.key == key })
	if i < 0 {
		i, *s = len(*s), append(*s, field{key: key})
	}
	if nested {
		inner, _ := (*s)[i].value.(section)
		inner.set(rest, value)
		value = inner
	}
	(*s)[i].value = value
}

func (s section) yaml() []byte {
	out := bytes.NewBufferString("# Written by `atoll import`. `atoll check --config FILE` validates it.\n")
	s.write(out, "")
	return out.Bytes()
}

func (s section) write(out *bytes.Buffer, indent string) {
	for _, f := range s {
		if inner, ok := f.value.(section); ok {
			out.WriteString(indent + f.key + ":\n")
			inner.write(out, indent+"  ")
		} else {
			out.WriteString(indent + f.key + ": " + toJSON(f.value) + "\n")
		}
	}
}

// toJSON also yields YAML, in which no text can be mistaken for another type or for a comment.
func toJSON(value any) string {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // the values are text, numbers, booleans, and lists and maps of those
	return strings.TrimSpace(out.String())
}
