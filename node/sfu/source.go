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

// newSourceGrace is how long a new source that nobody wants is not told so.
const newSourceGrace = 3 * time.Second

// target is one place that a source's packets go to.
type target struct {
	down *downlink
	slot *slot
	// mask is the encodingSet that goes there. It is what a table has that changes, atomically: while somebody joins every
	// receiver changes over some times.
	mask uint32
}

func (t *target) setMask(s layerMask) { atomic.StoreUint32(&t.mask, uint32(s)) }

func (t *target) layerMask() layerMask { return layerMask(atomic.LoadUint32(&t.mask)) }

// forwardingTable is where the packets of a source go. It never changes but for which encodings.
type forwardingTable struct {
	targets       []target
	subscriptions []*subscription
}

// empty reports whether nobody gets the packets.
func (t *forwardingTable) empty() bool { return len(t.targets)+len(t.subscriptions) == 0 }

// source is one microphone, camera or screen in the room.
type source struct {
	name        room.SourceName
	kind        room.Kind
	owner       *Participant
	encodings   []*encodingState
	table       atomic.Pointer[forwardingTable]
	layerSet    atomic.Pointer[layerSet]   // of video
	forwardMask atomic.Uint32              // the encodingSet that goes anywhere
	bitrates    [maxEncodings]atomic.Int32 // bits a second that each rung takes, of late
	// lowerOnRequest says that layers below those that arrive can be had by subscribing to them.
	lowerOnRequest atomic.Bool

	// Guarded by owner.up.mu.
	desktop       bool
	activity      [maxEncodings]layerActivity
	octets        [maxEncodings]int // since the rates were taken
	spatialLayers int               // layers of the only encoding, 0 for one
	maxTemporal   uint8             // highest temporal layer that came
	prefetchers   int               // participants who are on their way here and get it
	// singleEncoding says that another node sends one encoding at a time: chosen.
	singleEncoding bool
	chosenEncoding int
	notice         receivedNotice

	// The rest belongs to the control side.
	desc             room.Source
	muted            bool
	createdAt        time.Time
	maxHeight        int   // height that anybody wants
	heights          []int // all that are wanted, the greatest first
	signaledHeight   int   // height that the owner was told
	upstreamHeights  []int // heights that other nodes were told, of a source of a Remote
	lastVoice        time.Time
	announcedAt      instant // in a Speaking
	monitored        bool
	ordered          bool    // the order of the encodings needs no further look
	misorderedSince  instant // since when their heights contradict it
	fallback         fallback
	signaledShed     layerMask // what receivers were told is shed upstream
	targets          []*slot
	subscriptions    []*subscription
	listeners        int // slots that are turned on
	published        bool
	publishedTargets int       // the first of targets that the table has in the same places
	steady           bool      // everybody gets the encoding that they should by offered
	maskedLayerSet   *layerSet // when offer looked last
}

// encodingState is one encoding of a source.
type encodingState struct {
	source    *source
	index     int
	ssrc, rtx uint32
	structure atomic.Pointer[packet.Structure] // of AV1, and of VP8 with a dependency descriptor

	// Guarded by the owner's up.mu.
	generation      uint32 // counts restarts: of the sequence, and with another codec
	codec           Codec  // of the last packet, 0 before the first
	hasFrameEnd     bool   // the last packet of a frame came, and its sequence number
	frameEndSeq     uint16
	stats           *reception.Stream
	missing         reception.NACKTracker
	lastPacket      time.Time // of the last packet
	lastOriginal    time.Time // of the last that was none sent again
	height          int
	lastPLI         time.Time // last request for a key frame
	keyframePending bool      // a receiver asked and no key frame came since
	interrupted     bool      // by an outage: no key frame came since
	// extendedSeq is what the other nodes are told of stats.Highest, 40 bits, of a participant that this node serves.
	extendedSeq     uint64
	maxTemporal     uint8     // highest temporal layer since the last key frame
	reportRelayedAt time.Time // last sender report passed on to other nodes

	mu              sync.Mutex
	cache           *cache.Ring
	cacheGeneration uint32 // run whose packets the ring holds
	cachedSeq       uint64 // extended when the last packet was put into it
	report          senderReport
}

// senderReport maps RTP timestamps of a layer to our clock.
type senderReport struct {
	at    time.Time
	rtp   uint32
	valid bool
}

// origin identifies one sequence number space: a layer until its sender starts anew, of a scalable one what a rung needs of it.
type origin struct {
	encoding   *encodingState
	generation uint32
	layer      int32
}

func newSource(owner *Participant, desc room.Source, now time.Time) *source {
	s := &source{
		name: desc.Name, kind: desc.Name.Kind(), owner: owner, desc: desc, muted: desc.Muted, createdAt: now,
		chosenEncoding: none, signaledHeight: none, desktop: desc.VideoType == room.Desktop,
	}
	for i, e := range desc.Encodings {
		s.encodings = append(s.encodings, &encodingState{
			source: s, index: i, ssrc: e.SSRC, rtx: e.RTX,
			stats: reception.NewStream(clockRate(s.kind)), cache: cache.New(cache.Video),
		})
	}
	s.table.Store(&forwardingTable{})
	s.layerSet.Store(&layerSet{count: len(s.encodings), desktop: s.desktop})
	return s
}

