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

// newborn is how long a new source that nobody wants is not told so.
const newborn = 3 * time.Second

// target is one place that a source's packets go to.
type target struct {
	down *downlink
	slot *slot
	// taken is the encodingSet that goes there. It is what a table has that changes, atomically: while somebody joins every
	// receiver changes over some times.
	taken uint32
}

func (t *target) take(s encodingSet) { atomic.StoreUint32(&t.taken, uint32(s)) }

func (t *target) takes() encodingSet { return encodingSet(atomic.LoadUint32(&t.taken)) }

// table is where the packets of a source go. It never changes but for which encodings.
type table struct {
	targets []target
	pulls   []*pull
}

// empty reports whether nobody gets the packets.
func (t *table) empty() bool { return len(t.targets)+len(t.pulls) == 0 }

// source is one microphone, camera or screen in the room.
type source struct {
	name   room.SourceName
	kind   room.Kind
	owner  *Participant
	layers []*layer
	table  atomic.Pointer[table]
	ladder atomic.Pointer[ladder]      // of video
	taken  atomic.Uint32               // the encodingSet that goes anywhere
	rates  [mostEncodings]atomic.Int32 // bits a second that each rung takes, of late
	// lowerOnRequest says that layers below those that arrive can be had by subscribing to them.
	lowerOnRequest atomic.Bool

	// Guarded by owner.up.mu.
	desktop  bool
	rungs    [mostEncodings]rung
	octets   [mostEncodings]int // since the rates were taken
	spatial  int                // layers of the only encoding, 0 for one
	temporal uint8              // highest temporal layer that came
	expected int                // participants who are on their way here and get it
	// single says that another node sends one encoding at a time: chosen.
	single bool
	chosen int
	notice receivedNotice

	// The rest belongs to the control side.
	desc      room.Source
	muted     bool
	born      time.Time
	want      int   // height that anybody wants
	heights   []int // all that are wanted, the greatest first
	told      int   // height that the owner was told
	asked     []int // heights that other nodes were told, of a source of a Remote
	voice     time.Time
	announced stamp // in a Speaking
	monitored bool
	ordered   bool  // the order of the encodings needs no further look
	unordered stamp // since when their heights contradict it
	fallback  fallback
	toldShed  encodingSet // what receivers were told is shed upstream
	targets   []*slot
	pulls     []*pull
	listeners int // slots that are turned on
	published bool
	kept      int     // the first of targets that the table has in the same places
	steady    bool    // everybody gets the encoding that they should by offered
	offered   *ladder // when offer looked last
}

// layer is one encoding of a source.
type layer struct {
	source    *source
	index     int
	ssrc, rtx uint32
	structure atomic.Pointer[packet.Structure] // of AV1, and of VP8 with a dependency descriptor

	// Guarded by the owner's up.mu.
	run     uint32 // counts restarts: of the sequence, and with another codec
	codec   Codec  // of the last packet, 0 before the first
	ended   bool   // the last packet of a frame came, and its sequence number
	end     uint16
	stats   *reception.Stream
	missing reception.NACKTracker
	last    time.Time // of the last packet
	sent    time.Time // of the last that was none sent again
	height  int
	asked   time.Time // last request for a key frame
	pending bool      // a receiver asked and no key frame came since
	broken  bool      // by an outage: no key frame came since
	// extended is what the other nodes are told of stats.Highest, 40 bits, of a participant that this node serves.
	extended uint64
	top      uint8     // highest temporal layer since the last key frame
	passed   time.Time // last sender report passed on to other nodes

	mu     sync.Mutex
	ring   *cache.Ring
	inRing uint32 // run whose packets the ring holds
	placed uint64 // extended when the last packet was put into it
	report senderReport
}

// senderReport maps RTP timestamps of a layer to our clock.
type senderReport struct {
	at    time.Time
	rtp   uint32
	valid bool
}

// origin identifies one sequence number space: a layer until its sender starts anew, of a scalable one what a rung needs of it.
type origin struct {
	layer *layer
	run   uint32
	rung  int32
}

func newSource(owner *Participant, desc room.Source, now time.Time) *source {
	s := &source{
		name: desc.Name, kind: desc.Name.Kind(), owner: owner, desc: desc, muted: desc.Muted, born: now,
		chosen: none, told: none, desktop: desc.VideoType == room.Desktop,
	}
	for i, e := range desc.Encodings {
		s.layers = append(s.layers, &layer{
			source: s, index: i, ssrc: e.SSRC, rtx: e.RTX,
			stats: reception.NewStream(clockRate(s.kind)), ring: cache.New(cache.Video),
		})
	}
	s.table.Store(&table{})
	s.ladder.Store(&ladder{count: len(s.layers), desktop: s.desktop})
	return s
}

