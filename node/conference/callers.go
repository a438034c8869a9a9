package conference

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// callers does for the local telephone callers what other participants' clients do themselves.
type callers struct {
	*core
	part.Base
	access   *access
	sessions *sessions
	jingle   *jingle
	sources  *localSources
	lobby    *waitingRoom

	all []*Caller

	// The rest is kept up to date while there are callers.
	seen      roomVersion
	verdict   muc.CallerVerdict
	encrypted []room.SourceName // which would be loud noise
}

// roomVersion changes with the occupants and with the room state.
type roomVersion struct {
	local  room.ShardVersion
	remote uint64
	state  uint64 // plus one
}

func (cs *callers) add(now time.Time, cl *Caller) {
	cs.access.followStoredRoom(now)
	cs.all = append(cs.all, cl)
	cs.seen = roomVersion{}
	cs.Tick(now)
}

// StateChanged tells of a recording before any part can start it.
func (cs *callers) StateChanged(time.Time, []string) {
	for _, cl := range cs.all {
		cs.publishStatus(cl)
	}
}

func (cs *callers) Tick(now time.Time) {
	if len(cs.all) == 0 {
		return
	}
	version := roomVersion{cs.Replica.Version(), cs.RemoteVersion, cs.StateVersion + 1}
	hasChanged := version != cs.seen
	if hasChanged {
		cs.seen = version
		cs.survey()
	}
	for _, cl := range cs.all {
		if hasChanged || cl.outdated || cl.next.Place == caller.Lobby {
			cs.follow(now, cl)
		}
	}
	cs.all = slices.DeleteFunc(cs.all, (*Caller).hasEnded)
}

func (cs *callers) survey() {
	cs.verdict, cs.encrypted = cs.MUC.Admission().JudgeCallers(), nil
	for _, o := range cs.Replica.Occupants() {
		if muc.Encrypts(o.Presence) {
			for _, s := range o.Sources {
				cs.encrypted = append(cs.encrypted, s.Name)
			}
		}
	}
}

// follow takes a caller to where the room wants it.
func (cs *callers) follow(now time.Time, cl *Caller) {
	if cl.hasEnded() {
		return
	}
	s, verdict := callerSession{Caller: cl}, cs.verdict
	if cs.stopping || cs.IsForbidden() {
		verdict = muc.CallerFindsNoPlace
	} else if verdict == muc.CallerMayEnter && cl.next.Place != caller.Inside {
		cs.roster.withAsker(s, func() { verdict = cs.MUC.Admission().JudgeCaller(now, cl.jid, cs.join(cl, cs.JID)) })
	}
	switch {
	case verdict == muc.CallerIsEarly:
		cl.endAt(caller.Early)
	case verdict == muc.CallerLacksKey:
		cl.endAt(caller.Encrypted)
	case verdict == muc.CallerIsBanned, cl.next.Place == caller.Lobby && cs.lobby.guests[cl.jid] != s:
		cl.endAt(caller.Denied)
	case verdict == muc.CallerFindsNoPlace:
		cl.endAt(caller.Unavailable)
	case verdict == muc.CallerMustKnock:
		cs.knock(now, cl)
	case cl.next.Place != caller.Inside:
		cs.enter(now, cl)
	}
	if cl.hasEnded() {
		cs.sessions.closed(now, s, true)
	} else if p := cs.roster.byJID[cl.jid]; p != nil {
		cs.update(now, p, cl)
	}
	cl.outdated = false
	cs.publishStatus(cl)
}

func (cs *callers) knock(now time.Time, cl *Caller) {
	if cl.next.Place == caller.Lobby {
		return
	}
	cl.next.Place = caller.Lobby
	cs.roster.withAsker(callerSession{Caller: cl}, func() {
		cs.lobby.apply(cs.lobby.Handle(now, cl.jid, cs.join(cl, cs.names().Lobby(cs.JID))))
	})
	if cs.lobby.guests[cl.jid] == nil { // it is full
		cl.endAt(caller.Unavailable)
	}
}

func (cs *callers) enter(now time.Time, cl *Caller) {
	s := callerSession{Caller: cl}
	cl.next.Muted = cl.cfg.Muted || module.StartsMuted(cs.Replica.Values())
	cs.sessions.handleStanza(now, s, cs.join(cl, cs.JID))
	cs.lobby.closed(s)
	p := cs.roster.byJID[cl.jid]
	if p == nil {
		cl.endAt(caller.Unavailable)
		return
	}
	r := cs.jingle.newReceiver(p)
	r.connectedAt.Store(now.UnixMilli())
	p.transport, p.media = callerTransport{cl.cfg.Hear}, r
	r.Participant = cs.SFU.JoinLocal(now, p.endpoint, p.transport)
	cs.Effects.ApplySFU(now, cs.SFU.SetConstraints(now, p.endpoint, sfu.Constraints{}))
	cl.media.Store(r)
	cl.next.Place, cl.approval, cl.announced = caller.Inside, module.Approval(cs.Replica, cl.source()), string(cs.presence(cl, cs.JID).Bytes())
}

