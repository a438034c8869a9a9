package seglog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"time"
)

const trailerSize = len(`,"crc":"00000000"}` + "\n")

// line is a record in a segment. Later releases may add fields.
type line[Value any] struct {
	Seq   uint64    `json:"seq"`
	Time  time.Time `json:"time"`
	Until time.Time `json:"until,omitzero"`
	Keys  []string  `json:"keys,omitempty"`
	Value Value     `json:"value"`
}

func encodeLine(seq uint64, r Record) ([]byte, error) {
	text, err := json.Marshal(line[any]{seq, r.Time.UTC(), r.Until.UTC(), r.Keys, r.Value})
	if err != nil {
		return nil, fmt.Errorf("encode a record: %w", err)
	}
	text = text[:len(text)-len("}")]
	if len(text)+trailerSize > MaxRecord {
		return nil, ErrTooLarge
	}
	return append(text, trailer(text)...), nil
}

func decodeLine(text []byte) (l line[json.RawMessage], ok bool) {
	return l, isIntact(text) && json.Unmarshal(text, &l) == nil
}

func isIntact(text []byte) bool {
	body := len(text) - trailerSize
	return body > 0 && bytes.Equal(text[body:], trailer(text[:body]))
}

func trailer(body []byte) []byte {
	return fmt.Appendf(nil, `,"crc":"%08x"}`+"\n", crc32.ChecksumIEEE(body))
}
