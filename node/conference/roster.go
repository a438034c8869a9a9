package conference

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// maxMissedMessages covers the time in which a bridge channel reconnects.
const maxMissedMessages = 16

// roster indexes everybody in the room. All parts read it. Only [locals] adds and removes local participants, and
// only [remotes] remote ones.
type roster struct {
	self   identity.Name
	local  map[room.EndpointID]*participant
	byJID  map[string]*participant // the local participants by full JID
	remote map[room.EndpointID]*remote
	// askers are the streams for which the MUC is being called, by full JID. They need not be occupants, and the MUC
	// refers to them by JID alone: in replies, and when it asks for their rights.
	askers  map[string]Session
	away    map[string]*participant // those of byJID who are in a breakout room or on their way
	isEmpty bool                    // the MUC has no local occupant
	// hostKeys are those that the participants and the askers have presented, by full JID.
	hostKeys map[string]part.HostKey

	// [connectivity] maintains the rest.
	lost             map[room.EndpointID]bool // as last sent to the local clients
	unreachableSince map[identity.Name]time.Time
	orphans          map[room.EndpointID]time.Time // occupants that their node no longer has, and since when
}

func newRoster(self identity.Name) *roster {
	return &roster{
		self: self, isEmpty: true,
		away:             make(map[string]*participant),
		lost:             make(map[room.EndpointID]bool),
		unreachableSince: make(map[identity.Name]time.Time),
		local:            make(map[room.EndpointID]*participant),
		byJID:            make(map[string]*participant),
		remote:           make(map[room.EndpointID]*remote),
		askers:           make(map[string]Session),
		hostKeys:         make(map[string]part.HostKey),
	}
}

func (r *roster) IsLocal(id room.EndpointID) bool { return r.local[id] != nil }

func (r *roster) Locals() iter.Seq[room.EndpointID] { return maps.Keys(r.local) }

func (r *roster) Participant(id room.EndpointID) part.Participant { return asPart(r.local[id]) }

func (r *roster) ParticipantByJID(jid string) part.Participant { return asPart(r.byJID[jid]) }

func (r *roster) HostKey(jid string) string { return r.hostKeys[jid].Export() }

func asPart(p *participant) part.Participant {
	if p == nil {
		return nil
	}
	return p
}

func (r *roster) LacksMedia(id room.EndpointID) bool {
	p := r.local[id]
	if p == nil {
		return false
	}
	return p.withoutMedia || r.lost[id] && p.transport != nil
}

func (r *roster) Remotes() iter.Seq[room.Member] {
	return func(yield func(room.Member) bool) {
		for _, p := range r.remote {
			if !yield(p.member()) {
				return
			}
		}
	}
}

func (r *roster) RemoteMember(id room.EndpointID) (room.Member, bool) {
	if p := r.remote[id]; p != nil {
		return p.member(), true
	}
	return room.Member{}, false
}

func (r *roster) Remote(id room.EndpointID) (identity.Name, *sfu.Remote) {
	if p := r.remote[id]; p != nil {
		return p.node, p.media
	}
	return "", nil
}

// size returns the number of participants at all nodes.
func (r *roster) size() int { return len(r.local) + len(r.remote) }

func (r *roster) IsAway(id room.EndpointID) bool {
	if p := r.local[id]; p != nil && p.isAway() {
		return true
	}
	return r.remote[id] != nil && r.remote[id].away
}

func (r *roster) noteAway(p *participant) {
	delete(r.away, p.jid)
	if p.isAway() {
		r.away[p.jid] = p
	}
}

// isChatOnly reports whether a participant has no media.
func (r *roster) isChatOnly(id room.EndpointID) bool {
	if p := r.local[id]; p != nil && isChatOnly(p.session) {
		return true
	}
	return r.remote[id] != nil && r.remote[id].chatOnly
}

func (r *roster) has(id room.EndpointID) bool { return r.local[id] != nil || r.remote[id] != nil }

// jidOf returns the full JID of a local or remote participant, or "".
func (r *roster) jidOf(id room.EndpointID) string {
	if p := r.local[id]; p != nil {
		return p.jid
	}
	if p := r.remote[id]; p != nil {
		return p.occupant.JID
	}
	return ""
}

