package room

import (
	"slices"
	"strconv"
	"strings"
)

// Field declares one field of the room state. Everything that the store, the replication and the readers of a field
// need to know is here. The zero value of T is the value of a field that was never written.
type Field[T comparable] struct {
	// Key is the name on the wire and in tickets, so it never changes. A key that ends in a slash names a family of
	// fields; see [Field.Of].
	Key   string
	Codec Codec[T]
	// Merge resolves concurrent writes, which two sequencers make during a partition.
	Merge Merge
	// Rank, if set, takes precedence over Merge: the concurrent value with the highest rank wins.
	Rank func(T) int
	// Combine, if set, replaces Merge and Rank: it makes one value of two concurrent ones, of which later has the higher dot.
	Combine func(earlier, later T) T
	// Restricts says that a value other than zero limits who may be in the room or send to it. Occupants who joined
	// without knowing of such a value are checked again ([Readmit]). A family cannot restrict.
	Restricts bool
	// Confirmed says that clients are told of a write only when a second node has it ([Replica.Confirmed]).
	Confirmed bool
	// Expendable makes [Replica.Save] drop the field before those with a lower number.
	Expendable int
}

// Merge says which of several concurrent writes of a field wins.
type Merge uint8

const (
	// SetWins prefers any value to a concurrent removal, and among values the latest. A removed field takes no space.
	SetWins Merge = iota
	// LastWins prefers the latest write, even if that is a removal.
	LastWins
	// FirstWins prefers the earliest write.
	FirstWins
)

// Reader gives the resolved, encoded value of a field, "" when it is not set.
type Reader interface {
	Value(key string) string
}

// Values is a [Reader] over resolved values by key.
type Values map[string]string

// Value implements [Reader].
func (v Values) Value(key string) string { return v[key] }

// With applies writes to v, and returns v.
func (v Values) With(writes ...Write) Values {
	for _, w := range writes {
		v[w.Key] = w.Value
		if w.Value == "" {
			delete(v, w.Key)
		}
	}
	return v
}

// Get returns the value of the field.
func (f Field[T]) Get(r Reader) T { return f.Decode(r.Value(f.Key)) }

// Decode returns the value that a text stands for. A malformed text is a field that was never written.
func (f Field[T]) Decode(text string) T {
	var zero T
	if text == "" {
		return zero
	}
	if value, ok := f.Codec.Decode(text); ok {
		return value
	}
	return zero
}

// Set returns the write that gives the field a value. The zero value removes the field.
func (f Field[T]) Set(value T) Write {
	var zero T
	if value == zero {
		return Write{Key: f.Key}
	}
	return Write{Key: f.Key, Value: f.Codec.Encode(value)}
}

// Of returns the member of a family that is about one subject, such as an endpoint.
func (f Field[T]) Of(subject string) Field[T] {
	f.Key += subject
	return f
}

// Subject returns whom a key of the family is about, and false for a key of any other field.
func (f Field[T]) Subject(key string) (string, bool) { return strings.CutPrefix(key, f.Key) }

// Subjects returns the subjects of the family's members that are set, sorted.
func (f Field[T]) Subjects(v Values) []string {
	var all []string
	for key := range v {
		if subject, ok := f.Subject(key); ok {
			all = append(all, subject)
		}
	}
	slices.Sort(all)
	return all
}

// Rule returns the declaration without its type, for a [Schema].
func (f Field[T]) Rule() Rule {
	rule := Rule{Key: f.Key, Confirmed: f.Confirmed, merge: f.Merge, expendable: f.Expendable}
	if f.Combine != nil {
		rule.combine = func(earlier, later string) string { return f.Set(f.Combine(f.Decode(earlier), f.Decode(later))).Value }
	}
	if f.Rank != nil {
		rule.rank = func(text string) int { return f.Rank(f.Decode(text)) }
	}
	if f.Restricts {
		var zero T
		rule.restricts = func(text string) bool { return f.Decode(text) != zero }
	}
	return rule
}

// Codec is the encoding of a field's values as text. It never sees the zero value, which is encoded as "".
type Codec[T any] struct {
	Encode func(T) string
	Decode func(string) (T, bool)
}

// Codecs of the basic types.
var (
	String = Codec[string]{
		Encode: func(s string) string { return s },
		Decode: func(s string) (string, bool) { return s, true },
	}
	Bool = Codec[bool]{
		Encode: func(bool) string { return "1" },
		Decode: func(s string) (bool, bool) { return true, s == "1" },
	}
	Count = Codec[int]{
		Encode: strconv.Itoa,
		Decode: func(s string) (int, bool) {
			n, err := strconv.Atoi(s)
			return n, err == nil && n > 0
		},
	}
)

// Prefer returns a [Field].Rank by which a later entry of the list wins over an earlier one, and any entry over a
// value that is not listed.
func Prefer[T comparable](ascending ...T) func(T) int {
	return func(value T) int { return slices.Index(ascending, value) }
}
