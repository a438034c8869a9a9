// Package checksum ends a stored JSON object with the field "crc", the CRC-32 of the bytes before it. It shows damage
// that leaves the JSON valid. Readers that do not know the field skip it.
package checksum

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
)

const field = `,"crc":"`

var errWrong = errors.New("wrong checksum")

func trailer(body []byte) []byte { return fmt.Appendf(nil, field+`%08x"}`, crc32.ChecksumIEEE(body)) }

// Marshal encodes a struct that has at least one field.
func Marshal(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	body := text[:len(text)-len("}")]
	return append(body, trailer(body)...), nil
}

// Unmarshal also accepts an object without a checksum.
func Unmarshal(text []byte, into any) error {
	at := max(len(text)-len(trailer(nil)), 0)
	if bytes.HasPrefix(text[at:], []byte(field)) && !bytes.Equal(text[at:], trailer(text[:at])) {
		return errWrong
	}
	return json.Unmarshal(text, into)
}