// measure takes the rates of the rungs from what came in so much time. That of a picture falls slowly: after a second in which a camera
// stalled, a rung would be given room that it overflows in the next.
func (s *source) measure(now time.Time, since time.Duration) {
	for i, n := range s.octets {
		rate := int32(min(8*float64(n)/since.Seconds(), 1e9))
		if flowed := s.rungs[i].began.age(now); n > 0 && flowed < since { // too short to tell, and mostly a keyframe
			extrapolated := 8 * float64(n) / max(flowed, time.Millisecond).Seconds()
			rate = max(rate, int32(min(extrapolated, float64(s.ladder.Load().usualBitrate(i)), 1e9)))
		}
		if before := s.rates[i].Load(); s.kind == room.Video && n > 0 && rate < before {
			rate = before - (before-rate)/4
		}
		s.rates[i].Store(rate)
		s.octets[i] = 0
	}
}

// caches reports whether the packets of l are kept for retransmission.
func (s *source) caches(l *layer) bool {
	if s.kind == room.Audio {
		return s.expected > 0
	}
	return s.carries(l)
}

// begins reports whether the packet with the header h is the first of a key frame.
func (l *layer) begins(h *packet.Header, p *picture) bool {
	first := !p.BareIDR || l.ended && h.Seq == l.end+1
	if h.Marker {
		l.end, l.ended = h.Seq, true
	}
	return p.Keyframe && first
}

// speaks reports whether a packet of the codec goes on with l. Senders change their codec as they like; the new one begins
// with a key frame, as everything does after an outage. What comes of it before that, or of the old one late, is of no use to anybody.
func (l *layer) speaks(c Codec, seq uint16, key bool) bool {
	switch {
	case c == l.codec && !l.broken:
		return true
	case l.codec == 0:
	case key:
		l.restart()
		if c != l.codec {
			l.structure.Store(nil)
		}
	default:
		l.pending = l.pending || seq == l.stats.Highest()
		return false
	}
	l.codec, l.broken = c, false
	return true
}

// restart makes room for a stream that begins anew.
func (l *layer) restart() {
	l.run++
	l.missing.Reset()
}

// inside is set in the note of a packet in a cache that has the mark in its bytes.
const inside = 1 << 63

// put keeps a packet for retransmission.
func (l *layer) put(seq uint16, b []byte, m packet.RelayExtension, marked bool, now time.Time) {
	note := uint64(m)
	if marked {
		note |= inside
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inRing != l.run {
		l.ring.Reset()
		l.inRing = l.run
	}
	l.ring.Put(seq, b, note, now)
	l.placed = l.extended
}

// release gives the cache's memory back.
func (l *layer) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ring.Reset()
}

// add makes t a receiver of s at the next publish.
func (s *source) add(t *slot) {
	t.takes = ^encodingSet(0)
	if s.kind == room.Video {
		t.takes = s.ladder.Load().offer(int(t.height.Load()), t.aim(), int(t.at.Load()))
	}
	s.taken.Or(uint32(t.takes))
	s.targets = append(s.targets, t)
	s.published, s.steady = false, false
}

// remove takes the slot out of the receivers of s at the next publish.
func (s *source) remove(sl *slot) {
	if i := slices.Index(s.targets, sl); i >= 0 {
		s.targets = slices.Delete(s.targets, i, i+1)
		s.published = false
		s.kept = min(s.kept, i)
	}
}

// let has packets of a rung go to the slot at once, before the control side says so: the key frame that it waits for may be the next packet.
func (s *source) let(to *slot, rung int) {
	set := uint32(encodingSet(0).with(rung))
	for list, i := s.table.Load().targets, 0; i < len(list); i++ {
		if list[i].slot == to {
			atomic.OrUint32(&list[i].taken, set)
			s.taken.Or(set)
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
	if s.kept < len(list) {
		list = nil // who reads the table that was goes on with it
		s.kept = 0
	}
	if n := len(s.targets); n > cap(list) {
		old := list
		list = make([]target, len(old), n+n/8)
		for i := range old { // the packet side may write taken meanwhile
			list[i] = target{down: old[i].down, slot: old[i].slot, taken: uint32(old[i].takes())}
		}
	}
	for _, to := range s.targets[s.kept:] {
		list = append(list, target{down: to.down, slot: to, taken: uint32(to.takes)})
	}
	s.table.Store(&table{list, slices.Clone(s.pulls)})
	s.published, s.kept = true, len(list)
}
