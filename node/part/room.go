package part

import (
	"iter"
	"log/slog"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Room is the interface of a conference for its parts. Only Post and Contain may be used outside its loop.
type Room struct {
	JID        string // bare
	IsBreakout bool
	Main       *Room // of the meeting, on the same loop; it may be the room itself
	Domain     string
	Self       identity.Name
	Log        *slog.Logger

	MUC     *muc.Room
	SFU     *sfu.Room
	Replica *room.Replica
	Effects Effects
	Peers   Peers
	Roster  Roster
	Gate    Gate
	Meeting Meeting
	// Parts are those of the features, in the order in which they run.
	Parts []Part

	// NewOccupant returns an occupant that has not joined yet.
	NewOccupant func(OccupantConfig) Occupant
	// VisitUpstreams calls visit with the path of each source that comes from another node.
	VisitUpstreams func(visit func(source room.SourceName, path []identity.Name, links *route.Table))

	// Governor is that of SFU, for parts with an SFU room of their own. It may be nil.
	Governor sfu.Governor
	// Register lists this node in the directory as a holder of the room, so that the others replicate to it.
	Register func()
	// IsForbidden reports whether the room is bound to other regions.
	IsForbidden func() bool
	// Post runs a function on the loop.
	Post func(func(now time.Time))
	// Contain must be deferred by other goroutines that call the SFU, so that a panic ends only this meeting.
	Contain func()

	// Speaker is the dominant speaker.
	Speaker room.EndpointID
	// StateVersion grows with every change of the room state, and RemoteVersion with those of other nodes' occupants.
	StateVersion, RemoteVersion uint64
	// Receivers are the SFU's receivers that are no participants. Each is told of its slots.
	Receivers map[room.EndpointID]func(room.Kind, []sfu.Mapping)
}

// OccupantsVersion changes whenever an occupant at any node does.
type OccupantsVersion struct {
	local  room.ShardVersion
	remote uint64
}

// OccupantsVersion lets a part skip work that depends on the occupants.
func (r *Room) OccupantsVersion() OccupantsVersion {
	return OccupantsVersion{r.Replica.Version(), r.RemoteVersion}
}

// Effects applies what an engine has returned, depth first, before it returns.
type Effects interface {
	ApplyMUC(now time.Time, effects []muc.Effect)
	ApplyReplica(now time.Time, effects []room.Effect)
	ApplySFU(now time.Time, effects []sfu.Effect)
}

// Roster knows which node serves each participant.
type Roster interface {
	IsLocal(room.EndpointID) bool
	Locals() iter.Seq[room.EndpointID]
	// Participant and ParticipantByJID return a local participant, or nil.
	Participant(room.EndpointID) Participant
	ParticipantByJID(jid string) Participant
	// HostKey returns the key by which a local participant hosts, or "".
	HostKey(jid string) string
	// LacksMedia reports whether a local participant should have media, and nothing is received from it.
	LacksMedia(room.EndpointID) bool
	// SendMessage sends on the bridge channel of a local participant, if it has one.
	SendMessage(to room.EndpointID, m Message)
	// BroadcastMessage sends on all local bridge channels. With retain, a channel that is opening gets it later.
	BroadcastMessage(m Message, retain bool)
	// Remotes lists the participants of other nodes, and RemoteMember returns one of them.
	Remotes() iter.Seq[room.Member]
	RemoteMember(room.EndpointID) (room.Member, bool)
	// Remote returns the node and the SFU side of another node's participant. The latter is nil if there is none.
	Remote(room.EndpointID) (identity.Name, *sfu.Remote)
	// IsAway reports whether a participant is in a breakout room or on its way.
	IsAway(room.EndpointID) bool
	// IsReached reports whether any participant with media is here, or has been served by its node within the timeout.
	IsReached(now time.Time, timeout time.Duration) bool
	// OccupiedNodes returns the nodes that serve participants.
	OccupiedNodes() []identity.Name
}

// Gate holds work back until the cluster has answered the lookup of the room.
type Gate interface {
	IsOpen() bool
	// Hold defers a function if the room is not open yet, and reports whether it did.
	Hold(func(now time.Time)) bool
}

// Meeting is the status of the room's meeting, and its access rules.
type Meeting interface {
	// IsOver reports whether its last participant is known to have left.
	IsOver(now time.Time) bool
	// IsProvisional reports whether the room has opened without an answer of the cluster.
	IsProvisional() bool
	// IsBound reports whether it is bound to regions.
	IsBound() bool
	// Waiting returns the number of guests in the lobby at this node.
	Waiting() int
	// FindWaiting returns a guest in the lobby at any node.
	FindWaiting(jid string) (room.Guest, bool)
	// StoredRoom returns the ID of its stored room, or "". That is settled only while the meeting is in progress.
	StoredRoom() (id string, isSettled bool)
	// Rights returns what a user who is no occupant may do. A guest is "".
	Rights(person string) muc.Rights
	// Throttle limits the wrong passwords from one address.
	Throttle(now time.Time, from netip.Prefix) muc.Throttle
}

// LocalRelay begins the name of an SFU relay that a part feeds within the process. No node has such a name.
const LocalRelay = "local:"
