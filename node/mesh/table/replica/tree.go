package replica

import (
	"cmp"
	"crypto/subtle"
	"slices"
)

const (
	fanOut = 16
	depth  = 3 // 4,096 leaves, with about 25 of 100,000 records each
)

// branch holds the records whose IDs begin with the same hex digits. Its digest is the XOR of their hashes.
type branch struct {
	digest   hash
	count    int
	children *[fanOut]branch // nil in a leaf and in a branch that has always been empty
	records  []*Record       // of a leaf
}

func (id ID) digit(level int) byte { return id[level/2] >> (4 - level%2*4) & 0xf }

// at returns the branch at the end of a path of hex digits.
func (b *branch) at(path ...byte) branch {
	for _, digit := range path {
		if b.children == nil || digit >= fanOut {
			return branch{}
		}
		b = &b.children[digit]
	}
	return *b
}

func (b *branch) get(id ID) *Record {
	for level := 0; b.children != nil; level++ {
		b = &b.children[id.digit(level)]
	}
	for _, r := range b.records {
		if r.ID == id {
			return r
		}
	}
	return nil
}

func (b *branch) collect(records []*Record) []*Record {
	if b.children != nil {
		for i := range b.children {
			records = b.children[i].collect(records)
		}
	}
	return append(records, b.records...)
}

// replace adds a record if old is nil, and removes one if next is.
func (b *branch) replace(old, next *Record, level int) {
	if old != nil {
		subtle.XORBytes(b.digest[:], b.digest[:], old.hash[:])
		b.count--
	}
	if next != nil {
		subtle.XORBytes(b.digest[:], b.digest[:], next.hash[:])
		b.count++
	}
	switch {
	case level < depth:
		if b.children == nil {
			b.children = new([fanOut]branch)
		}
		b.children[cmp.Or(old, next).ID.digit(level)].replace(old, next, level+1)
	case old == nil:
		b.records = append(b.records, next)
	case next == nil:
		b.records = slices.DeleteFunc(b.records, func(r *Record) bool { return r == old })
	default:
		b.records[slices.Index(b.records, old)] = next
	}
}
