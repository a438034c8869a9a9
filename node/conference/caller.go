package conference

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Switchboard is the way of telephone callers into the rooms.
type Switchboard struct{ Rooms *Rooms }

// Names returns the local parts of the main rooms that this node holds.
func (s Switchboard) Names() (names []string) {
	s.Rooms.mu.Lock()
	defer s.Rooms.mu.Unlock()
	for jid, c := range s.Rooms.rooms {
		if !c.IsBreakout {
			names = append(names, localPart(jid))
		}
	}
	return names
}

// CallerConfig describes a telephone call.
type CallerConfig struct {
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
	cfg    CallerConfig
	rooms  *Rooms
	jid    string
	status atomic.Pointer[caller.Status]
	media  atomic.Pointer[receiver]
	end    atomic.Int32 // the [caller.Place] at which the attempt has ended, or 0

	// The rest belongs to the conference's loop.
	conference *Conference
	next       caller.Status // before it is published
	outdated   bool
	raisedAt   time.Time
	approval   string            // see [module.Approval]
	announced  string            // its last presence
	excluded   []room.SourceName // from what it hears
}

// Connect begins an attempt, whose progress [Caller.Status] tells. The call must end it with [Caller.Leave].
func (s Switchboard) Connect(cfg CallerConfig) *Caller {
	r := s.Rooms
	cl := &Caller{cfg: cfg, rooms: r, jid: muc.CallerJID(r.cfg.Domain, string(cfg.Endpoint), cfg.User)}
	cl.status.Store(new(caller.Status))
	err := r.postJoin(callerSession{Caller: cl}, cfg.Room+"@"+mapper.Mapper{Domain: r.cfg.Domain}.Rooms(), func(c *Conference, now time.Time) {
		cl.conference = c
		c.callers.add(now, cl)
	})
	if err != nil {
		r.cfg.Log.Info("a caller cannot join", "error", err)
		cl.endAt(caller.Unavailable)
	}
	return cl
}

// Status returns how the attempt stands.
func (cl *Caller) Status() caller.Status {
	if place := caller.Place(cl.end.Load()); place != caller.Joining {
		return caller.Status{Place: place}
	}
	return *cl.status.Load()
}

// Speak passes on a packet of Opus, with the payload type and header extensions of [sfu.Config].
func (cl *Caller) Speak(now time.Time, packet []byte) {
	if r := cl.media.Load(); r != nil {
		defer r.supervisor.contain()
		if r.RTP(packet, now) {
			r.Flush()
		}
	}
}

// Tick runs the timers of its media. It is due every 20 ms.
func (cl *Caller) Tick(now time.Time) {
	if r := cl.media.Load(); r != nil {
		defer r.supervisor.contain()
		r.Tick(now)
	}
}

// ToggleMute mutes the caller, or unmutes it if the room allows that.
func (cl *Caller) ToggleMute() {
	cl.post(func(c *Conference, _ time.Time) { c.callers.toggleMute(cl) })
}

// ToggleHand raises or lowers the caller's hand.
func (cl *Caller) ToggleHand() {
	cl.post(func(_ *Conference, now time.Time) { cl.next.Hand, cl.raisedAt, cl.outdated = !cl.next.Hand, now, true })
}

// Leave takes the caller out of the room or its lobby. A call that has broken is reported as a lost connection.
func (cl *Caller) Leave(broken bool) {
	cl.endAt(caller.Unavailable)
	cl.post(func(c *Conference, now time.Time) { c.sessions.closed(now, callerSession{Caller: cl}, !broken) })
}

func (cl *Caller) post(e event) {
	cl.rooms.postToRoomsOf(cl.jid, streamEvent(callerSession{Caller: cl}, e))
}

// endAt keeps the first reason. Any goroutine may call it.
func (cl *Caller) endAt(place caller.Place) {
	cl.end.CompareAndSwap(int32(caller.Joining), int32(place))
}

func (cl *Caller) hasEnded() bool { return cl.end.Load() != int32(caller.Joining) }

func (cl *Caller) mute() { cl.next.Muted, cl.outdated = true, true }

// left follows the caller's removal from the MUC.
func (cl *Caller) left(cause muc.Cause) {
	switch cause {
	case muc.Kicked, muc.Banned:
		cl.endAt(caller.Removed)
	case muc.Destroyed:
		cl.endAt(caller.Ended)
	default:
		cl.endAt(caller.Unavailable)
	}
}

type callerSession struct {
	gatewaySession
	*Caller
}

func (s callerSession) JID() string               { return s.jid }
func (s callerSession) Endpoint() room.EndpointID { return s.cfg.Endpoint }
func (s callerSession) Close(string)              { s.endAt(caller.Unavailable) }
func (s callerSession) Send(raw []byte)           { s.conference.declineIQ(s, raw) }

// caller returns nil for an ordinary participant.
func (p *participant) caller() *Caller {
	s, _ := p.session.(callerSession)
	return s.Caller
}

// callerTransport is always connected, because the call's own timeouts end it, and a caller on hold sends nothing.
type callerTransport struct {
	hear func(packet []byte)
}

type callerBuffer [2048]byte

var callerBuffers = sync.Pool{New: func() any { return new(callerBuffer) }}

func (callerTransport) Buffer() []byte { return callerBuffers.Get().(*callerBuffer)[:0] }

func (t callerTransport) SendRTP(packets ...[]byte) error {
	for _, p := range packets {
		t.hear(p)
		if cap(p) == len(callerBuffer{}) {
			callerBuffers.Put((*callerBuffer)(p[:cap(p)]))
		}
	}
	return nil
}

func (t callerTransport) Repeat(_ time.Time, packet []byte, _ []time.Duration, _ *[]byte) error {
	return t.SendRTP(packet)
}

func (callerTransport) Connected() bool                  { return true }
func (callerTransport) LastReceived() time.Time          { return time.Now() }
func (callerTransport) Resend([]byte) error              { return nil }
func (callerTransport) SendRTCP([]byte) error            { return nil }
func (callerTransport) WakeAt(time.Time)                 {}
func (callerTransport) Close()                           {}
func (callerTransport) Abandon()                         {}
func (callerTransport) Hold()                            {}
func (callerTransport) SetRemote(_, _, _ string) error   { return errNoHandOver }
func (callerTransport) Export() (session.Media, error)   { return session.Media{}, errNoHandOver }
func (callerTransport) Snapshot() (session.Media, error) { return session.Media{}, errNoHandOver }
