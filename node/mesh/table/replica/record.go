package replica

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
)

// Limits of one record, in bytes.
const (
	MaxName    = 1 << 10 // of a kind, and of a key
	MaxValue   = 4 << 20
	MaxEncoded = headerSize + 2*MaxName + MaxValue
)

const (
	hashSize   = 16
	headerSize = hashSize + 8 + 2 + 2
)

var errMalformed = errors.New("malformed record")

// ID identifies a record without naming it.
type ID [hashSize]byte

// IDOf returns the ID of a key of a kind.
func IDOf(kind, key string) ID { return ID(hashOf([]byte(kind + "\x00" + key))) }

type hash [hashSize]byte

func hashOf(b []byte) hash {
	sum := sha256.Sum256(b)
	return hash(sum[:])
}

// Record is one immutable version of a value. A tombstone has only ID and Version. A record has a single pointer, because the garbage collector
// follows those of the whole table in every cycle.
type Record struct {
	encoded []byte
	ID      ID
	Version uint64
	hash    hash // of the encoding
}

// newRecord makes the encoding: ID, version, the lengths of kind and key, kind, key, value.
func newRecord(kind, key string, version uint64, value []byte) *Record {
	id := IDOf(kind, key)
	if len(value) == 0 {
		kind, key = "", ""
	}
	b := append(make([]byte, 0, headerSize+len(kind)+len(key)+len(value)), id[:]...)
	b = binary.BigEndian.AppendUint64(b, version)
	b = binary.BigEndian.AppendUint16(b, uint16(len(kind)))
	b = binary.BigEndian.AppendUint16(b, uint16(len(key)))
	b = append(append(append(b, kind...), key...), value...)
	return &Record{encoded: b, ID: id, Version: version, hash: hashOf(b)}
}

func (r *Record) kindEnd() int {
	return headerSize + int(binary.BigEndian.Uint16(r.encoded[headerSize-4:]))
}

func (r *Record) keyEnd() int {
	return r.kindEnd() + int(binary.BigEndian.Uint16(r.encoded[headerSize-2:]))
}

// Kind returns the name of the record's kind.
func (r *Record) Kind() string { return string(r.encoded[headerSize:r.kindEnd()]) }

// Key returns the record's key, which the caller must not change.
func (r *Record) Key() []byte { return r.encoded[r.kindEnd():r.keyEnd()] }

// Value returns the record's value, which the caller must not change.
func (r *Record) Value() []byte { return r.encoded[r.keyEnd():] }

// Live reports whether r is neither nil nor a tombstone.
func (r *Record) Live() bool { return r.Size() > headerSize }

// Size returns the length of the encoding, or 0 for nil.
func (r *Record) Size() int {
	if r == nil {
		return 0
	}
	return len(r.encoded)
}

func (r *Record) supersedes(o *Record) bool {
	if r.Version == o.Version && r.Live() != o.Live() {
		return o.Live()
	}
	return cmp.Or(cmp.Compare(r.Version, o.Version), bytes.Compare(r.hash[:], o.hash[:])) > 0
}

// Bytes returns the encoding, which the caller must not change.
func (r *Record) Bytes() []byte { return r.encoded }

// IsWellFormed reports whether b encodes a record. It does not read the value.
func IsWellFormed(b []byte) bool {
	r := Record{encoded: b}
	switch {
	case len(b) < headerSize, r.keyEnd() > min(len(b), headerSize+2*MaxName):
		return false
	case binary.BigEndian.Uint64(b[hashSize:]) >= 1<<63:
		return false
	}
	return !r.Live() || len(r.Value()) > 0 && ID(b) == IDOf(r.Kind(), string(r.Key()))
}

// Parse decodes a record, which keeps a reference to b.
func Parse(b []byte) (*Record, error) {
	if !IsWellFormed(b) {
		return nil, errMalformed
	}
	return &Record{encoded: b, ID: ID(b), Version: binary.BigEndian.Uint64(b[hashSize:]), hash: hashOf(b)}, nil
}
