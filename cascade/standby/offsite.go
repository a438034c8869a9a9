package standby

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Offsite returns the node for a meeting's off-site copies, as [Placement.Standby] does. It is "" unless the standby
// is in the holder's region.
func (p Placement) Offsite(
	meeting string, standby, current identity.Name, allowed func(identity.Name) bool,
) identity.Name {
	near, _ := p.Candidate(standby)
	if !p.hasOffsite || near.Region != p.region {
		return ""
	}
	return p.Standby(meeting, current, func(n identity.Name) bool {
		m, _ := p.Candidate(n)
		return p.isOffsite(m) && allowed(n)
	})
}

func (p Placement) isOffsite(m Member) bool {
	return p.region != "" && m.Region != p.region && m.Version >= wire.OffsiteVersion
}

// OffsiteValue returns a record without keys, and without all that changes with media. It shares the record's memory.
func OffsiteValue(record *session.Participant) *session.Participant {
	p := *record
	p.Media = session.Media{}
	p.Forwarding = session.Forwarding{AudioSubscription: record.Forwarding.AudioSubscription}
	p.Jingle.Sources = nil
	p.Meter = nil
	return &p
}

// OffsiteStore holds the off-site copies that other regions have pushed to this node.
type OffsiteStore struct{ *Store }

// Handle applies a holder's frame, and returns the reply or nil. A refusal is an acknowledgement without a checksum.
func (s OffsiteStore) Handle(now time.Time, holder, standby identity.Name, f wire.Frame) wire.Frame {
	var ack wire.StandbyAck
	var due bool
	switch f := f.(type) {
	case wire.StandbyRecord:
		ack, due, _ = s.Put(now, holder, f)
	case wire.StandbyDelta:
		ack, _ = s.ApplyDelta(now, holder, f)
		due = true
	case wire.StandbyDelete:
		s.Delete(holder, f)
	}
	if !due {
		return nil
	}
	if r := s.heldBy(holder, ack.Token); r != nil {
		r.standby = standby
	}
	return ack
}

// Promote makes a session's copy a record of the store to, unless that has one. If the holder or its standby may still
// have the session, Promote only returns that node.
func (s OffsiteStore) Promote(t session.Token, to *Store, mayHave func(identity.Name) bool) identity.Name {
	r := s.authenticate(t)
	switch {
	case r == nil || r.value == nil || to.records[t.Address] != nil:
		return ""
	case mayHave(r.holder):
		return r.holder
	case mayHave(r.standby):
		return r.standby
	}
	value, _ := s.Lend(t, "")
	_, _, err := to.Put(r.updatedAt, r.holder, wire.StandbyRecord{Token: t.String(), Parts: 1, Value: value})
	if err == nil {
		s.drop(r)
	}
	return ""
}

// Supersede deletes the copy of a session that a node has adopted, unless it is that node's.
func (s OffsiteStore) Supersede(t session.Token, adopter identity.Name) {
	if r := s.authenticate(t); r != nil && r.holder != adopter {
		s.drop(r)
	}
}
