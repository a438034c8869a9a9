package operator

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/audit/auditor"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/part"
)

// Intervention is an operator's request to end a meeting or to remove a participant from it.
type Intervention struct {
	Room        string          `json:"room"`
	Participant room.EndpointID `json:"participant,omitempty"` // empty to end the meeting
	Reason      string          `json:"reason,omitempty"`
	By          audit.Party     `json:"by,omitzero"`
}

// Outcome is what one node has made of an [Intervention]. The values travel between nodes.
type Outcome string

// The outcomes of an intervention.
const (
	Applied       Outcome = "applied"
	NoMeeting     Outcome = "no-meeting"
	NoParticipant Outcome = "no-participant"
	NotSequencer  Outcome = "not-sequencer"
)

// Verdict is an [Outcome] with its details.
type Verdict struct {
	Outcome   Outcome       `json:"outcome"`
	Removed   int           `json:"removed,omitempty"`   // occupants, if Applied
	Sequencer identity.Name `json:"sequencer,omitempty"` // if NotSequencer, and known
}

// LocalRooms implements [Rooms].
type LocalRooms struct {
	*conference.Rooms
	// FlushAudit, if set, waits until the entries that rooms have posted are on disk.
	FlushAudit func()
}

// Intervene applies an intervention if this node is the room's sequencer. It opens no room.
func (l LocalRooms) Intervene(ctx context.Context, i Intervention) (Verdict, error) {
	done := make(chan Verdict, 1)
	err := l.Call(ctx, i.Room, func(now time.Time, r *part.Room) error {
		if ctx.Err() == nil { // otherwise the operator has been told that it failed
			done <- intervene(now, r, i)
		}
		return ctx.Err()
	})
	switch {
	case len(done) > 0:
		if l.FlushAudit != nil {
			l.FlushAudit()
		}
		return <-done, nil
	case errors.Is(err, part.ErrNoRoom):
		return Verdict{Outcome: NoMeeting}, nil
	}
	return Verdict{}, err
}

func intervene(now time.Time, r *part.Room, i Intervention) Verdict {
	before := len(r.MUC.Occupants())
	if before == 0 {
		return Verdict{Outcome: NoMeeting}
	}
	if !r.Gate.IsOpen() || !r.Replica.MayWrite() {
		return Verdict{Outcome: NotSequencer, Sequencer: r.Replica.Sequencer()}
	}
	if a := part.Find[*auditor.Auditor](r); a != nil {
		a.SetOperator(cmp.Or(i.By, audit.Party{Kind: audit.Operator}))
		defer a.SetOperator(audit.Party{})
	}
	if i.Participant == "" {
		r.Effects.ApplyMUC(now, r.MUC.End(now, i.Reason))
		r.Log.Info("the operator has ended the meeting")
	} else {
		if _, present := r.MUC.Occupant(string(i.Participant)); !present {
			return Verdict{Outcome: NoParticipant}
		}
		r.Effects.ApplyMUC(now, r.MUC.Kick(now, string(i.Participant), i.Reason))
		r.Log.Info("the operator has removed a participant", "participant", i.Participant)
	}
	return Verdict{Outcome: Applied, Removed: before - len(r.MUC.Occupants())}
}
