package audience

import (
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	// maxShardSize keeps a shard's room, with its two senders, below the size at which the SFU defers assignments: the
	// keyframe that changes the stage must find its slots open.
	maxShardSize = 48

	roomTickInterval = 100 * time.Millisecond
	paceInterval     = 5 * time.Millisecond

	// The mix and the stage are two participants of a shard's room, because their sender reports have different clocks.
	mixName   room.SourceName = "00000000-a0"
	stageName room.SourceName = "00000001-v0"

	mixSSRC, cardSSRC = 1, 2
)

// output is a packet for the shards, which they share and must not modify. That of the mix has no scene.
type output struct {
	scene    *scene
	encoding int
	packet   []byte
}

// shard serves some of an audience's viewers.
type shard struct {
	audience *Audience
	codecs   CodecSet
	latest   atomic.Pointer[scene] // of its codecs
	inbox    chan output
	wake     chan struct{} // a pacer has something to send
	emptied  chan struct{}

	mu      sync.Mutex
	room    *sfu.Room
	viewers []*Viewer // replaced, never modified
	joins   int

	// These belong to the shard's goroutine.
	mix, stage *sfu.Remote
	scene      *scene
	card       *card // nil unless it stands in for the scene
	roomTickAt time.Time
	scratch    []byte
}

func newShard(a *Audience, codecs CodecSet) *shard {
	s := &shard{
		audience: a, codecs: codecs, room: sfu.NewRoom(sfu.Config{SlowStart: true, Governor: a.cfg.Governor}),
		inbox: make(chan output, maxQueuedPackets), wake: make(chan struct{}, 1), emptied: make(chan struct{}),
	}
	now := time.Now()
	s.mix = s.room.JoinRemote(now, mixName.Endpoint(), new(scene))
	s.room.SetSources(now, mixName.Endpoint(), []room.Source{{Name: mixName, Encodings: []room.Encoding{{SSRC: mixSSRC}}}})
	return s
}

func (s *shard) members() []*Viewer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.viewers
}

func (s *shard) size() int { return len(s.members()) }

// control calls the room's control side. Nobody has to be told of its effects, so slots open at once.
func (s *shard) control(f func(now time.Time)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	f(now)
	s.room.Open(now)
}

func (s *shard) add(out Transport, f Formats) *Viewer {
	v := &Viewer{shard: s, downlink: newDownlink(out, f, s.wake, s.audience.cfg.Counters)}
	s.control(func(now time.Time) {
		s.joins++
		id := room.EndpointID("viewer-" + strconv.Itoa(s.joins))
		v.receiver = s.room.JoinSignaled(now, id, v.downlink, room.Encoding{SSRC: f.Audio.SSRC}, room.Encoding{SSRC: f.Video.SSRC, RTX: f.Video.RTX})
		v.receiver.Connected(now)
		s.room.SetAudioSubscription(now, id, sfu.AudioSubscription{IncludeOnly: len(f.Audio.Formats) == 0})
		s.room.SetConstraints(now, id, sfu.Constraints{LastN: 1, DefaultHeight: allocate.Unlimited})
		s.viewers = append(slices.Clip(s.viewers), v)
	})
	return v
}

// remove reports whether the viewer was still there.
func (s *shard) remove(v *Viewer) (found bool) {
	s.control(func(now time.Time) {
		found = slices.Contains(s.viewers, v)
		s.viewers = slices.DeleteFunc(slices.Clone(s.viewers), func(other *Viewer) bool { return other == v })
		s.room.Leave(now, v.receiver.ID())
	})
	return found
}

func (s *shard) run() {
	defer s.audience.contain()
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	pace := time.NewTimer(paceInterval)
	defer pace.Stop()
	pacing := true
	for {
		wake := s.wake
		if pacing {
			wake = nil
		}
		select {
		case <-s.audience.closed:
			return
		case <-s.emptied:
			return
		case out := <-s.inbox:
			s.forward(out)
		case <-ticker.C:
			s.tick(time.Now())
		case <-wake:
			pacing = true
			pace.Reset(paceInterval)
		case <-pace.C:
			pacing = false
			s.pace(time.Now())
		}
	}
}

func (s *shard) forward(out output) {
	if out.scene == nil {
		s.feed(s.mix, mixName, 0, out.packet)
		return
	}
	if out.scene == s.latest.Load() { // what is left of a former scene must not bring it back
		s.show(out.scene)
	}
	if out.scene == s.scene && s.stage != nil && s.card == nil {
		s.feed(s.stage, stageName, out.encoding, out.packet)
	}
}

func (s *shard) feed(sender *sfu.Remote, name room.SourceName, encoding int, b []byte) {
	s.scratch = append(s.scratch[:0], b...)
	if isRTCP(b) {
		sender.RTCP(name, encoding, s.scratch, time.Now())
	} else {
		sender.RTP("", name, encoding, s.scratch, time.Now())
	}
}

func (s *shard) show(next *scene) {
	if next == s.scene {
		return
	}
	s.control(func(now time.Time) {
		s.room.Leave(now, stageName.Endpoint())
		s.scene = next
		s.stage = nil
		s.card = nil
		source, upstream := cardSource, new(scene)
		switch {
		case next.source != nil && s.codecs.Decodes(next.codec, next.described):
			source, upstream = *next.source, next
		case s.codecs.has(sfu.VP8):
			s.card = &card{start: now}
		default:
			return
		}
		source.Name = stageName
		s.stage = s.room.JoinRemote(now, stageName.Endpoint(), upstream)
		s.room.SetSources(now, stageName.Endpoint(), []room.Source{source})
	})
}

func (s *shard) tick(now time.Time) {
	s.show(s.latest.Load())
	if s.card != nil {
		s.card.tick(now, func(b []byte) { s.feed(s.stage, stageName, 0, b) })
	}
	s.mix.Tick(now)
	if s.stage != nil {
		s.stage.Tick(now)
	}
	for _, v := range s.members() {
		v.receiver.Tick(now)
	}
	if now.Sub(s.roomTickAt) >= roomTickInterval {
		s.roomTickAt = now
		s.control(func(now time.Time) { s.room.Tick(now) })
	}
}

func (s *shard) pace(now time.Time) {
	for _, v := range s.members() {
		if v.downlink.waiting.Swap(false) {
			v.downlink.sendCopies(now)
			v.receiver.Pace(now)
		}
	}
}

// Feedback implements sfu.Upstream. It ignores NACKs: the room's SFU repairs the same gaps, and passes on what it gets.
func (sc *scene) Feedback(_ room.SourceName, encoding int, compound []byte) {
	eachRTCP(compound, func(p packet.RTCP) {
		if p.Type == packet.TypePayload && p.Count == packet.FormatPLI {
			sc.needed.Or(1 << encoding)
		}
	})
}
