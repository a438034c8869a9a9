// Package transcriber is the part of a conference that makes automatic captions of the participants at this node.
//
// While the room's switch is on (signaling/module), the part is a receiver in the SFU, and each microphone has a goroutine
// that decodes it, cuts it (node/caption/segment), queues the pieces (node/caption/queue) and posts them
// (node/caption/speech). No node is elected, and the death of one costs only what it had not captioned yet. A node finishes
// the speech of whoever leaves it or moves on. It discards everything when the switch is turned off.
//
// A microphone is left out if it is an interpreter's, if its media is encrypted end to end, if its page is too old to show
// the notice, and while its participant's XMPP connection has been down since before the notice. In a large room the SFU
// forwards only the loudest. A room that is bound to regions uses only a server that is known to be in the node's region.
//
// The nodes of a room tell each other whether they have a server and whether it fails, from which each derives what its
// clients are told: whether captions are available, and whose speech is not captioned.
package transcriber

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/queue"
	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	// A survey of the occupants follows a change within minSurveyInterval, so that a wave of joins does not cost one each.
	minSurveyInterval = part.TickInterval
	// maxSurveyInterval covers what causes no event: the server's health, and a connection that returns.
	maxSurveyInterval = 500 * time.Millisecond
	// noticeTime is how long a connection must have outlived the start of captions to have carried the notice.
	noticeTime = 2 * time.Second

	defaultLanguage = "en-US" // as in Jitsi's clients
)

var (
	// webClient is in the capabilities of the built-in page. Its earlier releases show no notice.
	webClient = []byte(`node="https://github.com/atoll-mesh/atoll"`)

	languageProperty = regexp.MustCompile(`^<jitsi_participant_transcription_language[^>]*>([^<]*)<`)
	languageElement  = []byte("<jitsi_participant_transcription_language")
)

// Config connects a [Transcriber] with its node.
type Config struct {
	Domain string
	Feed   *caption.Feed
	Speech *speech.Service // may be nil
	// IsBound reports whether the room is bound to regions.
	IsBound func() bool
	// SuspendedAt returns since when a local participant's XMPP connection has been down, or the zero time.
	SuspendedAt func(room.EndpointID) time.Time
}

// Transcriber follows one room.
type Transcriber struct {
	*part.Room
	part.Base
	cfg      Config
	listener listener
	servers  servers

	captions   captions.Switch
	isRecorded bool
	section    int
	// The notice was sent to those who were here when this node learnt of the start.
	noticeAt time.Time
	notified []room.EndpointID

	client     *speech.Client // nil if the room may use no server here
	inputs     inputs
	surveyedAt time.Time
	isOutdated bool
	isStopped  bool
}

// inputs are what a survey depends on, as far as changes of them are events.
type inputs struct {
	occupants part.OccupantsVersion
	state     uint64
	servers   int
}

// New returns the part for a room.
func New(r *part.Room, cfg Config) *Transcriber {
	t := &Transcriber{Room: r, cfg: cfg, servers: servers{
		peers: &r.Peers, own: wire.SpeechServer{Room: r.JID},
		heard: make(map[identity.Name]announcement), told: make(map[identity.Name]bool),
	}}
	t.listener.room = r
	t.listener.feed = cfg.Feed
	if cfg.Speech != nil {
		t.listener.counters = &cfg.Speech.Counters
	}
	return t
}

// Parts returns the factory of a room's transcriber. service may be nil.
func Parts(service *speech.Service) part.Factory {
	return func(r *part.Room) []part.Part {
		suspendedAt := func(id room.EndpointID) time.Time {
			if p := r.Roster.Participant(id); p != nil {
				return p.SuspendedAt()
			}
			return time.Time{}
		}
		return []part.Part{New(r, Config{
			Domain: r.Domain, Feed: part.Find[*caption.Feed](r), Speech: service,
			IsBound: r.Meeting.IsBound, SuspendedAt: suspendedAt,
		})}
	}
}

