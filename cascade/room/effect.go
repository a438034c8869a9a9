package room

import "github.com/atoll-mesh/atoll/cascade/identity"

// Effect is an output of a call to a [Replica]. The caller must apply effects in order.
type Effect interface{ effect() }

// Send asks the caller to send a message to the room's replica at another node.
type Send struct {
	To      identity.Name
	Message Message
}

// SendFollow asks the caller of a [Follower] to send a request to a holder, for [Replica.HandleFollow].
type SendFollow struct {
	To identity.Name
	Follow
}

// SendSummary asks the caller to send a summary to a follower, for [Follower.HandleSummary].
type SendSummary struct {
	To identity.Name
	Summary
}

// Appeared reports that an occupant is now in the room.
type Appeared Member

// Changed reports that an occupant's visible state has changed, or that another node serves it now.
type Changed Member

// Vanished reports that an occupant is no longer in the room. Node is where it was last visible.
type Vanished struct {
	Node identity.Name
	Removal
}

// Groupchat is an occupant's groupchat message.
type Groupchat struct {
	Node identity.Name
	Utterance
}

// StateChanged lists the sorted keys of the room state whose values have changed.
type StateChanged struct{ Keys []string }

// MeetingChanged reports that the room state is that of another meeting now. It precedes all effects of that state. The
// caller must check every local occupant against it, and remove the occupant or call [Replica.Admit].
type MeetingChanged struct {
	Former  State
	Founded bool // at this node, so it has no occupants that are still unknown here
}

// Readmit reports that a local occupant was admitted without a restriction that turned out to apply. The caller must
// remove the occupant if the field named by Key does not allow it. There is one Readmit for each write of a
// restriction.
type Readmit struct {
	Endpoint EndpointID
	Key      string
}

// Evict reports that a local occupant has lost its place: it was kicked (Kicked), another occupant with its id joined
// first (Failed), another node serves it now (Moved), or another node served it until it left (Gone). The caller ends
// its session and removes it with this removal.
type Evict struct{ Removal }

// Stale reports that a node still claims an occupant who has left the room from another node. The caller sends the
// tombstone to that node, for [Replica.ApplyTombstone].
type Stale struct {
	Node identity.Name
	Tombstone
}

// SequencerChanged reports which node writes the room state now.
type SequencerChanged struct{ Node identity.Name }

// Member is an occupant and the node that serves it.
type Member struct {
	Node identity.Name
	Occupant
}

func (Send) effect()             {}
func (SendFollow) effect()       {}
func (SendSummary) effect()      {}
func (Appeared) effect()         {}
func (Changed) effect()          {}
func (Vanished) effect()         {}
func (Groupchat) effect()        {}
func (StateChanged) effect()     {}
func (MeetingChanged) effect()   {}
func (Readmit) effect()          {}
func (Evict) effect()            {}
func (Stale) effect()            {}
func (SequencerChanged) effect() {}
