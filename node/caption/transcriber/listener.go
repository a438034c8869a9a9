package transcriber

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/queue"
	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// endpoint is the listener's in the SFU. No participant can have it.
const endpoint room.EndpointID = caption.Sender

// voice says how a microphone is captioned.
type voice struct {
	name string
	queue.Context
}

// microphone is the loop's side of a [speaker].
type microphone struct {
	*speaker
	voice
	source  room.SourceName
	ssrc    uint32 // 0 once it has lost its slot
	cancel  context.CancelFunc
	interim *caption.Caption // the one that awaits its final caption
}

// listener is a receiver in the room's SFU that gives each of its slots a speaker.
type listener struct {
	room     *part.Room
	feed     *caption.Feed
	counters *speech.Counters

	media    *sfu.Participant // nil while nobody here is captioned
	egress   egress
	excluded []room.SourceName
	slots    []sfu.Mapping

	client      *speech.Client
	voices      map[room.SourceName]voice
	microphones []*microphone // also those that caption the rest of their speech
}

// follow listens to some voices, and not to the other sources of the room.
func (l *listener) follow(now time.Time, client *speech.Client, voices map[room.SourceName]voice, others []room.SourceName) {
	// A new voice is bound after its slot has opened, because what the SFU replays then may be from before the notice.
	maps.DeleteFunc(l.voices, func(name room.SourceName, _ voice) bool { return voices[name] == voice{} })
	if len(voices) == 0 {
		l.leave(now)
	} else {
		l.subscribe(now, others)
	}
	l.client = client
	l.voices = voices
	l.bind()
	for _, m := range l.microphones {
		if v, isWanted := voices[m.source]; isWanted {
			if m.Context != v.Context {
				m.changed.Store(&change{v.Context, now})
			}
			m.voice = v
		}
	}
}

// bind gives each slot with a voice its speaker, and lets the other speakers finish.
func (l *listener) bind() {
	bySSRC := make(map[uint32]chan<- arrival, len(l.slots))
	for _, slot := range l.slots {
		v, isWanted := l.voices[slot.Source]
		if !isWanted {
			continue
		}
		i := slices.IndexFunc(l.microphones, func(m *microphone) bool { return m.ssrc == slot.SSRC && m.source == slot.Source })
		if i < 0 {
			i = len(l.microphones)
			l.microphones = append(l.microphones, l.start(slot, v))
		}
		bySSRC[slot.SSRC] = l.microphones[i].packets
	}
	l.egress.bySSRC.Store(&bySSRC)
	for _, m := range l.microphones {
		if m.ssrc != 0 && bySSRC[m.ssrc] != m.packets {
			m.ssrc = 0
			close(m.finish)
		}
	}
}

// subscribe excludes the others. Including a microphone would exempt it from the SFU's limit of speakers, for every receiver.
func (l *listener) subscribe(now time.Time, others []room.SourceName) {
	if l.media == nil {
		l.room.Receivers[endpoint] = func(kind room.Kind, slots []sfu.Mapping) {
			if kind == room.Audio {
				l.slots = slices.Clone(slots)
				l.bind() // before the SFU opens the slots
			}
		}
		l.media = l.room.SFU.JoinLocal(now, endpoint, &l.egress)
	} else if slices.Equal(others, l.excluded) {
		return
	}
	l.excluded = others
	l.room.Effects.ApplySFU(now, l.room.SFU.SetAudioSubscription(now, endpoint, sfu.AudioSubscription{Exclude: others}))
}

func (l *listener) leave(now time.Time) {
	if l.media != nil {
		delete(l.room.Receivers, endpoint)
		l.media = nil
		l.slots = nil
		l.room.Effects.ApplySFU(now, l.room.SFU.Leave(now, endpoint))
	}
}

func (l *listener) start(slot sfu.Mapping, v voice) *microphone {
	ctx, cancel := context.WithCancel(context.Background())
	m := &microphone{voice: v, source: slot.Source, ssrc: slot.SSRC, cancel: cancel}
	m.speaker = &speaker{
		client: l.client, counters: l.counters, context: v.Context,
		packets: make(chan arrival, maxQueuedPackets), finish: make(chan struct{}), answers: make(chan answer, 1),
		publish: func(c caption.Caption) { l.room.Post(func(now time.Time) { l.publish(now, m, c) }) },
	}
	m.changed.Store(&change{Context: v.Context})
	go func() {
		defer l.room.Contain()
		m.run(ctx)
		l.room.Post(func(now time.Time) { l.discard(now, func(other *microphone) bool { return other == m }) })
	}()
	return m
}

func (l *listener) publish(now time.Time, m *microphone, c caption.Caption) {
	if !slices.Contains(l.microphones, m) {
		return
	}
	c.ID = string(m.source) + "-" + c.ID
	c.Speaker = m.source.Endpoint()
	c.Name = m.name
	m.interim = nil
	if c.Interim {
		m.interim = &c
	}
	l.feed.Publish(now, c)
}

// discard ends the chosen speakers at once, with their requests, and withdraws their interim captions.
func (l *listener) discard(now time.Time, isChosen func(*microphone) bool) {
	l.microphones = slices.DeleteFunc(l.microphones, func(m *microphone) bool {
		if !isChosen(m) {
			return false
		}
		m.cancel()
		if m.interim != nil {
			m.interim.Interim = false
			m.interim.Text = ""
			l.feed.Publish(now, *m.interim)
		}
		return true
	})
}

// stop leaves nothing running.
func (l *listener) stop(now time.Time) {
	l.voices = nil
	l.leave(now)
	l.egress.bySSRC.Store(nil)
	l.discard(now, func(*microphone) bool { return true })
}
