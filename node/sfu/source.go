package sfu

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/cache"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/reception"
)

// newSourceGrace is how long a new source may be unwanted before its sender is told to stop.
const newSourceGrace = 3 * time.Second

// target is one receiving slot in a forwarding table.
type target struct {
	down *downlink
	slot *slot
	// mask is the layerMask forwarded to the slot. It is accessed atomically, because every receiver switches
	// layers several times during a join.
	mask  uint32
	shard uint16 // index into the table's shards

	hintAge uint8 // guarded by down.mu
	hints   targetHints
}

func (t *target) setMask(s layerMask) { atomic.StoreUint32(&t.mask, uint32(s)) }

func (t *target) layerMask() layerMask { return layerMask(atomic.LoadUint32(&t.mask)) }

// forwardingTable lists the destinations of a source's packets. It is immutable except for the targets' masks and hints.
type forwardingTable struct {
	targets       []target
	shards        []Shard // of the targets; nil stands for those without one
	subscriptions []*subscription
}

func (t *forwardingTable) empty() bool { return len(t.targets)+len(t.subscriptions) == 0 }

// source is one microphone, camera or screen in the room.
type source struct {
	name          room.SourceName
	kind          room.Kind
	rareKeyframes bool
	owner         *Participant
	encodings     []*encodingState
	table         atomic.Pointer[forwardingTable]
	layerSet      atomic.Pointer[layerSet]   // video only
	gate          *audioGate                 // audio only
	forwardMask   atomic.Uint32              // union of all destinations' masks
	bitrates      [maxEncodings]atomic.Int32 // recently measured, per layer, in bits per second
	// lowerOnRequest is set if layers below those that arrive can be obtained by subscribing to them.
	lowerOnRequest atomic.Bool

	// Guarded by owner.up.mu.
	desktop       bool
	activity      [maxEncodings]layerActivity
	octets        [maxEncodings]int // since the bitrates were last measured
	keyframed     layerMask         // layers that have had a keyframe since then
	spatialLayers int               // of the first encoding; 0 without SVC
	layoutChanges uint8
	maxTemporal   uint8 // highest temporal layer seen
	notice        receivedNotice
	takenPLI      instant // the last PLI that the sender cannot have ignored

	// The remaining fields belong to the control side.
	desc              room.Source
	muted             bool
	createdAt         time.Time
	maxHeight         int   // greatest wanted height
	heights           []int // all wanted heights, greatest first
	signaledThumbnail bool
	signaledHeight    int   // last height sent in a SenderConstraints
	upstreamHeights   []int // last heights sent in an UpstreamSubscription
	lastVoice         time.Time
	announcedAt       instant // last listed in a Speaking
	explicit          bool    // a receiver has asked for this microphone by name
	ranked            bool    // scratch space of rankSpeakers
	ordered           bool    // the order of the encodings needs no further check
	misorderedSince   instant // since when their heights contradict that order
	fallback          fallback
	signaledShed      layerMask // upstream shedding that receivers were told about
	targets           []*slot
	subscriptions     []*subscription
	listeners         int // enabled slots
	published         bool
	publishedTargets  int       // leading targets that the table holds at the same index
	steady            bool      // every destination gets its target layer of maskedLayerSet
	maskedLayerSet    *layerSet // the layer set at the last updateForwardMasks
}

// encodingState is the receive state of one encoding of a source, that is, of one incoming SSRC.
type encodingState struct {
	source    *source
	index     int
	ssrc, rtx uint32
	structure atomic.Pointer[packet.Structure] // for AV1, and for VP8 with a dependency descriptor

	// Guarded by the owner's up.mu.
	generation      uint32 // incremented when the sequence restarts or the codec changes
	codec           Codec  // of the last packet, 0 before the first
	keyframeCodec   Codec  // of the last keyframe
	keyframeLayers  int    // spatial layers of the last keyframe
	hasFrameEnd     bool   // frameEndSeq is valid
	newestTS        uint32 // RTP timestamp of the newest video packet
	frameEndSeq     uint16
	stats           *reception.Stream
	missing         reception.NACKTracker
	lastPacket      time.Time
	lastOriginal    time.Time // last packet that was not a retransmission
	height          int
	lastPLI         time.Time
	repeatPLIAt     instant // when to repeat a PLI that the sender may have ignored; 0 for never
	lastKeyframe    instant
	keyframePending bool // a keyframe request is waiting for the next PLI
	interrupted     bool // an outage occurred and no keyframe has arrived since
	// extendedSeq is the 40-bit form of stats.HighestSeq that other nodes see. It is maintained for local participants.
	extendedSeq     uint64
	maxTemporal     uint8     // highest temporal layer since the last keyframe
	reportRelayedAt time.Time // when a sender report was last relayed to other nodes

	mu              sync.Mutex
	cache           *cache.Ring
	cacheGeneration uint32         // generation of the cached packets
	cachedSeq       uint64         // extendedSeq when the last packet was cached
	keyframe        cachedKeyframe // only if the source replays keyframes
	report          senderReport
}

// origin identifies one sequence number space: an encoding until its sender restarts it, or for SVC the packets that
// one layer needs.
type origin struct {
	encoding   *encodingState
	generation uint32
	layer      int32
}

