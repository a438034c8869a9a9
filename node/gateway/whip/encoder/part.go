package encoder

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/record/capture"
	"github.com/atoll-mesh/atoll/node/record/omission"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var errUnreachable = errors.New("the nodes that may hold the room cannot be reached")

// source is a source that an encoder sends, whether or not it is forwarded.
type source struct {
	room.Source
	muted    bool   // by a moderator
	approval string // as of the mute; the next one unmutes
}

// encoders is the part that keeps the presence and sources of the local encoders up to date.
type encoders struct {
	*part.Room
	part.Base
	service Service

	all       []*Encoder
	version   uint64                // of the room state at the last update
	occupants part.OccupantsVersion // at the last search for namesakes
}

// Parts is a [part.Factory].
func (s Service) Parts(r *part.Room) []part.Part { return []part.Part{&encoders{Room: r, service: s}} }

func (es *encoders) Phase() part.Phase { return part.Joining }

// isEarly reports whether a key is the stored room's, but no meeting has it yet.
func (es *encoders) isEarly(now time.Time, key string) bool {
	if es.MUC.HasMedia() && webcast.StreamKey(es.Replica) != "" {
		return false
	}
	name, _, _ := strings.Cut(es.JID, "@")
	r, ok := es.service.Stored(now, name)
	return ok && subtle.ConstantTimeCompare([]byte(r.Key(stored.StreamKey)), []byte(key)) == 1
}

func (es *encoders) join(now time.Time, e *Encoder) error {
	switch {
	case es.isEarly(now, e.cfg.StreamKey):
		return ErrNotOpen
	case es.Meeting.IsOver(now):
		return ErrStreamKey
	case es.Meeting.IsProvisional() && !es.MUC.HasMedia(): // an encoder takes a refusal of its key as final
		return errUnreachable
	case !webcast.IsStreamKey(es.Replica, e.cfg.StreamKey):
		return ErrStreamKey
	}
	e.addSource("-a0", "", e.cfg.Audio)
	e.addSource("-v0", e.cfg.VideoType, e.cfg.Video)
	former := es.formerSessions(now, e)
	refusal, ok := e.occupant.Join(now, e.presence()...) // first, because a room without an occupant would end
	for _, old := range former {
		old.occupant.Leave(now, muc.Gone)
	}
	if !ok && len(former) > 0 { // they may have had the last place
		refusal, ok = e.occupant.Join(now, e.presence()...)
	}
	if !ok {
		return refusalOf(refusal)
	}
	e.Input = e.occupant.AttachSender(now, e.cfg.Transport)
	for recordings := range part.All[*capture.Recordings](es.Room) {
		e.Recorded = recordings.IsActive()
	}
	es.all = append(es.all, e)
	return nil
}

// mute stops forwarding a source until a moderator approves it or asks the encoder to unmute.
func (e *Encoder) mute(kind room.Kind) {
	for i := range e.sources {
		if s := &e.sources[i]; s.Name.Kind() == kind {
			s.muted = true
			s.approval = module.Approval(e.state, s.Source)
		}
	}
	e.outdated = true
}

// Tick follows the room state.
func (es *encoders) Tick(now time.Time) {
	es.all = slices.DeleteFunc(es.all, func(e *Encoder) bool { return !e.occupant.IsJoined() })
	stateChanged := es.version != es.StateVersion
	es.version = es.StateVersion
	es.findNamesakes(now)
	for _, e := range es.all {
		outdated := stateChanged || e.outdated
		e.outdated = false
		switch {
		case e.isReplaced(now):
			e.occupant.Leave(now, muc.Gone)
		case !outdated:
		case !webcast.IsStreamKey(es.Replica, e.cfg.StreamKey):
			e.occupant.Leave(now, muc.ByItself)
		case e.isConnected():
			es.update(now, e)
		}
		es.announceCodec(now, e)
	}
}

// update publishes the sources that are not muted, and a presence that says which of them are forwarded.
func (es *encoders) update(now time.Time, e *Encoder) {
	published := e.occupant.Sources()
	var sent []room.Source
	for i := range e.sources {
		s := &e.sources[i]
		at := slices.IndexFunc(published, func(p room.Source) bool { return p.Name == s.Name })
		if at >= 0 { // the SFU may have sorted them, and another order would cost keyframes
			s.Encodings = published[at].Encodings
		}
		if approval := module.Approval(es.Replica, s.Source); approval != s.approval {
			s.muted = s.muted && approval == ""
			s.approval = approval
		}
		if !s.muted {
			sent = append(sent, s.Source)
		}
	}
	e.forwarded = es.MUC.AllowedSources(string(e.endpoint), sent)
	e.occupant.SetPresence(now, e.presence()...)
	if !slices.EqualFunc(sent, published, func(a, b room.Source) bool { return a.Name == b.Name }) {
		e.occupant.SetSources(now, sent)
	}
	e.published.Store(true)
}

// announceCodec repeats the presence once the first packet has shown the video's codec.
func (es *encoders) announceCodec(now time.Time, e *Encoder) {
	if e.codec != 0 || len(e.cfg.Video) == 0 || !e.occupant.IsJoined() {
		return
	}
	e.codec = es.SFU.VideoStatus(room.SourceName(e.endpoint + "-v0")).Codec
	if e.codec != 0 {
		e.occupant.SetPresence(now, e.presence()...)
	}
}

func (e *Encoder) isConnected() bool { return e.occupant.IsJoined() && e.cfg.Transport.Connected() }

func (e *Encoder) presence() []*stanza.Element {
	children := []*stanza.Element{part.Nick(e.cfg.Name), stanza.New(stanza.Client, "SourceInfo").WithText(e.sourceInfo())}
	if e.codec != 0 {
		children = append(children, omission.AnnounceCodec(e.codec))
	}
	return children
}

func (e *Encoder) addSource(suffix string, videoType room.VideoType, encodings []room.Encoding) {
	if len(encodings) == 0 {
		return
	}
	name := string(e.endpoint) + suffix
	e.sources = append(e.sources, source{Source: room.Source{
		Name: room.SourceName(name), VideoType: videoType, MSID: name + " " + name + "-track", Encodings: encodings,
		RareKeyframes: videoType != "" && e.cfg.RareKeyframes,
	}})
}

// sourceInfo returns the text of the presence's SourceInfo, in which all but the forwarded sources are muted.
func (e *Encoder) sourceInfo() string {
	type state struct {
		Muted     bool           `json:"muted"`
		VideoType room.VideoType `json:"videoType,omitempty"`
	}
	info := make(map[room.SourceName]state)
	for _, s := range e.sources {
		isForwarded := slices.ContainsFunc(e.forwarded, func(f room.Source) bool { return f.Name == s.Name })
		info[s.Name] = state{Muted: !isForwarded, VideoType: s.VideoType}
	}
	text, _ := json.Marshal(info) // cannot fail: only strings and booleans
	return string(text)
}
