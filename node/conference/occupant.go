package conference

import (
	"bytes"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// occupant implements [part.Occupant]. It is also its own [Session], so it takes the same ways as a client.
type occupant struct {
	cfg   part.OccupantConfig
	rooms *Rooms
	room  string // bare JID

	// The rest belongs to the loop.
	conference *Conference
	presence   []byte          // the last one
	refusal    *stanza.Element // of the last join
}

// Enter implements [part.Rooms].
func (r *Rooms) Enter(jid string, cfg part.OccupantConfig, admit func(time.Time, *part.Room, part.Occupant)) (part.Occupant, error) {
	r.panics.noteFunc(admit)
	o := &occupant{cfg: cfg, rooms: r, room: jid}
	err := r.postJoin(o, jid, func(c *Conference, now time.Time) {
		o.conference = c
		c.access.followStoredRoom(now)
		admit(now, &c.Room, o)
	})
	if err != nil {
		return nil, err
	}
	return o, nil
}

func (c *Conference) newOccupant(cfg part.OccupantConfig) part.Occupant {
	return &occupant{cfg: cfg, rooms: c.rooms, room: c.JID, conference: c}
}

// occupant returns nil unless the server speaks for p.
func (p *participant) occupant() *occupant {
	o, _ := p.session.(*occupant)
	return o
}

// participant returns nil unless o is in the room.
func (o *occupant) participant() *participant {
	if p := o.conference.roster.byJID[o.cfg.JID]; p != nil && p.session == o {
		return p
	}
	return nil
}

func (o *occupant) IsJoined() bool  { return o.participant() != nil }
func (o *occupant) IsWaiting() bool { return o.conference.lobby.guests[o.cfg.JID] == o }

func (o *occupant) presenceTo(jid string, children []*stanza.Element) *stanza.Element {
	return stanza.New(stanza.Client, "presence", "from", o.cfg.JID, "to", jid+"/"+string(o.cfg.Endpoint)).With(children...)
}

func (o *occupant) joinTo(jid string, children []*stanza.Element) *stanza.Element {
	return o.presenceTo(jid, children).With(stanza.New(nsMUC, "x"))
}

func (o *occupant) Join(now time.Time, presence ...*stanza.Element) (*stanza.Element, bool) {
	c := o.conference
	if !c.gate.IsOpen() { // the room's restrictions are not known yet
		return nil, false
	}
	o.refusal = nil
	o.presence = o.presenceTo(c.JID, presence).Bytes()
	c.sessions.handleStanza(now, o, o.joinTo(c.JID, presence))
	c.lobby.closed(now, o)
	return o.refusal, o.IsJoined()
}

func (o *occupant) Preflight(check func(*stanza.Element), presence ...*stanza.Element) {
	c := o.conference
	c.roster.withAsker(o, func() { check(o.joinTo(c.JID, presence)) })
}

func (o *occupant) Knock(now time.Time, presence ...*stanza.Element) {
	c := o.conference
	join := o.joinTo(c.names().Lobby(c.JID), presence)
	c.roster.withAsker(o, func() { c.lobby.apply(now, c.lobby.Handle(now, o.cfg.JID, join)) })
}

func (o *occupant) Leave(now time.Time, cause muc.Cause) {
	o.conference.sessions.remove(now, o, cause)
}

func (o *occupant) SetPresence(now time.Time, presence ...*stanza.Element) {
	st := o.presenceTo(o.conference.JID, presence)
	if raw := st.Bytes(); o.IsJoined() && !bytes.Equal(raw, o.presence) {
		o.presence = raw
		o.conference.sessions.handleStanza(now, o, st)
	}
}

func (o *occupant) SetSources(now time.Time, sources []room.Source) {
	if p := o.participant(); p != nil {
		o.conference.sources.set(now, p, sources)
	}
}

func (o *occupant) Sources() []room.Source {
	if p := o.participant(); p != nil {
		return p.sources
	}
	return nil
}

func (o *occupant) Post(t task) {
	o.rooms.postToRoomsOf(o.cfg.JID, streamEvent(o, func(c *Conference, now time.Time) {
		if c.JID == o.room && c == o.conference { // a later occupant may have the same JID
			t(now)
		}
	}))
}

func (o *occupant) mute(kind room.Kind) {
	if o.cfg.OnMute != nil {
		o.cfg.OnMute(kind)
	}
}

func (o *occupant) left(cause muc.Cause) {
	if o.cfg.OnLeft != nil {
		o.cfg.OnLeft(cause)
	}
}

// Send declines the requests of other occupants, and notes the refusal of a join.
func (o *occupant) Send(raw []byte) {
	isIQ := bytes.HasPrefix(raw, []byte("<iq"))
	if !isIQ && o.IsJoined() {
		return
	}
	st, err := stanza.Parse(raw, stanza.Limits{Bytes: len(raw)})
	switch {
	case err != nil:
	case isIQ && isRequest(st):
		reply := stanza.ErrorReply(st, "cancel", "service-unavailable", "")
		o.conference.Post(func(now time.Time) { o.conference.sessions.handleStanza(now, o, reply) })
	case st.Local == "presence" && st.Attr("type") == "error":
		o.refusal = st.Child("*", "error")
	}
}

func (o *occupant) Close(string) {
	if o.cfg.OnClose != nil {
		o.cfg.OnClose()
	}
}

func (o *occupant) JID() string                      { return o.cfg.JID }
func (o *occupant) Endpoint() room.EndpointID        { return o.cfg.Endpoint }
func (o *occupant) Network() netip.Prefix            { return o.cfg.Network }
func (*occupant) SocketURL() string                  { return "" }
func (*occupant) Call(mapper.Room)                   {}
func (*occupant) Person() string                     { return "" }
func (*occupant) SetPerson(string)                   {}
func (*occupant) AfterAck(func([]byte) bool, func()) {}
func (*occupant) Suspend()                           {}
func (*occupant) Export() session.Stream             { return session.Stream{} }
func (*occupant) Snapshot() (session.Stream, bool)   { return session.Stream{}, false }
