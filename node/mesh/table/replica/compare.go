package replica

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
)

const (
	maxListed = 32 // a branch with more records is described by its children
	entrySize = hashSize + 8 + hashSize
)

var errBadSummary = errors.New("malformed summary of a branch")

// Probe asks whether a branch of the digest tree is the same at a peer.
type Probe struct {
	Path   []byte `json:"path,omitempty"` // hex digits; empty for the root
	Digest []byte `json:"digest"`
}

// Summary answers a probe. At most one field is set, and none for an empty branch that differs.
type Summary struct {
	Equal    bool   `json:"equal,omitempty"`
	Children []byte `json:"children,omitempty"` // 16 digests
	Entries  []byte `json:"entries,omitempty"`  // ID, version and hash of each record
}

// Difference is what a comparison with a peer has left to do.
type Difference struct {
	Probes      []Probe
	Fetch, Send []ID
}

// Probe returns the probe for a branch. A comparison starts with the root.
func (r *Replica) Probe(path ...byte) Probe {
	b := r.tree.at(path...)
	return Probe{path, b.digest[:]}
}

// Summarize answers a peer's probe.
func (r *Replica) Summarize(p Probe) (s Summary) {
	switch b := r.tree.at(p.Path...); {
	case bytes.Equal(p.Digest, b.digest[:]):
		s.Equal = true
	case b.children != nil && b.count > maxListed:
		for i := range b.children {
			s.Children = append(s.Children, b.children[i].digest[:]...)
		}
	default:
		for _, record := range b.collect(nil) {
			s.Entries = append(binary.BigEndian.AppendUint64(append(s.Entries, record.ID[:]...), record.Version), record.hash[:]...)
		}
	}
	return s
}

// Compare adds to d what follows from a peer's answer to a probe.
func (r *Replica) Compare(p Probe, s Summary, d *Difference) error {
	switch {
	case s.Equal:
	case len(s.Children) == fanOut*hashSize && len(p.Path) < depth:
		for i := range fanOut {
			if child := r.Probe(append(slices.Clone(p.Path), byte(i))...); !bytes.HasPrefix(s.Children[i*hashSize:], child.Digest) {
				d.Probes = append(d.Probes, child)
			}
		}
	case len(s.Children) == 0 && len(s.Entries)%entrySize == 0:
		r.compareEntries(r.tree.at(p.Path...), s.Entries, d)
	default:
		return errBadSummary
	}
	return nil
}

func (r *Replica) compareEntries(b branch, entries []byte, d *Difference) {
	current := make(map[ID]bool) // at the peer
	for entry := range slices.Chunk(entries, entrySize) {
		id, version := ID(entry), binary.BigEndian.Uint64(entry[hashSize:])
		own := r.Get(id)
		switch {
		case own != nil && own.hash == hash(entry[hashSize+8:]):
			current[id] = true
		case own == nil, version == own.Version, r.rules[own.Kind()].merges():
			d.Fetch = append(d.Fetch, id)
		case version > own.Version:
			d.Fetch = append(d.Fetch, id)
			current[id] = true
		}
	}
	for _, own := range b.collect(nil) {
		if !current[own.ID] {
			d.Send = append(d.Send, own.ID)
		}
	}
}
