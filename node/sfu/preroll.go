package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// maxPreroll is the age up to which a talkspurt is replayed from its start. In a room with more microphones than slots,
// a microphone may get its slots and subscriptions only because of that talkspurt.
const maxPreroll = 600 * time.Millisecond

// prerolling reports whether the current talkspurt is cached for receivers that start late.
func (g *audioGate) prerolling(now time.Time) bool {
	return instant(g.prerollSince.Load()).age(now) < maxPreroll
}

// expireAudioCache frees audio that can no longer be replayed or requested. The caller holds the owner's up.mu.
func (s *source) expireAudioCache(now time.Time) {
	if s.kind != room.Audio || s.gate.prerolling(now) {
		return
	}
	for _, enc := range s.encodings {
		if !s.caches(enc) || s.gate.lastPassed.age(now) > maxAudioAge {
			enc.releaseCache()
		}
	}
}

// cachedTalkspurt returns the stream, the first sequence number and the length of the newest talkspurt in the cache.
// The length is 0 if its start is not known.
func (enc *encodingState) cachedTalkspurt() (from origin, start, length uint16) {
	enc.mu.Lock()
	defer enc.mu.Unlock()
	newest := uint16(enc.cachedSeq)
	_, meta, _ := enc.cache.Get(newest)
	offset, marked := packet.RelayExtension(meta).TalkspurtOffset()
	if !marked {
		return origin{}, 0, 0
	}
	return origin{enc, enc.cacheGeneration, int32(enc.index)}, newest - offset, offset + 1
}

// replayAudio sends what a slot that has just opened has missed of the current talkspurt. The caller holds d.mu.
func (d *downlink) replayAudio(s *slot, now time.Time) {
	s.entryLevel = 0
	if _, running := s.stream.Running(); running || !s.source.gate.prerolling(now) {
		return
	}
	from, start, length := s.source.encodings[0].cachedTalkspurt()
	d.replay(s, from, start, length, instant(s.source.gate.prerollSince.Load()).time(), now)
}

// replayAudio sends what a new subscription has missed of the current talkspurt.
func (sub *subscription) replayAudio(now time.Time) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	s := sub.source
	if s == nil || s.kind != room.Audio || sub.relay.out == nil || !s.gate.prerolling(now) {
		return
	}
	_, start, length := s.encodings[0].cachedTalkspurt()
	for n := range length {
		if _, ok := sub.loadCached(s.encodings[0], start+n); ok {
			sub.relay.out.Send(sub.name, 0, ClassAudio, sub.buffer)
		}
	}
}
