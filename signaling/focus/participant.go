package focus

import (
	"crypto/rand"
	"encoding/hex"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const acceptTimeout = time.Minute

// Roster is the focus's view of the room.
type Roster interface {
	// Standing reports whether the nick is an occupant, and whether it is a moderator.
	Standing(nick string) (present, moderator bool)
}

// Config configures a Participant. Room, JID, Endpoint and Roster are required.
type Config struct {
	Room     string // bare JID of the room
	Domain   string // XMPP domain, used to resolve aliases of the room
	JID      string // full JID of the client
	Endpoint room.EndpointID
	Roster   Roster
	// Codecs are the video codecs to offer, best first. Default: VP8.
	Codecs []Codec
	// NoDTX leaves usedtx=1 out of the offer, so that the client also sends its silence.
	NoDTX bool
	// Caps is shared by all participants of a node. Default: none.
	Caps *CapsCache
	// ICERestart means that the caller answers ICERestart effects with RestartICE. Otherwise the client is told to
	// restart the session.
	ICERestart bool
	Limits     Limits
	// NewID returns a random ID. Default: 12 hex digits from crypto/rand.
	NewID func() string
}

type phase uint8

const (
	idle    phase = iota // no session
	offered              // session-initiate was sent
	active               // accepted
)

// Participant is the focus's side of one client. It is not safe for concurrent use.
type Participant struct {
	cfg  Config
	self string // the focus's occupant JID

	caps          Caps
	featuresKnown bool
	features      []string
	pendingInvite *Transport // deferred until the features are known

	phase          phase
	sid            string
	bridgeSession  string
	bridgePwd      string
	generation     uint32
	acceptDeadline time.Time

	sctp, sctpDeclined bool // both outlast the session

	pending   pendingRequests
	sources   sourceSet
	signalled []SignalledSource
}

// NewParticipant returns the engine for one client. It sends nothing.
func NewParticipant(cfg Config) *Participant {
	if len(cfg.Codecs) == 0 {
		cfg.Codecs = []Codec{VP8}
	}
	if cfg.Caps == nil {
		cfg.Caps = &CapsCache{}
	}
	if cfg.NewID == nil {
		cfg.NewID = newID
	}
	cfg.Limits = cfg.Limits.withDefaults()
	return &Participant{cfg: cfg, self: cfg.Room + "/" + focusNick}
}

func newID() string {
	var b [6]byte
	_, _ = rand.Read(b[:])
	return hex.EncodeToString(b[:])
}

// Active reports whether a session was accepted and has not ended.
func (p *Participant) Active() bool { return p.phase == active }

// Sources returns the client's sources. The caller must not modify them.
func (p *Participant) Sources() []room.Source { return p.sources }

// Rewriting reports whether the client learns sources from the bridge channel. It is false until the features are known.
func (p *Participant) Rewriting() bool { return p.has(featureRewriting) }

func (p *Participant) has(feature string) bool {
	_, ok := slices.BinarySearch(p.features, feature)
	return ok
}

// Joined handles the caps of each presence of the client. Unchanged caps have no effect.
func (p *Participant) Joined(now time.Time, caps Caps) []Effect {
	if caps == p.caps && (p.featuresKnown || caps != Caps{}) {
		return nil
	}
	p.caps = caps
	if caps == (Caps{}) {
		return p.setFeatures(now, defaultFeatures())
	}
	if features, ok := p.cfg.Caps.get(caps.Ver); ok && caps.Hash == "sha-1" {
		return p.setFeatures(now, features)
	}
	query := stanza.New(nsDisco, "query", "node", caps.Node+"#"+caps.Ver)
	return []Effect{p.sendRequest(now, "get", requestDisco, query)}
}

// defaultFeatures returns the features of a client that reports none.
func defaultFeatures() []string { return []string{featureAudio, featureVideo} }

func (p *Participant) setFeatures(now time.Time, features []string) []Effect {
	if p.featuresKnown && slices.Equal(features, p.features) {
		return nil
	}
	p.featuresKnown = true
	p.features = features
	out := []Effect{Features{Names: slices.Clone(features), Rewriting: p.Rewriting()}}
	if p.pendingInvite != nil {
		t := *p.pendingInvite
		p.pendingInvite = nil
		out = append(out, p.Invite(now, t)...)
	}
	return out
}

// Invite offers a session as soon as the features are known. It terminates an existing session first.
func (p *Participant) Invite(now time.Time, t Transport) []Effect {
	if !p.featuresKnown {
		p.pendingInvite = &t
		return nil
	}
	var out []Effect
	if p.phase != idle {
		out = p.Terminate(now, "success")
	}
	p.phase = offered
	p.sid = p.cfg.NewID()
	p.bridgeSession = t.BridgeSession
	p.bridgePwd = t.BridgePwd
	p.generation = 0
	p.acceptDeadline = now.Add(acceptTimeout)
	p.sctp = t.SCTP
	contents := offer(t, p.has, p.cfg.Codecs, !p.cfg.NoDTX)
	return append(out, p.jingle(now, "session-initiate", contents...))
}

// Terminate ends the session, if any, and cancels a pending Invite. The reason is a condition from XEP-0166 7.4.
func (p *Participant) Terminate(now time.Time, reason string) []Effect {
	p.pendingInvite = nil
	if p.phase == idle {
		return nil
	}
	end := p.jingle(now, "session-terminate", stanza.New(nsJingle, "reason").With(stanza.New(nsJingle, reason)))
	p.reset()
	return []Effect{end}
}

// RestartICE offers a new transport for the current session under the next ICE generation, and keeps the DTLS
// association. The client's answer yields ICERestarted.
func (p *Participant) RestartICE(now time.Time, t Transport) []Effect {
	if p.phase != active {
		return nil
	}
	p.generation++
	t.SCTP = p.sctp
	content := stanza.New(nsJingle, "content", "creator", "initiator", "name", "audio")
	return []Effect{p.jingle(now, "transport-info", content.With(t.element(p.generation)))}
}

// Mute tells the client that actor muted it. The request is not tracked, because clients do not answer it.
func (p *Participant) Mute(kind room.Kind, desktop bool, actor string) []Effect {
	mute := stanza.New(muteNamespace(kind, desktop), "mute", "actor", actor).WithText("true")
	return []Effect{p.send("set", p.cfg.NewID(), mute)}
}

func (p *Participant) reset() {
	p.phase = idle
	p.sid = ""
	p.bridgeSession = ""
	p.bridgePwd = ""
	p.generation = 0
	p.acceptDeadline = time.Time{}
	p.sources = nil
	p.signalled = nil
}

// Next returns when Tick is due, or the zero time if no timer is pending.
func (p *Participant) Next() time.Time {
	next := p.acceptDeadline
	if len(p.pending) > 0 && (next.IsZero() || p.pending[0].deadline.Before(next)) {
		next = p.pending[0].deadline
	}
	return next
}

// Tick handles expired timeouts.
func (p *Participant) Tick(now time.Time) []Effect {
	var out []Effect
	for _, r := range p.pending.expired(now) {
		switch {
		case r.name == requestDisco && !p.featuresKnown:
			out = append(out, p.setFeatures(now, defaultFeatures())...)
		case r.name != requestDisco && r.sid == p.sid:
			out = append(out, Timeout{r.name})
		}
	}
	if !p.acceptDeadline.IsZero() && !p.acceptDeadline.After(now) {
		p.acceptDeadline = time.Time{}
		out = append(out, Timeout{"session-accept"})
	}
	return out
}

func (p *Participant) jingle(now time.Time, action string, children ...*stanza.Element) Effect {
	e := stanza.New(nsJingle, "jingle", "action", action, "initiator", p.self, "sid", p.sid)
	return p.sendRequest(now, "set", action, e.With(children...))
}

func (p *Participant) sendRequest(now time.Time, kind, name string, child *stanza.Element) Effect {
	id := p.cfg.NewID()
	p.pending.add(request{id: id, name: name, sid: p.sid, deadline: now.Add(responseTimeout)})
	return p.send(kind, id, child)
}

func (p *Participant) send(kind, id string, child *stanza.Element) Effect {
	iq := stanza.New(stanza.Client, "iq", "from", p.self, "to", p.cfg.JID, "type", kind, "id", id)
	return Send{iq.With(child).Bytes()}
}