// Frames implements [part.FrameReceiver].
func (t *Transcriber) Frames() []part.FrameHandler {
	return []part.FrameHandler{part.OnFrame(t.HandleServer)}
}

// HasAudience implements [part.Audience].
func (t *Transcriber) HasAudience() bool { return captions.Current(t.Replica).On }

// HandleServer takes another node's announcement.
func (t *Transcriber) HandleServer(now time.Time, from identity.Name, f wire.SpeechServer) {
	t.servers.handle(now, from, f)
}

func (t *Transcriber) StateChanged(now time.Time, _ []string) {
	before, section := t.captions, t.section
	t.captions = captions.Current(t.Replica)
	isRecorded := recording.Current(t.Replica, recording.File).Status == recording.On && !recording.IsPaused(t.Replica)
	if isRecorded != t.isRecorded {
		t.isRecorded = isRecorded
		t.section++
	}
	if before.On && (!t.captions.On || t.captions.Since != before.Since) { // ahead of the answers that wait in the mailbox
		t.listener.voices = nil
		t.listener.discard(now, func(*microphone) bool { return true })
	}
	if t.captions.On && (!before.On || t.captions.Since != before.Since) {
		t.noticeAt = now
		t.notified = slices.Collect(t.Roster.Locals())
	}
	if t.captions != before || t.section != section {
		t.isOutdated = true
		t.surveyedAt = time.Time{}
	}
}

// IsHolding lets the other nodes get the last words of whoever has left this one.
func (t *Transcriber) IsHolding() bool { return len(t.listener.microphones) > 0 }

func (t *Transcriber) Next(time.Time) time.Time {
	switch {
	case !t.captions.On || t.isStopped:
		return t.servers.due
	case t.isOutdated:
		return t.surveyedAt.Add(minSurveyInterval)
	}
	return t.surveyedAt.Add(maxSurveyInterval)
}

func (t *Transcriber) Tick(now time.Time) {
	if client := t.permittedClient(); client != t.client {
		t.listener.stop(now)
		t.client = client
		t.isOutdated = true
	}
	own := wire.SpeechServer{Room: t.JID, Named: t.client != nil, Failing: t.client != nil && t.captions.On && t.client.IsFailing()}
	t.isOutdated = t.isOutdated || own != t.servers.own
	t.servers.tick(now, own, own.Named || t.captions.On)
	if !t.captions.On || t.isStopped {
		t.listener.stop(now)
		t.Effects.ApplyMUC(now, t.MUC.Update(captions.SetCoverage(captions.Coverage{Available: t.servers.hasAny()})))
		return
	}
	current := inputs{t.OccupantsVersion(), t.StateVersion, t.servers.version}
	t.isOutdated = t.isOutdated || current != t.inputs
	t.inputs = current
	if part.IsDue(t.Next(now), now) {
		t.surveyedAt = now
		t.isOutdated = false
		t.survey(now)
	}
	if t.listener.media != nil {
		t.listener.media.Tick(now)
		t.client.Probe(now)
	}
}

func (t *Transcriber) Stop(now time.Time) {
	t.isStopped = true
	t.listener.stop(now)
}

func (t *Transcriber) Abandon() {
	for _, m := range t.listener.microphones {
		m.cancel()
	}
}

func (t *Transcriber) permittedClient() *speech.Client {
	if client := t.cfg.Speech.Client(); client != nil && (client.IsInRegion() || !t.cfg.IsBound()) {
		return client
	}
	return nil
}