// update publishes the caller's presence and source, and chooses what it hears.
func (cs *callers) update(now time.Time, p *participant, cl *Caller) {
	if !slices.Equal(cs.encrypted, cl.excluded) {
		cl.excluded = cs.encrypted
		cs.Effects.ApplySFU(now, cs.SFU.SetAudioSubscription(now, p.endpoint, sfu.AudioSubscription{Exclude: cs.encrypted}))
	}
	cl.next.Muted = cl.next.Muted || !cs.maySpeak(cl)
	if approval := module.Approval(cs.Replica, cl.source()); approval != cl.approval {
		if cl.approval = approval; approval != "" && cl.next.Muted { // only the caller turns its microphone on
			cl.next.Invitations++
		}
	}
	if presence := cs.presence(cl, cs.JID); string(presence.Bytes()) != cl.announced {
		cl.announced = string(presence.Bytes())
		cs.sessions.handleStanza(now, p.session, presence)
	}
	switch isSent := len(p.sources) > 0; {
	case cl.next.Muted && isSent:
		cs.sources.set(now, p, nil)
	case !cl.next.Muted && !isSent:
		cs.sources.set(now, p, []room.Source{cl.source()})
	}
}

func (cs *callers) maySpeak(cl *Caller) bool {
	return len(cs.MUC.AllowedSources(string(cl.cfg.Endpoint), []room.Source{cl.source()})) > 0
}

func (cs *callers) toggleMute(cl *Caller) {
	if cl.outdated = true; cl.next.Muted && !cs.maySpeak(cl) {
		cl.next.Refusals++
		return
	}
	cl.next.Muted = !cl.next.Muted
}

// lowerHands obeys a moderator's message to one local caller, or to all.
func (c *core) lowerHands(m bridge.EndpointMessage) {
	for _, p := range c.roster.local {
		cl := p.caller()
		if cl == nil || !cl.next.Hand || m.To != "" && m.To != string(p.endpoint) {
			continue
		}
		var payload struct{ Name string }
		if from, _ := c.MUC.Occupant(m.From); from.Moderator() && json.Unmarshal(m.Payload, &payload) == nil && payload.Name == "lower-hand-message" {
			cl.next.Hand, cl.outdated = false, true
		}
	}
}

func (cs *callers) publishStatus(cl *Caller) {
	cl.next.Outputs = 0
	if recording.Current(cs.Replica, recording.File).IsActive() && !recording.IsPaused(cs.Replica) {
		cl.next.Outputs |= caller.Recording
	}
	if recording.Current(cs.Replica, recording.Stream).IsActive() || webcast.Current(cs.Replica).On {
		cl.next.Outputs |= caller.Broadcast
	}
	if captions.InUse(cs.Replica) {
		cl.next.Outputs |= caller.Captions
	}
	if captions.Current(cs.Replica).On {
		cl.next.Outputs |= caller.Recognition
	}
	if *cl.status.Load() != cl.next {
		cl.status.Store(new(cl.next))
	}
}

func (cl *Caller) source() room.Source {
	name := string(cl.cfg.Endpoint) + "-a0"
	return room.Source{Name: room.SourceName(name), MSID: name + " " + name + "-track", Encodings: []room.Encoding{{SSRC: cl.cfg.SSRC}}}
}

func (cs *callers) join(cl *Caller, to string) *stanza.Element {
	return cs.presence(cl, to).With(stanza.New(nsMUC, "x"))
}

// presence returns the caller's presence for the room or its lobby. Jitsi's clients show a telephone for Jigasi's feature.
func (cs *callers) presence(cl *Caller, to string) *stanza.Element {
	st := stanza.New(stanza.Client, "presence", "from", cl.jid, "to", to+"/"+string(cl.cfg.Endpoint)).With(
		stanza.New("http://jabber.org/protocol/nick", "nick").WithText(cl.cfg.Name),
		stanza.New(stanza.Client, "SourceInfo").WithText(fmt.Sprintf(`{"%s":{"muted":%t}}`, cl.source().Name, cl.next.Muted)),
		stanza.New(stanza.Client, "features").With(stanza.New(stanza.Client, "feature", "var", "http://jitsi.org/protocol/jigasi")),
	)
	switch hand := stanza.New(stanza.Client, "jitsi_participant_raisedHand"); {
	case cl.next.Hand:
		st.With(hand.WithText(strconv.FormatInt(cl.raisedAt.UnixMilli(), 10)))
	case !cl.raisedAt.IsZero(): // Jitsi's clients keep a property that is missing
		st.With(hand.WithText("0"))
	}
	return st
}
