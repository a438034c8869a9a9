package standby

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// recordTTL is how long a record stays that is not pushed again: a holder repeats it every [Repeat], and a client comes back within a
// minute or not at all.
const recordTTL = 90 * time.Second

// maxRecordAge is how old a record may become while its holder lives: a stream of 800 packets a second uses fewer numbers until then than
// session.JumpRTP.
const maxRecordAge = 2 * RefreshInterval

// Limits bounds what a Keeper holds. A field that is zero stands for its default.
type Limits struct {
	RecordsPerHolder, BytesPerHolder int // of one holder: 10,000 records, as many as a node has rooms, and 64 MiB
	Records, Bytes                   int // 16384 records, 256 MiB
}

func (l Limits) orDefault() Limits {
	for _, f := range [...]struct {
		field *int
		value int
	}{{&l.RecordsPerHolder, 10_000}, {&l.BytesPerHolder, 64 << 20}, {&l.Records, 16384}, {&l.Bytes, 256 << 20}} {
		if *f.field == 0 {
			*f.field = f.value
		}
	}
	return l
}

// ErrFull says that a record is one too many.
var ErrFull = errors.New("store record: standby storage is full")

// record is what a holder pushed.
type record struct {
	holder    identity.Name
	token     session.Token
	updatedAt time.Time
	storedValue

	pending [][]byte // the parts so far of the next value
	parts   uint16
}

func (r *record) size() int {
	n := len(r.value)
	for _, part := range r.pending {
		n += len(part)
	}
	return n
}

func (r *record) wipe() {
	r.storedValue.wipe()
	r.wipePending()
}

func (r *record) wipePending() {
	for _, part := range r.pending {
		clear(part)
	}
	r.pending, r.parts = nil, 0
}

type usage struct{ records, bytes int }

// Store holds the records that other nodes pushed here.
type Store struct {
	limits    Limits
	records   map[string]*record // by address
	perHolder map[identity.Name]usage
	total     usage
}

// NewStore returns an empty Keeper.
func NewStore(l Limits) *Store {
	return &Store{limits: l.orDefault(), records: make(map[string]*record), perHolder: make(map[identity.Name]usage)}
}

// Put takes a part of a record. Its value is the Keeper's from then on. With the last part, and when it is refused, it is to be
// answered.
func (k *Store) Put(now time.Time, from identity.Name, f wire.StandbyRecord) (ack wire.StandbyAck, due bool, err error) {
	ack.Token = f.Token
	t, ok := session.ParseToken(f.Token)
	if !ok {
		clear(f.Value)
		return ack, true, fmt.Errorf("store record: malformed token")
	}
	r := k.records[t.Address]
	if r != nil && (r.holder != from || !r.token.Equal(t)) {
		// The session has moved: its new holder pushes from now on, as soon as the old one's word does not count.
		if !r.token.Equal(t) {
			clear(f.Value)
			return ack, true, fmt.Errorf("store record: the token's address belongs to another session")
		}
		k.drop(r)
		r = nil
	}
	if r == nil {
		u := k.perHolder[from]
		if u.records >= k.limits.RecordsPerHolder || k.total.records >= k.limits.Records {
			clear(f.Value)
			return ack, true, ErrFull
		}
		r = &record{holder: from, token: t, updatedAt: now}
		k.records[t.Address] = r
		k.account(from, 1, 0)
	}
	if f.Part == 0 {
		k.account(from, 0, -(r.size() - len(r.value)))
		r.wipePending()
		r.parts = f.Parts
	}
	if int(f.Part) != len(r.pending) || f.Parts != r.parts { // a part was lost: the next value is whole
		clear(f.Value)
		return ack, false, nil
	}
	if k.exceedsLimit(from, len(f.Value)) {
		clear(f.Value)
		k.drop(r)
		return ack, true, ErrFull
	}
	r.pending = append(r.pending, f.Value)
	k.account(from, 0, len(f.Value))
	if len(r.pending) < int(r.parts) {
		return ack, false, nil
	}
	parts := r.pending
	value := parts[0]
	if len(parts) > 1 {
		value = slices.Concat(parts...)
		r.wipePending()
	}
	r.pending, r.parts = nil, 0
	k.account(from, 0, -len(r.value)) // the parts are counted
	r.replace(0, value)
	r.updatedAt = now
	ack.Sum = r.sum
	return ack, true, nil
}

