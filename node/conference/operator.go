package conference

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/part"
)

// Intervention is an operator's request to end a meeting or to remove a participant from it.
type Intervention struct {
	Room        string          `json:"room"`
	Participant room.EndpointID `json:"participant,omitempty"` // empty to end the meeting
	Reason      string          `json:"reason,omitempty"`
	By          audit.Party     `json:"by,omitzero"` // a release without an audit trail sends none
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

// Intervene applies an intervention if this node is the room's sequencer. It opens no room.
func (r *Rooms) Intervene(ctx context.Context, i Intervention) (Verdict, error) {
	done := make(chan Verdict, 1)
	err := r.call(ctx, i.Room, func(c *Conference, now time.Time) error {
		if ctx.Err() == nil { // otherwise the operator has been told that it failed
			done <- c.intervene(now, i)
		}
		return ctx.Err()
	})
	switch {
	case len(done) > 0:
		return <-done, nil
	case errors.Is(err, part.ErrNoRoom):
		return Verdict{Outcome: NoMeeting}, nil
	}
	return Verdict{}, err
}

func (c *Conference) intervene(now time.Time, i Intervention) Verdict {
	before := len(c.MUC.Occupants())
	if before == 0 {
		return Verdict{Outcome: NoMeeting}
	}
	if !c.gate.IsOpen() || !c.Replica.MayWrite() {
		return Verdict{Outcome: NotSequencer, Sequencer: c.Replica.Sequencer()}
	}
	c.auditor.operator = cmp.Or(i.By, audit.Party{Kind: audit.Operator})
	defer func() { c.auditor.operator = audit.Party{} }()
	if i.Participant == "" {
		c.ApplyMUC(now, c.MUC.End(now, i.Reason))
		c.Log.Info("the operator has ended the meeting")
	} else {
		if _, present := c.MUC.Occupant(string(i.Participant)); !present {
			return Verdict{Outcome: NoParticipant}
		}
		c.ApplyMUC(now, c.MUC.Kick(now, string(i.Participant), i.Reason))
		c.Log.Info("the operator has removed a participant", "participant", i.Participant)
	}
	return Verdict{Outcome: Applied, Removed: before - len(c.MUC.Occupants())}
}

// Share lists the occupants of a room that one node serves.
type Share struct {
	Room       string   `json:"room"`
	Encrypted  bool     `json:"encrypted,omitempty"`
	Moderators []string `json:"moderators,omitempty"` // endpoint ids
	Others     []string `json:"others,omitempty"`
}

// Names returns the sorted bare JIDs of the rooms at this node, without breakout rooms: their visitors remain
// occupants of the main room.
func (r *Rooms) Names() (names []string) {
	r.mu.Lock()
	for jid, c := range r.rooms {
		if !c.IsBreakout {
			names = append(names, jid)
		}
	}
	r.mu.Unlock()
	slices.Sort(names)
	return names
}

// Shares returns this node's shares of those rooms that have local occupants, in the given order. It is not complete if
// a room does not answer before ctx ends.
func (r *Rooms) Shares(ctx context.Context, jids []string) (shares []Share, complete bool) {
	complete = true
	var answers []chan Share
	for _, jid := range jids {
		answer := make(chan Share, 1)
		switch err := r.post(jid, false, func(c *Conference, _ time.Time) { answer <- c.share() }); {
		case err == nil:
			answers = append(answers, answer)
		case !errors.Is(err, part.ErrNoRoom):
			complete = false
		}
	}
	for _, answer := range answers {
		var s Share
		select {
		case s = <-answer:
		case <-ctx.Done():
			if len(answer) == 0 {
				complete = false
				continue
			}
			s = <-answer
		}
		if len(s.Moderators)+len(s.Others) > 0 {
			shares = append(shares, s)
		}
	}
	return shares, complete
}

func (c *Conference) share() Share {
	s := Share{Room: c.JID, Encrypted: c.MUC.IsEncrypted()}
	for _, o := range c.MUC.Occupants() {
		switch {
		case !o.Local:
		case o.Moderator():
			s.Moderators = append(s.Moderators, o.Nick)
		default:
			s.Others = append(s.Others, o.Nick)
		}
	}
	return s
}