// measureBitrates takes the rates of the rungs from what came in so much time. That of a picture falls slowly: after a second in which a camera
// stalled, a rung would be given room that it overflows in the next.
func (s *source) measureBitrates(now time.Time, elapsed time.Duration) {
	for i, n := range s.octets {
		rate := int32(min(8*float64(n)/elapsed.Seconds(), 1e9))
		if flowed := s.activity[i].activeSince.age(now); n > 0 && flowed < elapsed { // too short to tell, and mostly a keyframe
			extrapolated := 8 * float64(n) / max(flowed, time.Millisecond).Seconds()
			rate = max(rate, int32(min(extrapolated, float64(s.layerSet.Load().typicalBitrate(i)), 1e9)))
		}
		if before := s.bitrates[i].Load(); s.kind == room.Video && n > 0 && rate < before {
			rate = before - (before-rate)/4
		}
		s.bitrates[i].Store(rate)
		s.octets[i] = 0
	}
}

// caches reports whether the packets of l are kept for retransmission.
func (s *source) caches(enc *encodingState) bool {
	if s.kind == room.Audio {
		return s.prefetchers > 0
	}
	return s.forwardsEncoding(enc)
}

// startsKeyframe reports whether the packet with the header h is the first of a key frame.
func (enc *encodingState) startsKeyframe(h *packet.Header, v *videoInfo) bool {
	first := !v.BareIDR || enc.hasFrameEnd && h.Seq == enc.frameEndSeq+1
	if h.Marker {
		enc.frameEndSeq, enc.hasFrameEnd = h.Seq, true
	}
	return v.Keyframe && first
}

// acceptCodec reports whether a packet of the codec goes on with l. Senders change their codec as they like; the new one begins
// with a key frame, as everything does after an outage. What comes of it before that, or of the old one late, is of no use to anybody.
func (enc *encodingState) acceptCodec(c Codec, seq uint16, key bool) bool {
	switch {
	case c == enc.codec && !enc.interrupted:
		return true
	case enc.codec == 0:
	case key:
		enc.restart()
		if c != enc.codec {
			enc.structure.Store(nil)
		}
	default:
		enc.keyframePending = enc.keyframePending || seq == enc.stats.Highest()
		return false
	}
	enc.codec, enc.interrupted = c, false
	return true
}

// restart makes room for a stream that begins anew.
func (enc *encodingState) restart() {
	enc.generation++
	enc.missing.Reset()
}

// markInPacket is set in the note of a packet in a cache that has the mark in its bytes.
const markInPacket = 1 << 63

// cachePacket keeps a packet for retransmission.
func (enc *encodingState) cachePacket(seq uint16, b []byte, m packet.RelayExtension, marked bool, now time.Time) {
	meta := uint64(m)
	if marked {
		meta |= markInPacket
	}
	enc.mu.Lock()
	defer enc.mu.Unlock()
	if enc.cacheGeneration != enc.generation {
		enc.cache.Reset()
		enc.cacheGeneration = enc.generation
	}
	enc.cache.Put(seq, b, meta, now)
	enc.cachedSeq = enc.extendedSeq
}

// releaseCache gives the cache's memory back.
func (enc *encodingState) releaseCache() {
	enc.mu.Lock()
	defer enc.mu.Unlock()
	enc.cache.Reset()
}

// addTarget makes t a receiver of s at the next publish.
func (s *source) addTarget(t *slot) {
	t.forwardMask = ^layerMask(0)
	if s.kind == room.Video {
		t.forwardMask = s.layerSet.Load().forwardMask(int(t.height.Load()), t.targetLayer(), int(t.currentLayer.Load()))
	}
	s.forwardMask.Or(uint32(t.forwardMask))
	s.targets = append(s.targets, t)
	s.published, s.steady = false, false
}

// removeTarget takes the slot out of the receivers of s at the next publish.
func (s *source) removeTarget(sl *slot) {
	if i := slices.Index(s.targets, sl); i >= 0 {
		s.targets = slices.Delete(s.targets, i, i+1)
		s.published = false
		s.publishedTargets = min(s.publishedTargets, i)
	}
}

// forwardLayerNow has packets of a rung go to the slot at once, before the control side says so: the key frame that it waits for may be the next packet.
func (s *source) forwardLayerNow(to *slot, layer int) {
	set := uint32(layerMask(0).with(layer))
	for list, i := s.table.Load().targets, 0; i < len(list); i++ {
		if list[i].slot == to {
			atomic.OrUint32(&list[i].mask, set)
			s.forwardMask.Or(set)
		}
	}
}

// publish makes the receivers of s what the packet side sees. Who was added only stands behind the others in the same memory: while
// many join, every source gets one more with each of them, and tables made anew would be a quarter of what they leave to collect.
func (s *source) publish() {
	if s.published {
		return
	}
	list := s.table.Load().targets
	if s.publishedTargets < len(list) {
		list = nil // who reads the table that was goes on with it
		s.publishedTargets = 0
	}
	if n := len(s.targets); n > cap(list) {
		old := list
		list = make([]target, len(old), n+n/8)
		for i := range old { // the packet side may write taken meanwhile
			list[i] = target{down: old[i].down, slot: old[i].slot, mask: uint32(old[i].layerMask())}
		}
	}
	for _, to := range s.targets[s.publishedTargets:] {
		list = append(list, target{down: to.down, slot: to, mask: uint32(to.forwardMask)})
	}
	s.table.Store(&forwardingTable{list, slices.Clone(s.subscriptions)})
	s.published, s.publishedTargets = true, len(list)
}