// ApplyDelta changes a record. The answer says what is kept then: nothing when it is another than the one to be changed.
func (k *Store) ApplyDelta(now time.Time, from identity.Name, f wire.StandbyDelta) (wire.StandbyAck, error) {
	ack := wire.StandbyAck{Token: f.Token}
	t, ok := session.ParseToken(f.Token)
	r := k.records[t.Address]
	if !ok || r == nil || r.holder != from || !r.token.Equal(t) || r.value == nil || r.sum != f.Base {
		return ack, nil
	}
	kept, tail, err := applyDelta(r.value, f.Delta, wire.MaxPartSize*wire.MaxValueParts)
	growth := kept + len(tail) - len(r.value)
	switch {
	case err != nil:
	case k.exceedsLimit(from, growth):
		clear(tail)
		err = ErrFull
	}
	if err != nil {
		k.drop(r)
		return ack, err
	}
	k.account(from, 0, growth)
	r.replace(kept, tail)
	r.updatedAt = now
	ack.Sum = r.sum
	return ack, nil
}

// exceedsLimit reports whether a holder may not leave so many bytes more.
func (k *Store) exceedsLimit(holder identity.Name, more int) bool {
	return k.perHolder[holder].bytes+more > k.limits.BytesPerHolder || k.total.bytes+more > k.limits.Bytes
}

func (k *Store) account(holder identity.Name, records, bytes int) {
	u := k.perHolder[holder]
	u.records, u.bytes = u.records+records, u.bytes+bytes
	if k.perHolder[holder] = u; u == (usage{}) {
		delete(k.perHolder, holder)
	}
	k.total.records, k.total.bytes = k.total.records+records, k.total.bytes+bytes
}

func (k *Store) drop(r *record) {
	k.account(r.holder, -1, -r.size())
	r.wipe()
	delete(k.records, r.token.Address)
}

// Delete ends the record of a session, when it is from who says so and knows the token.
func (k *Store) Delete(from identity.Name, f wire.StandbyDelete) {
	t, ok := session.ParseToken(f.Token)
	if r := k.records[t.Address]; ok && r != nil && r.holder == from && r.token.Equal(t) {
		k.drop(r)
	}
}

// Find returns who pushed the record of a session. known says that there is one, proven that the token is its own.
func (k *Store) Find(t session.Token) (holder identity.Name, known, authentic bool) {
	r := k.records[t.Address]
	if r == nil || r.value == nil {
		return "", false, false
	}
	return r.holder, true, r.token.Equal(t)
}

// Peek returns the record of a session whose token is proven, nil when there is none. The bytes stay the keeper's.
func (k *Store) Peek(t session.Token) []byte {
	if r := k.records[t.Address]; r != nil && r.token.Equal(t) {
		return r.value
	}
	return nil
}

// Take ends the record of a session whose token is proven and returns its value, which the caller overwrites; nil when there is none.
func (k *Store) Take(t session.Token) []byte {
	r := k.records[t.Address]
	if r == nil || r.value == nil || !r.token.Equal(t) {
		return nil
	}
	value := append(make([]byte, 0, len(r.value)), r.value...)
	k.drop(r)
	return value
}

// Tick ends the records that nobody pushed again, where alive says which holders are heard: a record that is old while its holder
// lives says less of the counters than a jump makes up for.
func (k *Store) Tick(now time.Time, alive func(holder identity.Name) bool) {
	for _, r := range k.records {
		if age := now.Sub(r.updatedAt); age >= recordTTL || age >= maxRecordAge && alive(r.holder) {
			k.drop(r)
		}
	}
}

// Close ends all records.
func (k *Store) Close() {
	for _, r := range k.records {
		k.drop(r)
	}
}

// Len returns how many records there are, and their bytes.
func (k *Store) Len() (records, bytes int) { return k.total.records, k.total.bytes }