// present returns the number of participants that are not away and can have media.
func (r *roster) present() (n int) {
	for _, p := range r.local {
		if !p.isAway() && !isChatOnly(p.session) {
			n++
		}
	}
	for _, remote := range r.remote {
		if !remote.away && !remote.chatOnly {
			n++
		}
	}
	return n
}

func (r *roster) IsReached(now time.Time, timeout time.Duration) bool {
	for id, remote := range r.remote {
		if since := r.unservedSince(id, remote.node); !remote.chatOnly && (since.IsZero() || now.Sub(since) < timeout) {
			return true
		}
	}
	return r.hasLocalMedia()
}

// hasLocalMedia reports whether this node serves anybody who does more than chat.
func (r *roster) hasLocalMedia() bool {
	for _, p := range r.local {
		if !isChatOnly(p.session) {
			return true
		}
	}
	return false
}

// session returns the stream of a local participant or an asker, or nil.
func (r *roster) session(jid string) Session {
	if p := r.byJID[jid]; p != nil {
		return p.session
	}
	return r.askers[jid]
}

// withAsker lists s as an asker while f runs. After a panic s stays listed, so that the teardown closes it.
func (r *roster) withAsker(s Session, f func()) {
	r.askers[s.JID()] = s
	f()
	delete(r.askers, s.JID())
	if r.byJID[s.JID()] == nil {
		delete(r.hostKeys, s.JID())
	}
}

// checkServedBy returns an error unless node serves the endpoint.
func (r *roster) checkServedBy(node identity.Name, id room.EndpointID) error {
	if remote := r.remote[id]; remote == nil || remote.node != node {
		return fmt.Errorf("%s sent a frame for %s, which it does not serve", node, id)
	}
	return nil
}

// send sends m on a local participant's bridge channel, if it has one.
func (r *roster) send(to room.EndpointID, m bridge.Message) {
	if p := r.local[to]; p != nil && p.channel != nil {
		p.channel.Send(m)
	}
}

// broadcast encodes m once and sends it on every local bridge channel but one.
func (r *roster) broadcast(except *participant, m bridge.Message) {
	frame := bridge.Encode(m)
	for _, p := range r.local {
		if p != except && p.channel != nil && frame != nil {
			p.channel.SendEncoded(frame)
		}
	}
}

func (r *roster) SendMessage(to room.EndpointID, m part.Message) {
	r.send(to, bridge.EndpointMessage{From: m.From, To: m.To, Payload: m.Payload})
}

func (r *roster) BroadcastMessage(message part.Message, retain bool) {
	m := bridge.EndpointMessage{From: message.From, Payload: message.Payload}
	r.broadcast(nil, m)
	if !retain {
		return
	}
	for _, p := range r.local {
		if p.channel == nil && p.transport != nil {
			excess := max(len(p.missedMessages)+1-maxMissedMessages, 0)
			p.missedMessages = append(p.missedMessages[excess:], m)
		}
	}
}

// earliestOf returns the earliest of a deadline that each local participant has.
func (r *roster) earliestOf(deadline func(*participant) time.Time) (next time.Time) {
	for _, p := range r.local {
		next = part.Earliest(next, deadline(p))
	}
	return next
}

// lostCount returns how many of those who are in this room have lost their connection.
func (r *roster) lostCount() (n int) {
	for id := range r.lost {
		if !r.IsAway(id) && !r.isChatOnly(id) {
			n++
		}
	}
	return n
}

// hasUnserved reports whether unservedSince can return a time for anybody.
func (r *roster) hasUnserved() bool { return len(r.unreachableSince)+len(r.orphans) > 0 }

// unservedSince returns since when no reachable node has served a remote participant, or the zero time if one does.
func (r *roster) unservedSince(id room.EndpointID, node identity.Name) time.Time {
	return cmp.Or(r.orphans[id], r.unreachableSince[node])
}

func (r *roster) OccupiedNodes() []identity.Name {
	var nodes []identity.Name
	if len(r.local) > 0 {
		nodes = append(nodes, r.self)
	}
	for id, p := range r.remote {
		if r.orphans[id].IsZero() && !slices.Contains(nodes, p.node) {
			nodes = append(nodes, p.node)
		}
	}
	return nodes
}

func (r *roster) anyTransport() bool {
	for _, p := range r.local {
		if p.transport != nil {
			return true
		}
	}
	return false
}