// survey decides whom this node listens to, and tells its clients whom no node does.
func (t *Transcriber) survey(now time.Time) {
	var others []room.SourceName
	var omissions []module.Omission
	voices, isEncrypted := make(map[room.SourceName]voice), t.MUC.IsEncrypted()
	occupants := t.Replica.Occupants()
	for _, m := range occupants {
		reason := t.omissionOf(m)
		if reason == module.OmittedEncryption {
			o, _ := t.MUC.Occupant(string(m.Endpoint))
			isEncrypted = isEncrypted || o.Moderator() // in Jitsi's clients, a moderator turns it on for all
			t.listener.discard(now, func(mic *microphone) bool { return mic.source.Endpoint() == m.Endpoint })
		}
		isHeard := (reason == "" || reason == captions.OmittedServerFailing) && t.Roster.IsLocal(m.Endpoint) && t.isTold(m.Endpoint)
		speaks := false
		for _, s := range m.Sources {
			if s.Name.Kind() != room.Audio {
				continue
			}
			speaks = !t.Roster.IsAway(m.Endpoint) && !t.SFU.IsAside(m.Endpoint)
			if speaks && isHeard {
				voices[s.Name] = voice{nameOf(m), queue.Context{Language: t.languageOf(m), Section: t.section}}
			} else {
				others = append(others, s.Name)
			}
		}
		if speaks && reason != "" {
			omissions = addOmitted(omissions, reason, m)
		}
	}
	if isEncrypted || len(occupants) == 0 {
		t.listener.stop(now)
	} else {
		t.listener.follow(now, t.client, voices, others)
	}
	if isEncrypted && t.Replica.MayWrite() {
		t.Effects.ApplyMUC(now, t.MUC.Write(now, captions.Stop(t.Replica, "")...))
	}
	t.Effects.ApplyMUC(now, t.MUC.Update(captions.SetCoverage(captions.Coverage{Available: t.servers.hasAny(), Omissions: omissions})))
}

// omissionOf returns why an occupant is not captioned, or "". That is not known of a dead node.
func (t *Transcriber) omissionOf(m room.Member) module.OmissionReason {
	server, isKnown := announcement{SpeechServer: t.servers.own}, true
	if !t.Roster.IsLocal(m.Endpoint) {
		server, isKnown = t.servers.heard[m.Node]
	}
	switch {
	case muc.Encrypts(m.Presence):
		return module.OmittedEncryption
	case !isKnown:
		return ""
	case bytes.Contains(m.Presence, webClient) && !bytes.Contains(m.Presence, []byte(captions.Namespace)):
		return captions.OmittedOldPage
	case !server.Named:
		return captions.OmittedNoServer
	case server.Failing:
		return captions.OmittedServerFailing
	}
	return ""
}

// isTold goes by the start itself for whoever has come later, such as from a dead node that had told it.
func (t *Transcriber) isTold(id room.EndpointID) bool {
	suspendedAt, sentAt := t.cfg.SuspendedAt(id), time.UnixMilli(t.captions.Since)
	if !suspendedAt.IsZero() && slices.Contains(t.notified, id) {
		sentAt = t.noticeAt
	}
	return suspendedAt.IsZero() || suspendedAt.Sub(sentAt) > noticeTime
}

func (t *Transcriber) languageOf(m room.Member) string {
	if i := bytes.Index(m.Presence, languageElement); i >= 0 {
		if found := languageProperty.FindSubmatch(m.Presence[i:]); found != nil && captions.IsLanguageTag(string(found[1])) {
			return string(found[1])
		}
	}
	if t.MUC.IsEncoder(m.JID) || muc.IsCaller(t.cfg.Domain, m.JID) {
		return cmp.Or(t.captions.Language, defaultLanguage)
	}
	return defaultLanguage
}

func nameOf(m room.Member) string { return muc.Occupant{Presence: m.Presence}.Name() }

func addOmitted(all []module.Omission, reason module.OmissionReason, m room.Member) []module.Omission {
	i := slices.IndexFunc(all, func(o module.Omission) bool { return o.Reason == reason })
	if i < 0 {
		i, all = len(all), append(all, module.Omission{Reason: reason})
	}
	all[i].Add(module.Omitted{Nick: string(m.Endpoint), Name: nameOf(m)})
	return all
}
