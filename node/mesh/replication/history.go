package replication

import (
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
)

const (
	// maxHistoryPeers is how many other nodes are asked for the chat history.
	maxHistoryPeers = 2
	// historyWindow is how long a node that has entered a meeting looks for others to ask.
	historyWindow = 10 * time.Second
)

// History fetches the chat messages and the attendance from before this node entered the meeting.
type History struct {
	*part.Room
	// FollowsCopy says that this node had a [Copy] of the room until it entered.
	FollowsCopy bool

	until time.Time
	asked []identity.Name // since the meeting last changed
	// replies has an entry for every node that was ever asked. A reply waits there until the local occupants have passed
	// the restrictions that its sender knows.
	replies map[identity.Name]*historyReply
}

type historyReply struct {
	past      []room.Past
	attendees []room.Attendee
	isPending bool
}

// NewHistory returns the history of a room that this node enters now.
func NewHistory(now time.Time, r *part.Room) *History {
	return &History{Room: r, until: now.Add(historyWindow), replies: make(map[identity.Name]*historyReply)}
}

// Request asks other holders for the history. The request precedes the replica's messages, so that the reply is here
// when the room opens.
func (h *History) Request(now time.Time) {
	for _, node := range h.Peers.Holders {
		if now.After(h.until) || len(h.asked) == maxHistoryPeers {
			return
		}
		if !slices.Contains(h.asked, node) && !h.Replica.IsRival(node) && h.Peers.Send(node, wire.HistoryRequest{Room: h.JID}) {
			h.asked = append(h.asked, node)
			h.replies[node] = &historyReply{isPending: true}
		}
	}
}

// Awaits reports whether a node has been asked, and has not replied.
func (h *History) Awaits(node identity.Name) bool {
	return h.replies[node] != nil && h.replies[node].isPending
}

// Restart asks for the history of the meeting that has replaced this node's.
func (h *History) Restart(now time.Time) {
	h.until = now.Add(historyWindow)
	h.asked = nil
	h.Request(now)
}

// HandleRequest sends another node what this one knows.
func (h *History) HandleRequest(now time.Time, from identity.Name, f wire.HistoryRequest) {
	h.Peers.Send(from, abridge(h.JID, h.MUC.History(), f.Have))
	h.Peers.Send(from, wire.Attendance{Room: h.JID, Attendees: h.MUC.Attendees(now)})
}

// HandleAttendance and HandleReply take the answers to a request.
func (h *History) HandleAttendance(now time.Time, from identity.Name, f wire.Attendance) error {
	if h.replies[from] == nil {
		return h.unrequested(now, from, "attendance")
	}
	h.replies[from].attendees = f.Attendees
	h.Release(now, from)
	return nil
}

func (h *History) HandleReply(now time.Time, from identity.Name, f wire.HistoryReply) error {
	if h.replies[from] == nil {
		return h.unrequested(now, from, "chat history")
	}
	if len(f.Sums) > 0 { // abridged for the room's former copy, and a second reply follows
		return nil
	}
	h.replies[from].past = f.Past
	h.replies[from].isPending = false
	h.Release(now, from)
	return nil
}

// unrequested is no error at first: the room's [Copy] may have asked.
func (h *History) unrequested(now time.Time, from identity.Name, what string) error {
	if h.FollowsCopy && now.Before(h.until) {
		return nil
	}
	return fmt.Errorf("%s sent unrequested %s", from, what)
}

// Release merges a node's reply once it is known to be of this meeting, and drops that of another.
func (h *History) Release(now time.Time, from identity.Name) {
	reply := h.replies[from]
	switch {
	case reply == nil || len(reply.past)+len(reply.attendees) == 0:
		return
	case h.Replica.IsRival(from) || !slices.Contains(h.asked, from):
	case h.Replica.InSync(from):
		h.Effects.ApplyMUC(now, h.MUC.MergeHistory(now, reply.past))
		h.MUC.MergeAttendees(now, reply.attendees)
	default:
		return
	}
	*reply = historyReply{isPending: reply.isPending}
}
