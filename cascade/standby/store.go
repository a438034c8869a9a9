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

// RecordTTL is the lifetime of a record that is not refreshed. A holder refreshes it every [RefreshInterval], and a client resumes within a
// minute or not at all.
const RecordTTL = 90 * time.Second

// maxRecordAge is the maximum age of a record whose holder is alive, and of one that is lent with its keys. Holders count on it
// ([Reservations.Expire]), so it is part of the protocol.
const maxRecordAge = 2 * RefreshInterval

// Limits bounds a Store. A zero field selects its default.
type Limits struct {
	RecordsPerHolder, BytesPerHolder int // 10,000 records (a node's maximum number of rooms) and 64 MiB
	Records, Bytes                   int // 16384 records and 256 MiB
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

// ErrFull is returned for a record that exceeds the limits.
var ErrFull = errors.New("store record: standby storage is full")

type record struct {
	holder    identity.Name
	standby   identity.Name // of an off-site copy
	token     session.Token
	updatedAt time.Time
	storedValue
	borrower identity.Name // the last node that it was lent to
	loans    int
	isLent   bool // its present value

	pending [][]byte // the parts of the next value received so far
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
	r.pending = nil
	r.parts = 0
}

type usage struct{ records, bytes int }

// Store holds the records that other nodes have pushed to this one.
type Store struct {
	limits    Limits
	records   map[string]*record // by address
	perHolder map[identity.Name]usage
	total     usage
	scratch   [16 << 10]byte // for the changed part of a value; wiped after each use
}

// NewStore returns an empty Store.
func NewStore(l Limits) *Store {
	return &Store{limits: l.orDefault(), records: make(map[string]*record), perHolder: make(map[identity.Name]usage)}
}

// Put stores one part of a record and takes ownership of its bytes. The acknowledgement is due after the last part or a refusal.
func (s *Store) Put(now time.Time, from identity.Name, f wire.StandbyRecord) (ack wire.StandbyAck, due bool, err error) {
	ack.Token = f.Token
	t, ok := session.ParseToken(f.Token)
	if !ok {
		clear(f.Value)
		return ack, true, fmt.Errorf("store record: malformed token")
	}
	r := s.records[t.Address]
	if r != nil && (r.holder != from || !r.token.Equal(t)) {
		// The session has moved, and its new holder replaces the previous holder's record.
		if !r.token.Equal(t) {
			clear(f.Value)
			return ack, true, fmt.Errorf("store record: the token's address belongs to another session")
		}
		s.drop(r)
		r = nil
	}
	if r == nil {
		u := s.perHolder[from]
		if u.records >= s.limits.RecordsPerHolder || s.total.records >= s.limits.Records {
			clear(f.Value)
			return ack, true, ErrFull
		}
		r = &record{holder: from, token: t, updatedAt: now}
		s.records[t.Address] = r
		s.account(from, 1, 0)
	}
	if f.Part == 0 {
		s.account(from, 0, -(r.size() - len(r.value)))
		r.wipePending()
		r.parts = f.Parts
	}
	if int(f.Part) != len(r.pending) || f.Parts != r.parts { // a part was lost; the holder will resend the full value
		clear(f.Value)
		return ack, false, nil
	}
	if s.exceedsLimit(from, len(f.Value)) {
		clear(f.Value)
		s.drop(r)
		return ack, true, ErrFull
	}
	r.pending = append(r.pending, f.Value)
	s.account(from, 0, len(f.Value))
	if len(r.pending) < int(r.parts) {
		return ack, false, nil
	}
	parts := r.pending
	value := parts[0]
	if len(parts) > 1 {
		value = slices.Concat(parts...)
		r.wipePending()
	}
	r.pending = nil
	r.parts = 0
	s.account(from, 0, -len(r.value)) // the parts are already accounted for
	r.replace(0, value)
	r.isLent = false
	r.updatedAt = now
	ack.Sum = r.sum
	return ack, true, nil
}

// ApplyDelta updates a record, and deletes one that becomes empty. The acknowledgement has the new checksum, or 0 if the stored value is not
// the delta's base or has been lent.
func (s *Store) ApplyDelta(now time.Time, from identity.Name, f wire.StandbyDelta) (wire.StandbyAck, error) {
	ack := wire.StandbyAck{Token: f.Token}
	r := s.heldBy(from, f.Token)
	if r == nil || r.value == nil || r.sum != f.Base {
		return ack, nil
	}
	if r.isLent { // the holder would take the borrower's SRTP indices back
		return ack, nil
	}
	kept, tail, err := applyDelta(r.value, f.Delta, wire.MaxPartSize*wire.MaxValueParts, s.scratch[:])
	growth := kept + len(tail) - len(r.value)
	switch {
	case err != nil:
	case s.exceedsLimit(from, growth):
		clear(tail)
		err = ErrFull
	}
	if err != nil {
		clear(s.scratch[:])
		s.drop(r)
		return ack, err
	}
	s.account(from, 0, growth)
	r.replace(kept, tail)
	r.updatedAt = now
	ack.Sum = r.sum
	if len(r.value) == 0 {
		s.drop(r)
	}
	return ack, nil
}

func (s *Store) exceedsLimit(holder identity.Name, more int) bool {
	return s.perHolder[holder].bytes+more > s.limits.BytesPerHolder || s.total.bytes+more > s.limits.Bytes
}

func (s *Store) account(holder identity.Name, records, bytes int) {
	u := s.perHolder[holder]
	u.records += records
	u.bytes += bytes
	s.perHolder[holder] = u
	if u == (usage{}) {
		delete(s.perHolder, holder)
	}
	s.total.records += records
	s.total.bytes += bytes
}

func (s *Store) drop(r *record) {
	s.account(r.holder, -1, -r.size())
	r.wipe()
	delete(s.records, r.token.Address)
}

// authenticate returns a session's record if the token's secret matches, and otherwise nil.
func (s *Store) authenticate(t session.Token) *record {
	r := s.records[t.Address]
	if r == nil || !r.token.Equal(t) {
		return nil
	}
	return r
}

// heldBy returns a session's record if both the holder and the token match, and otherwise nil.
func (s *Store) heldBy(holder identity.Name, token string) *record {
	t, ok := session.ParseToken(token)
	if !ok {
		return nil
	}
	r := s.authenticate(t)
	if r == nil || r.holder != holder {
		return nil
	}
	return r
}

// Delete deletes a record if the sender is its holder and the token matches.
func (s *Store) Delete(from identity.Name, f wire.StandbyDelete) {
	if r := s.heldBy(from, f.Token); r != nil {
		s.drop(r)
	}
}

// Find returns the holder of a session's record, whether the record exists, and whether the token matches.
func (s *Store) Find(t session.Token) (holder identity.Name, known, authentic bool) {
	r := s.records[t.Address]
	if r == nil || r.value == nil {
		return "", false, false
	}
	return r.holder, true, r.token.Equal(t)
}

// Peek returns a record's value if the token matches, and otherwise nil. The store still owns the bytes.
func (s *Store) Peek(t session.Token) []byte {
	if r := s.authenticate(t); r != nil {
		return r.value
	}
	return nil
}

// Lend returns a copy of a record's value if the token matches, and otherwise nil, and how often it has been lent before. The caller must
// wipe the value. The record stays until [Store.Settle].
func (s *Store) Lend(t session.Token, to identity.Name) (value []byte, earlierLoans int) {
	r := s.authenticate(t)
	if r == nil || r.value == nil {
		return nil, 0
	}
	r.borrower = to
	r.loans++
	r.isLent = true
	return append(make([]byte, 0, len(r.value)), r.value...), r.loans - 1
}

// IsOutdated reports whether a record is so old that its holder, if it is only cut off, may have taken its SRTP indices back.
func (s *Store) IsOutdated(now time.Time, t session.Token) bool {
	r := s.records[t.Address]
	return r != nil && now.Sub(r.updatedAt) >= maxRecordAge
}

// IsLentTo reports whether a node is the last that a record was lent to.
func (s *Store) IsLentTo(t session.Token, node identity.Name) bool {
	r := s.authenticate(t)
	return r != nil && r.loans > 0 && r.borrower == node
}

// Settle deletes a record that is lent to a node. It leaves a record that the session's new holder has pushed since.
func (s *Store) Settle(t session.Token, borrower identity.Name) {
	if s.IsLentTo(t, borrower) {
		s.drop(s.records[t.Address])
	}
}

// Unclaimed is a record that has expired. The caller must wipe its value.
type Unclaimed struct {
	Value     []byte
	UpdatedAt time.Time
}

// Tick deletes the records that were not refreshed. That of a live holder expires sooner, because its counters may have advanced by more
// than a jump. Tick returns those that no node has asked for.
func (s *Store) Tick(now time.Time, alive func(holder identity.Name) bool) (unclaimed []Unclaimed) {
	for _, r := range s.records {
		if age := now.Sub(r.updatedAt); age >= RecordTTL || age >= maxRecordAge && alive(r.holder) {
			if r.loans == 0 && r.value != nil {
				unclaimed = append(unclaimed, Unclaimed{slices.Clone(r.value), r.updatedAt})
			}
			s.drop(r)
		}
	}
	return unclaimed
}

// Close wipes all records.
func (s *Store) Close() {
	for _, r := range s.records {
		s.drop(r)
	}
}

// Len returns the number of records and their total size.
func (s *Store) Len() (records, bytes int) { return s.total.records, s.total.bytes }
