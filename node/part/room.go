package part

import (
	"iter"
	"log/slog"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Room is what a conference offers to its parts. Only Post and Contain may be used outside its loop.
type Room struct {
	JID        string // bare
	IsBreakout bool
	Self       identity.Name
	Log        *slog.Logger

	MUC     *muc.Room
	SFU     *sfu.Room
	Replica *room.Replica
	Effects Effects
	Peers   Peers
	Roster  Roster
	Gate    Gate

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
