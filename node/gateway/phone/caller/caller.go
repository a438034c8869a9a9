package caller

import (
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Gateway connects telephone calls to the rooms of a node.
type Gateway struct {
	Domain string
	Rooms  part.Rooms
	Log    *slog.Logger
}

// Names returns the local parts of the main rooms that this node holds.
func (g Gateway) Names() (names []string) {
	for _, jid := range g.Rooms.Names() {
		name, _, _ := strings.Cut(jid, "@")
		names = append(names, name)
	}
	return names
}

// Config describes a telephone call.
type Config struct {
	Room     string // the local part of a main room's JID
	Endpoint room.EndpointID
	User     string // see [muc.CallerJID]
	Name     string
	SSRC     uint32 // of its audio
	Muted    bool   // it has been muted in an earlier attempt
	// Hear takes the RTP packets of the other microphones. It is called from several goroutines, and must neither block nor keep a packet.
	Hear func(packet []byte)
}

// Caller is one attempt of a call to take part in a meeting. One goroutine may use it.
type Caller struct {
	cfg    Config
	post   func(func(time.Time))
	jid    string
	status atomic.Pointer[Status]
	media  atomic.Pointer[part.Input]
	end    atomic.Int32 // the [Place] at which the attempt has ended, or 0

	// The rest belongs to the conference's loop.
	room     *part.Room
	occupant part.Occupant
	next     Status // before it is published
	outdated bool
	raisedAt time.Time
	approval string            // see [module.Approval]
	excluded []room.SourceName // from what it hears
}

// Connect begins an attempt, whose progress [Caller.Status] tells. The call must end it with [Caller.Leave].
func (g Gateway) Connect(cfg Config) *Caller {
	cl := &Caller{cfg: cfg, jid: muc.CallerJID(g.Domain, string(cfg.Endpoint), cfg.User), post: func(func(time.Time)) {}}
	cl.status.Store(new(Status))
	config := part.OccupantConfig{
		Kind: "caller", Endpoint: cfg.Endpoint, JID: cl.jid,
		OnMute: cl.mute, OnLeft: cl.left, OnClose: func() { cl.endAt(Unavailable) },
	}
	jid := cfg.Room + "@" + mapper.Mapper{Domain: g.Domain}.Rooms()
	occupant, err := g.Rooms.Enter(jid, config, func(now time.Time, r *part.Room, o part.Occupant) {
		cl.room = r
		cl.occupant = o
		part.Find[*callers](r).add(now, cl)
	})
	if err != nil {
		g.Log.Info("a caller cannot join", "error", err)
		cl.endAt(Unavailable)
		return cl
	}
	cl.post = occupant.Post
	return cl
}

// Status returns how the attempt stands.
func (cl *Caller) Status() Status {
	if place := Place(cl.end.Load()); place != Joining {
		return Status{Place: place}
	}
	return *cl.status.Load()
}

// Speak passes on a packet of Opus, with the payload type and header extensions of [sfu.Config].
func (cl *Caller) Speak(now time.Time, packet []byte) {
	if media := cl.media.Load(); media != nil {
		defer cl.room.Contain()
		input := *media
		if input.RTP(packet, now) {
			input.Flush()
		}
	}
}

// Tick runs the timers of its media. It is due every 20 ms.
func (cl *Caller) Tick(now time.Time) {
	if media := cl.media.Load(); media != nil {
		defer cl.room.Contain()
		input := *media
		input.Tick(now)
	}
}

// ToggleMute mutes the caller, or unmutes it if the room allows that.
func (cl *Caller) ToggleMute() {
	cl.post(func(time.Time) { cl.toggleMute() })
}

// ToggleHand raises or lowers the caller's hand.
func (cl *Caller) ToggleHand() {
	cl.post(func(now time.Time) {
		cl.next.Hand = !cl.next.Hand
		cl.raisedAt = now
		cl.outdated = true
	})
}

// Leave takes the caller out of the room or its lobby. A call that has broken is reported as a lost connection.
func (cl *Caller) Leave(broken bool) {
	cl.endAt(Unavailable)
	cause := muc.ByItself
	if broken {
		cause = muc.Gone
	}
	cl.post(func(now time.Time) { cl.occupant.Leave(now, cause) })
}

// endAt keeps the first reason. Any goroutine may call it.
func (cl *Caller) endAt(place Place) {
	cl.end.CompareAndSwap(int32(Joining), int32(place))
}

func (cl *Caller) hasEnded() bool { return cl.end.Load() != int32(Joining) }

func (cl *Caller) mute(kind room.Kind) {
	if kind == room.Audio {
		cl.next.Muted = true
		cl.outdated = true
	}
}

// left follows the caller's removal from the MUC.
func (cl *Caller) left(cause muc.Cause) {
	switch cause {
	case muc.Kicked, muc.Banned:
		cl.endAt(Removed)
	case muc.Destroyed:
		cl.endAt(Ended)
	default:
		cl.endAt(Unavailable)
	}
}
