package audience

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// stillTimeout is how long the last frame of a source that is gone stays while its successor has no keyframe. A stage
// tries another successor sooner.
const stillTimeout = 3 * time.Second

// Cast is what a stage shows: Current from its first keyframe on, and until then Former. Either may be nil.
type Cast struct{ Current, Former *room.Source }

// scene is a source in one codec, for as long as it is shown.
type scene struct {
	source    *room.Source // nil for the card
	codec     sfu.Codec
	described bool // it is AV1 with a dependency descriptor
	// needed has bit i set while a viewer waits for a keyframe of encoding i.
	needed atomic.Uint32
}

// switcher decides which source's packets go to the shards with one set of codecs, and which keyframes they need.
type switcher struct {
	codecs   CodecSet
	cast     Cast
	scene    *scene    // nil until there is something to show
	castAt   time.Time // when the source of the scene was last in the cast
	arriving uint32    // the encodings of the current source that have arrived while it was not shown
	header   packet.Header
}

func isSameVideo(a, b *room.Source) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Name == b.Name && a.VideoType == b.VideoType && slices.Equal(a.Encodings, b.Encodings)
}

func isNamed(source *room.Source, name room.SourceName) bool {
	return source != nil && source.Name == name
}

func (s *switcher) setCast(cast Cast) {
	if !isSameVideo(cast.Current, s.cast.Current) {
		s.arriving = 0
	}
	s.cast = cast
}

// shown returns nil for the card and for nothing.
func (s *switcher) shown() *room.Source {
	if s.scene == nil {
		return nil
	}
	return s.scene.source
}

// showsCast reports whether the source of the scene still comes.
func (s *switcher) showsCast() bool {
	shown := s.shown()
	return shown != nil && (isNamed(s.cast.Current, shown.Name) || isNamed(s.cast.Former, shown.Name))
}

// pass returns the packet for the shards, or nil if it does not belong to the scene.
func (s *switcher) pass(in input) []byte {
	isShown := isNamed(s.shown(), in.source)
	if isRTCP(in.packet) {
		if isShown {
			return in.packet
		}
		return nil
	}
	h, b := &s.header, in.packet
	if packet.Parse(b, roomExtensions, h) != nil {
		return nil
	}
	format, _ := formatOf(h.PayloadType)
	ext := packet.ReadRelayExtension(b)
	described := format.Codec == sfu.AV1 && h.HasDependency()
	switch next := s.successor(in.source, format.Codec, described); {
	case next == nil:
	case ext.Keyframe():
		s.scene = &scene{source: next, codec: format.Codec, described: described}
		s.castAt = in.at
		isShown = true
	case next == s.cast.Current:
		s.arriving |= 1 << in.encoding
	}
	if !isShown {
		return nil
	}
	if ext.Keyframe() {
		s.scene.needed.And(^uint32(1 << in.encoding))
	}
	if h.TransportSeq == 0 { // as from ffmpeg
		b = packet.AppendWithRelayExtension(nil, newPacket(h, b[h.Payload:h.End]), ext)
	}
	return b
}

// successor returns the source of the scene that a keyframe in a codec would begin, or nil for none.
func (s *switcher) successor(name room.SourceName, codec sfu.Codec, described bool) *room.Source {
	var next *room.Source
	switch shown := s.shown(); {
	case !s.codecs.Decodes(codec, described) && !isNamed(shown, name) && s.showsCast():
	case isNamed(s.cast.Current, name):
		next = s.cast.Current
	case isNamed(s.cast.Former, name) && (isNamed(shown, name) || !s.showsCast()):
		next = s.cast.Former
	}
	if next == nil || isSameVideo(next, s.shown()) && s.scene.codec == codec {
		return nil
	}
	return next
}

// tick replaces a source that is gone by the card.
func (s *switcher) tick(now time.Time) {
	if s.showsCast() {
		s.castAt = now
	}
	isEmpty := s.cast.Current == nil
	if s.scene == nil && isEmpty || s.shown() != nil && (isEmpty || now.Sub(s.castAt) >= stillTimeout) {
		s.scene = &scene{codec: sfu.VP8}
	}
}

// requestKeyframes requests those that the viewers and the next scene wait for.
func (s *switcher) requestKeyframes(now time.Time, requests *keyframeRequests) {
	if s.showsCast() {
		s.scene.needed.And(^requests.send(now, s.scene.source.Name, s.scene.needed.Load()))
	}
	if next := s.cast.Current; next != nil && !isSameVideo(next, s.shown()) {
		if s.scene != nil {
			requests.subscribed(now, next.Name)
		}
		requests.send(now, next.Name, max(s.arriving, 1)) // a static screen sends nothing until it is asked
	}
}