func newSource(owner *Participant, desc room.Source, now time.Time) *source {
	s := &source{
		name: desc.Name, kind: desc.Name.Kind(), owner: owner, desc: desc, muted: desc.Muted, createdAt: now,
		signaledHeight: none, desktop: desc.VideoType == room.Desktop,
	}
	s.rareKeyframes = desc.RareKeyframes && s.kind == room.Video
	for i, e := range desc.Encodings {
		enc := &encodingState{source: s, index: i, ssrc: e.SSRC, rtx: e.RTX, stats: reception.NewStream(clockRate(s.kind))}
		limits := cache.Video
		if s.rareKeyframes {
			limits = longCache
			enc.stats.SetLongRepair()
			enc.missing.SetLongRepair()
		}
		enc.cache = cache.New(limits)
		s.encodings = append(s.encodings, enc)
	}
	if s.kind == room.Audio {
		s.gate = new(audioGate)
	}
	s.table.Store(&forwardingTable{})
	s.layerSet.Store(&layerSet{count: len(s.encodings), desktop: s.desktop, thumbnail: s.hasThumbnail()})
	return s
}

// caches reports whether the packets of enc are kept for retransmission.
func (s *source) caches(enc *encodingState) bool {
	if s.kind == room.Audio {
		return len(s.table.Load().subscriptions) > 0
	}
	return s.replaysKeyframes() || s.forwardsEncoding(enc)
}

// startsKeyframe reports whether the packet with header h is the first of a keyframe.
func (enc *encodingState) startsKeyframe(h *packet.Header, v *videoInfo) bool {
	first := !v.BareIDR || enc.hasFrameEnd && h.Seq == enc.frameEndSeq+1
	if h.Marker {
		enc.frameEndSeq, enc.hasFrameEnd = h.Seq, true
	}
	return v.Keyframe && first
}

// maxOvertaking is how much newer, in RTP clock ticks, the packets that overtook a keyframe may be: 200 ms. A keyframe
// that is older still would be played late.
const maxOvertaking = 18_000

// acceptFrame reports whether a packet of codec c continues the encoding. Senders may change codec at any time. The new
// codec starts with a keyframe, as does any stream after an outage. Packets before that keyframe, and late packets of
// the old codec, cannot be decoded.
func (enc *encodingState) acceptFrame(c Codec, h *packet.Header, key, late bool, now time.Time) bool {
	if !late {
		enc.newestTS = h.TS
	}
	switch {
	case c == enc.codec && !enc.interrupted:
		return true
	case enc.codec == 0:
	case !key || late && int32(enc.newestTS-h.TS) > maxOvertaking:
		enc.keyframePending = enc.keyframePending || !late
		return false
	default:
		enc.restart()
		if c != enc.codec {
			enc.structure.Store(nil)
		}
		if late && enc.missing.OnNewest(h.Seq, enc.stats.Highest()+1, now) { // the packets that overtook it were discarded
			enc.stats.ForgetAfter(h.Seq)
		}
	}
	enc.codec, enc.interrupted = c, false
	return true
}

// restart begins a new generation of the stream.
func (enc *encodingState) restart() {
	enc.generation++
	enc.missing.Reset()
}

// relayExtInPacket is set in a cached packet's metadata if its bytes contain the relay header extension.
const relayExtInPacket = 1 << 63

// cachePacket keeps a packet for retransmission.
func (enc *encodingState) cachePacket(seq uint16, b []byte, m packet.RelayExtension, hasExt bool, now time.Time) {
	meta := uint64(m)
	if hasExt {
		meta |= relayExtInPacket
	}
	enc.mu.Lock()
	defer enc.mu.Unlock()
	if enc.cacheGeneration != enc.generation {
		enc.cache.Reset()
		enc.cacheGeneration, enc.keyframe = enc.generation, cachedKeyframe{}
	}
	enc.cache.Put(seq, b, meta, now)
	enc.cachedSeq = enc.extendedSeq
}

// releaseCache frees the cache's memory.
func (enc *encodingState) releaseCache() {
	enc.mu.Lock()
	defer enc.mu.Unlock()
	enc.cache.Reset()
}

// addTarget makes t a destination of s at the next publish.
func (s *source) addTarget(t *slot) {
	t.forwardMask = ^layerMask(0)
	if s.kind == room.Video {
		t.forwardMask = s.layerSet.Load().forwardMask(int(t.height.Load()), t.targetLayer(), int(t.currentLayer.Load()))
	}
	s.forwardMask.Or(uint32(t.forwardMask))
	s.targets = append(s.targets, t)
	s.published, s.steady = false, false
}

// removeTarget removes the slot from the destinations of s at the next publish.
func (s *source) removeTarget(sl *slot) {
	if i := slices.Index(s.targets, sl); i >= 0 {
		s.targets = slices.Delete(s.targets, i, i+1)
		s.published = false
		s.publishedTargets = min(s.publishedTargets, i)
	}
}

// publish makes the current destinations of s visible to the packet side. New targets are appended in place. During a
// wave of joins every source gains a target per join, and copying the tables would account for a quarter of the
// garbage.
func (s *source) publish() {
	if s.published {
		return
	}
	list, shards := s.table.Load().targets, s.table.Load().shards
	if s.publishedTargets < len(list) {
		list, shards = nil, nil // readers of the old table keep using it
		s.publishedTargets = 0
	}
	if n := len(s.targets); n > cap(list) {
		old := list
		list = make([]target, len(old), n+n/8)
		for i := range old { // the packet side may write mask concurrently
			list[i] = target{down: old[i].down, slot: old[i].slot, mask: uint32(old[i].layerMask()), shard: old[i].shard}
		}
	}
	for _, to := range s.targets[s.publishedTargets:] {
		t := target{down: to.down, slot: to, mask: uint32(to.forwardMask)}
		shards, t.shard = shardIndex(shards, shardOf(to.down.p.out))
		list = append(list, t)
	}
	s.table.Store(&forwardingTable{list, shards, slices.DeleteFunc(slices.Clone(s.subscriptions), (*subscription).isWithheld)})
	s.published, s.publishedTargets = true, len(list)
}
