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

// Record is one immutable version of a value. A tombstone has only ID and Version.
type Record struct {
	ID        ID
	Version   uint64
	Kind, Key string
	Value     []byte

	hash hash // of the encoding
}

func newRecord(kind, key string, version uint64, value []byte) *Record {
	r := &Record{ID: IDOf(kind, key), Version: version}
	if len(value) > 0 {
		r.Kind, r.Key, r.Value = kind, key, value
	}
	r.hash = hashOf(r.Append(make([]byte, 0, r.Size())))
	return r
}

// Live reports whether r is neither nil nor a tombstone.
func (r *Record) Live() bool { return r != nil && len(r.Value) > 0 }

// Size returns the length of the encoding, or 0 for nil.
func (r *Record) Size() int {
	if r == nil {
		return 0
	}
	return headerSize + len(r.Kind) + len(r.Key) + len(r.Value)
}

func (r *Record) supersedes(o *Record) bool {
	if r.Version == o.Version && r.Live() != o.Live() {
		return o.Live()
	}
	return cmp.Or(cmp.Compare(r.Version, o.Version), bytes.Compare(r.hash[:], o.hash[:])) > 0
}

// Append appends the encoding: ID, version, the lengths of kind and key, kind, key, value.
func (r *Record) Append(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(append(b, r.ID[:]...), r.Version)
	b = binary.BigEndian.AppendUint16(b, uint16(len(r.Kind)))
	b = binary.BigEndian.AppendUint16(b, uint16(len(r.Key)))
	return append(append(append(b, r.Kind...), r.Key...), r.Value...)
}

// Parse decodes a record, which keeps a reference to b.
func Parse(b []byte) (*Record, error) {
	if len(b) < headerSize {
		return nil, errMalformed
	}
	r := &Record{ID: ID(b), Version: binary.BigEndian.Uint64(b[hashSize:]), hash: hashOf(b)}
	kind, key, rest := int(binary.BigEndian.Uint16(b[headerSize-4:])), int(binary.BigEndian.Uint16(b[headerSize-2:])), b[headerSize:]
	if kind+key > len(rest) || r.Version >= 1<<63 {
		return nil, errMalformed
	}
	if len(rest) == 0 {
		return r, nil
	}
	r.Kind, r.Key, r.Value = string(rest[:kind]), string(rest[kind:kind+key]), rest[kind+key:]
	if !r.Live() || r.ID != IDOf(r.Kind, r.Key) {
		return nil, errMalformed
	}
	return r, nil
}
