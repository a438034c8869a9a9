// Package causal tells whether one change of a record's field was made in knowledge of another, without a clock. It is
// an engine.
//
// Each field that has changed has a version vector. A vector keeps its [MaxWriters] latest writers, and takes every
// change before theirs as known. So a concurrent change is missed only if that many processes have changed the same
// field meanwhile.
package causal

import (
	"maps"
	"slices"
	"time"
)

// MaxWriters bounds a [Vector].
const MaxWriters = 8

const (
	writerBits = 24
	writerMask = 1<<writerBits - 1
)

// Writer is a random number that stands for one process, which makes its changes one after the other. A node's name
// would not do, because a node that starts with old data has forgotten its own changes.
type Writer uint32

// Vector holds the last change of each writer, the latest first. A change is a counter above 24 bits of its writer.
type Vector []uint64

// Next returns a vector of one change, which follows all of v.
func (v Vector) Next(w Writer) Vector {
	var counter uint64
	if len(v) > 0 {
		counter = v[0] >> writerBits
	}
	return Vector{(counter+1)<<writerBits | uint64(w)&writerMask}
}

// Covers reports whether v knows all changes of other.
func (v Vector) Covers(other Vector) bool { return slices.Equal(v.join(other), v) }

// IsConcurrent reports whether each vector has a change that the other lacks.
func (v Vector) IsConcurrent(other Vector) bool { return !v.Covers(other) && !other.Covers(v) }

func (v Vector) join(other Vector) (joined Vector) {
	all := slices.Concat(v, other)
	slices.Sort(all)
	for _, change := range slices.Backward(all) {
		hasWriter := slices.ContainsFunc(joined, func(c uint64) bool { return c&writerMask == change&writerMask })
		if !hasWriter && len(joined) < MaxWriters {
			joined = append(joined, change)
		}
	}
	return joined
}

// Versions are the vectors of a record by field. The methods leave their receiver as it is.
type Versions map[string]Vector

// Advance returns the versions after w has changed a field.
func (vs Versions) Advance(field string, w Writer) Versions {
	return vs.Join(Versions{field: vs[field].Next(w)})
}

// Join returns the versions of a merged record.
func (vs Versions) Join(other Versions) Versions {
	if len(vs) == 0 {
		return maps.Clone(other)
	}
	joined := maps.Clone(vs)
	for field, v := range other {
		joined[field] = joined[field].join(v)
	}
	return joined
}

// Compare returns 1 if a follows b, -1 if b follows a, and 0 if they are equal or concurrent.
func Compare(a, b Vector) int {
	switch covers := a.Covers(b); {
	case covers == b.Covers(a):
		return 0
	case covers:
		return 1
	}
	return -1
}

// NextGeneration returns the generation of a key after a revocation: the time in Unix milliseconds if that is higher.
// Otherwise the step varies, so that two nodes whose clocks are behind do not make the same key.
func NextGeneration(now time.Time, current int64) int64 {
	if now.UnixMilli() > current {
		return now.UnixMilli()
	}
	return current + 1 + now.UnixMilli()&0xfff
}

// MergeGenerations returns the higher of two generations. After concurrent revocations it returns a new one, because
// either may have been meant for the key that the other has made.
func MergeGenerations(a, b int64, ofA, ofB Vector) int64 {
	if a != b && ofA.IsConcurrent(ofB) {
		return max(a, b) + 1
	}
	return max(a, b)
}
