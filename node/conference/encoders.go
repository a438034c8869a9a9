package conference

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/record/capture"
	"github.com/atoll-mesh/atoll/node/record/omission"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var errUnreachable = errors.New("the nodes that may hold the room cannot be reached")

// encoderSource is a source that an encoder sends, whether or not it is forwarded.
type encoderSource struct {
	room.Source
	muted    bool   // by a moderator
	approval string // as of the mute; the next one unmutes
}

// encoders does for the local encoders what other participants' clients do themselves.
type encoders struct {
	*core
	part.Base
	sessions *sessions
	jingle   *jingle
	sources  *localSources
	opening  *opening
	meeting  *meeting
	stored   *storedRoom

	all       []*participant
	version   uint64           // of the room state at the last update
	occupants occupantsVersion // at the last search for namesakes
}

func (es *encoders) join(now time.Time, e *Encoder) error {
	switch {
	case es.stored.awaitsEncoder(now, e.cfg.StreamKey):
		return ErrNotOpen
	case es.meeting.isOver(now):
		return ErrStreamKey
	case es.opening.isProvisional() && !es.MUC.HasMedia(): // an encoder takes a refusal of its key as final
		return errUnreachable
	case !webcast.IsStreamKey(es.Replica, e.cfg.StreamKey):
		return ErrStreamKey
	}
	e.addSource("-a0", "", e.cfg.Audio)
	e.addSource("-v0", e.cfg.VideoType, e.cfg.Video)
	former := es.formerSessions(now, e)
	enter := func() *participant {
		e.announced = e.sourceInfo(nil)
		es.sessions.handleStanza(now, encoderSession{Encoder: e}, es.presence(e).With(stanza.New(nsMUC, "x")))
		return es.roster.byJID[e.jid]
	}
	p := enter() // first, because a room without an occupant would end
	for _, old := range former {
		es.Effects.ApplyMUC(now, es.MUC.Remove(now, old.jid, muc.Gone))
	}
	if p == nil && len(former) > 0 { // it may have taken the last place
		p = enter()
	}
	if p == nil {
		return e.refusal
	}
	r := es.jingle.newReceiver(p)
	r.onConnected = func() { e.conference.Post(func(time.Time) { e.outdated = true }) }
	r.Participant = es.SFU.Join(now, p.endpoint, e.cfg.Transport)
	p.transport, p.media = e.cfg.Transport, r
	es.Effects.ApplySFU(now, es.SFU.SetAudioSubscription(now, p.endpoint, sfu.AudioSubscription{IncludeOnly: true}))
	es.Effects.ApplySFU(now, es.SFU.SetConstraints(now, p.endpoint, sfu.Constraints{}))
	e.Receiver, e.Recorded = r, part.Find[*capture.Recordings](&es.Room).IsActive()
	es.all = append(es.all, p)
	return nil
}

// mute stops forwarding a source until a moderator approves it or asks the encoder to unmute.
func (e *Encoder) mute(state room.Reader, kind room.Kind) {
	for i := range e.sources {
		if s := &e.sources[i]; s.Name.Kind() == kind {
			s.muted, s.approval = true, module.Approval(state, s.Source)
		}
	}
	e.outdated = true
}

// Tick follows the room state.
func (es *encoders) Tick(now time.Time) {
	es.all = slices.DeleteFunc(es.all, func(p *participant) bool { return p.transport == nil })
	stateChanged := es.version != es.StateVersion
	es.version = es.StateVersion
	es.findNamesakes(now)
	for _, p := range es.all {
		e := p.encoder()
		outdated := stateChanged || e.outdated
		e.outdated = false
		switch {
		case p.isReplaced(now):
			es.Effects.ApplyMUC(now, es.MUC.Remove(now, p.jid, muc.Gone))
		case !outdated:
		case !webcast.IsStreamKey(es.Replica, e.cfg.StreamKey):
			es.Effects.ApplyMUC(now, es.MUC.Remove(now, p.jid, muc.ByItself))
		case p.isConnected():
			es.update(now, p, e)
		}
		es.announceCodec(now, p, e)
	}
}

// update publishes the sources that are not muted, and a presence that says which of them are forwarded.
func (es *encoders) update(now time.Time, p *participant, e *Encoder) {
	var sent []room.Source
	for i := range e.sources {
		s := &e.sources[i]
		if at := p.sourceIndex(s.Name); at >= 0 { // the SFU may have sorted them, and another order would cost keyframes
			s.Encodings = p.sources[at].Encodings
		}
		if approval := module.Approval(es.Replica, s.Source); approval != s.approval {
			s.muted, s.approval = s.muted && approval == "", approval
		}
		if !s.muted {
			sent = append(sent, s.Source)
		}
	}
	if info := e.sourceInfo(es.MUC.AllowedSources(string(p.endpoint), sent)); info != e.announced {
		e.announced = info
		es.sessions.handleStanza(now, p.session, es.presence(e))
	}
	if !slices.EqualFunc(sent, p.sources, func(a, b room.Source) bool { return a.Name == b.Name }) {
		es.sources.set(now, p, sent)
	}
	e.published.Store(true)
}

// announceCodec repeats the presence once the first packet has shown the video's codec.
func (es *encoders) announceCodec(now time.Time, p *participant, e *Encoder) {
	if e.codec != 0 || len(e.cfg.Video) == 0 || p.transport == nil {
		return
	}
	if e.codec = es.SFU.VideoStatus(room.SourceName(e.endpoint + "-v0")).Codec; e.codec != 0 {
		es.sessions.handleStanza(now, p.session, es.presence(e))
	}
}

func (es *encoders) presence(e *Encoder) *stanza.Element {
	const nsClient = "jabber:client"
	st := stanza.New(nsClient, "presence", "from", e.jid, "to", es.JID+"/"+string(e.endpoint)).With(
		stanza.New("http://jabber.org/protocol/nick", "nick").WithText(e.cfg.Name),
		stanza.New(nsClient, "SourceInfo").WithText(e.announced),
	)
	if e.codec != 0 {
		st.With(omission.AnnounceCodec(e.codec))
	}
	return st
}

func (e *Encoder) addSource(suffix string, videoType room.VideoType, encodings []room.Encoding) {
	if len(encodings) == 0 {
		return
	}
	name := string(e.endpoint) + suffix
	e.sources = append(e.sources, encoderSource{Source: room.Source{
		Name: room.SourceName(name), VideoType: videoType, MSID: name + " " + name + "-track", Encodings: encodings,
		RareKeyframes: videoType != "" && e.cfg.RareKeyframes,
	}})
}

// sourceInfo returns the text of the presence's SourceInfo, in which all but the forwarded sources are muted.
func (e *Encoder) sourceInfo(forwarded []room.Source) string {
	type state struct {
		Muted     bool           `json:"muted"`
		VideoType room.VideoType `json:"videoType,omitempty"`
	}
	info := make(map[room.SourceName]state)
	for _, s := range e.sources {
		info[s.Name] = state{!slices.ContainsFunc(forwarded, func(f room.Source) bool { return f.Name == s.Name }), s.VideoType}
	}
	text, _ := json.Marshal(info) // cannot fail: only strings and booleans
	return string(text)
}
