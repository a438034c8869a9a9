package session

import (
	"fmt"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// The steps of an epoch. Nodes of different releases compare the results, so the values are part of the protocol.
const (
	handOverStep = 1
	// resumeStep outranks a copy that another node has adopted from the same epoch.
	resumeStep = 2
	// JumpEpoch outranks a holder that only stalled: when it wakes, it may still hand the participant over.
	JumpEpoch = 1 << 8
)

// claim says how far the client has confirmed a copy of its session.
type claim int

const (
	settled   claim = iota // the client has been here; each resumption and each new media session raises the epoch
	arrived                // the copy was handed over
	contested              // another node may have adopted it too; its resumption raises the epoch
	revived                // from a record; the epoch jumps at the client's first stanza, as <resumed/> may never arrive
)

// Ownership is one node's claim to serve a session, and makes every transition of its epoch.
//
// Two nodes can end up with a copy of one session: after an unacknowledged hand-over, or when a partitioned node revives
// a record. The higher epoch wins, so epochs follow the client: a copy gains little by being adopted, and more when its
// client connects.
type Ownership struct {
	epoch room.Epoch
	claim claim
}

// NewOwnership returns the ownership of a session that begins at this node.
func NewOwnership() *Ownership { return &Ownership{epoch: 1} }

// Epoch returns the epoch in which this node serves the session.
func (o *Ownership) Epoch() room.Epoch { return o.epoch }

// MayRecord reports whether a standby may be given a record of this copy.
func (o *Ownership) MayRecord() bool { return o.claim != contested }

// OnResume is called when the client has resumed its stream here. It reports whether the epoch has changed.
func (o *Ownership) OnResume() bool {
	switch o.claim {
	case settled, contested:
		o.epoch += resumeStep
		o.claim = settled
		return true
	case arrived:
		o.claim = settled
	case revived:
	}
	return false
}

// OnNewMedia is called when the client has accepted a media session that replaces another. That outranks a standby which
// has taken the former one over. It reports whether the epoch has changed.
func (o *Ownership) OnNewMedia() bool {
	if o.claim == revived {
		return false
	}
	o.epoch += resumeStep
	o.claim = settled
	return true
}

// OnStanza is called for each stanza of the client. It reports whether the epoch has changed.
func (o *Ownership) OnStanza() bool {
	if o.claim != revived {
		return false
	}
	o.epoch += JumpEpoch
	o.claim = settled
	return true
}

// Release returns the values of [Participant].Epoch and Contested for a hand-over.
func (o *Ownership) Release() (epoch room.Epoch, isContested bool) {
	return o.epoch + handOverStep, o.claim == contested || o.claim == revived
}

// IsRevived returns the value of [Participant].Revived for a hand-over.
func (o *Ownership) IsRevived() bool { return o.claim == revived }

// WasRevived reports whether a session that has reached an epoch may have been revived from a record.
func WasRevived(e room.Epoch) bool { return e > JumpEpoch }

// Transfer describes how a session comes to this node.
type Transfer struct {
	// Epoch, Contested and Revived are those of the [Participant], after [Participant.Jump] if it is a record.
	Epoch     room.Epoch
	Contested bool
	Revived   bool
	From      string // the node that hands it over, "" if that is unknown
	// Recorder is the dead node that made the record, "" if that is unknown.
	Recorder   string
	AfterCrash bool
	// TakenBack means that this node released it, and the other node has not confirmed the adoption.
	TakenBack bool
}

// Holder is the other node that a room lists for a session. The zero value is none.
type Holder struct {
	Node      string
	Epoch     room.Epoch
	IsServing bool // it is reachable and still has the session
}

// InMainRoom returns t as the main room of a breakout room's visitor sees it.
func (t Transfer) InMainRoom() Transfer {
	t.From = ""
	return t
}

// Check refuses a stale copy.
func (t Transfer) Check(h Holder) error {
	recordedElsewhere := t.AfterCrash && t.Recorder != "" && t.Recorder != h.Node
	// The jump would let a record from before a move evict the live session.
	movedSinceRecord := recordedElsewhere && h.IsServing && t.Epoch < h.Epoch+JumpEpoch
	switch {
	case t.TakenBack || h.Node == "":
	case t.From != "" && (h.Node != t.From || t.Epoch != h.Epoch+handOverStep):
		return fmt.Errorf("%s hands over epoch %d, but %s serves it in epoch %d", t.From, t.Epoch, h.Node, h.Epoch)
	case t.Epoch <= h.Epoch || movedSinceRecord:
		return fmt.Errorf("epoch %d is stale: %s serves it in epoch %d", t.Epoch, h.Node, h.Epoch)
	}
	return nil
}

// Adopt returns the ownership in which the session is served until its client connects. known is the highest epoch in
// which another node is listed for it.
func (t Transfer) Adopt(known room.Epoch) *Ownership {
	switch {
	case t.TakenBack:
		return &Ownership{t.Epoch - handOverStep, contested}
	case t.AfterCrash && t.Epoch > JumpEpoch:
		return &Ownership{max(t.Epoch-JumpEpoch, known) + handOverStep, revived}
	case t.Revived:
		return &Ownership{t.Epoch, revived}
	case t.Contested:
		return &Ownership{t.Epoch, contested}
	}
	return &Ownership{t.Epoch, arrived}
}
