package audience

import (
	"errors"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	tickInterval = 20 * time.Millisecond
	// maxQueuedPackets is a second of all layers of a screen.
	maxQueuedPackets = 1024
)

// ErrClosed is returned for a viewer that comes when the audience has been closed or has failed.
var ErrClosed = errors.New("add a viewer: the audience is closed")

// Counters are shared by the audiences of a node.
type Counters struct {
	Packets, Bytes   atomic.Uint64 // of RTP to viewers
	KeyframeRequests atomic.Uint64 // passed on to senders
	Dropped          atomic.Uint64 // packets that did not fit into a queue
}

// Config configures an [Audience].
type Config struct {
	// RequestKeyframe is called from the audience's goroutine.
	RequestKeyframe func(source room.SourceName, encoding int)
	Counters        *Counters
	Governor        sfu.Governor // may be nil
	Log             *slog.Logger
}

// Audience is the viewers of one room at this node. It is an sfu.RelayEgress for the stage. It is safe for concurrent
// use, and no method waits for a viewer.
type Audience struct {
	cfg   Config
	inbox chan input
	casts atomic.Pointer[map[CodecSet]Cast]
	slots atomic.Pointer[[]sfu.Mapping]
	size  atomic.Int64

	closeOnce sync.Once
	closed    chan struct{}

	mu     sync.Mutex
	shards []*shard // replaced, never modified
}

// input is a packet from the room's SFU. That of a microphone has no source.
type input struct {
	source   room.SourceName
	encoding int
	packet   []byte
	at       time.Time
}

// New starts an audience without viewers. It must be closed.
func New(cfg Config) *Audience {
	a := &Audience{cfg: cfg, inbox: make(chan input, maxQueuedPackets), closed: make(chan struct{})}
	go a.run()
	return a
}

// CodecSets returns the different sets of video codecs that the viewers decode.
func (a *Audience) CodecSets() (sets []CodecSet) {
	for _, s := range a.allShards() {
		if s.codecs != 0 && !slices.Contains(sets, s.codecs) {
			sets = append(sets, s.codecs)
		}
	}
	return sets
}

// SetCasts says which video is shown to the viewers with each set of codecs. It retains the map.
func (a *Audience) SetCasts(casts map[CodecSet]Cast) { a.casts.Store(&casts) }

// SetMicrophones says what the slots of [Audience.Microphones] carry.
func (a *Audience) SetMicrophones(slots []sfu.Mapping) { a.slots.Store(&slots) }

// Microphones returns where the room's SFU sends the audio.
func (a *Audience) Microphones() sfu.Egress { return microphones{a} }

// Send implements sfu.RelayEgress.
func (a *Audience) Send(source room.SourceName, encoding int, _ sfu.Class, b []byte) {
	offer(a.inbox, input{source, encoding, slices.Clone(b), time.Now()}, a.cfg.Counters)
}

func offer[T any](queue chan<- T, v T, counters *Counters) {
	select {
	case queue <- v:
	default:
		counters.Dropped.Add(1)
	}
}

// Close stops all sending.
func (a *Audience) Close() { a.closeOnce.Do(func() { close(a.closed) }) }

// IsClosed reports whether the audience was closed or has failed.
func (a *Audience) IsClosed() bool {
	select {
	case <-a.closed:
		return true
	default:
		return false
	}
}

// contain is deferred wherever an engine runs.
func (a *Audience) contain() {
	if value := recover(); value != nil {
		a.cfg.Log.Error("a panic has ended a broadcast at this node", "panic", value, "stack", string(debug.Stack()))
		a.Close()
	}
}

// Add starts sending to a viewer whose transport is up.
func (a *Audience) Add(out Transport, formats Formats) (v *Viewer, err error) {
	err = ErrClosed
	defer a.contain()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.IsClosed() {
		return nil, err
	}
	codecs := formats.videoCodecs()
	i := slices.IndexFunc(a.shards, func(s *shard) bool { return s.codecs == codecs && s.size() < maxShardSize })
	if i < 0 {
		i = len(a.shards)
		a.shards = append(slices.Clip(a.shards), newShard(a, codecs))
		go a.shards[i].run()
	}
	a.size.Add(1)
	return a.shards[i].add(out, formats), nil
}

// Size returns the number of viewers.
func (a *Audience) Size() int { return int(a.size.Load()) }

func (a *Audience) remove(v *Viewer) {
	defer a.contain()
	a.mu.Lock()
	defer a.mu.Unlock()
	if !v.shard.remove(v) {
		return
	}
	a.size.Add(-1)
	if v.shard.size() == 0 {
		a.shards = slices.DeleteFunc(slices.Clone(a.shards), func(s *shard) bool { return s == v.shard })
		close(v.shard.emptied)
	}
}

func (a *Audience) run() {
	defer a.contain()
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	video, audio := newVideo(a), newMixdown(time.Now())
	for {
		select {
		case <-a.closed:
			return
		case in := <-a.inbox:
			if in.source == "" {
				audio.setSlots(a.slots.Load())
				audio.push(in.at, in.packet)
				continue
			}
			video.push(in)
		case <-ticker.C:
			now := time.Now()
			audio.setSlots(a.slots.Load())
			audio.tick(now, video.tick(now), a.distributeMix)
		}
	}
}

func (a *Audience) allShards() []*shard {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.shards
}

func (a *Audience) distributeMix(b []byte) {
	for _, s := range a.allShards() {
		offer(s.inbox, output{packet: b}, a.cfg.Counters)
	}
}

// microphones implements sfu.Egress for a receiver that loses nothing and is not paced.
type microphones struct{ a *Audience }

func (microphones) Buffer() []byte      { return nil }
func (microphones) Resend([]byte) error { return nil }
func (microphones) WakeAt(time.Time)    {}

func (m microphones) SendRTP(packets ...[]byte) error {
	for _, b := range packets {
		offer(m.a.inbox, input{packet: b, at: time.Now()}, m.a.cfg.Counters)
	}
	return nil
}

func (m microphones) SendRTCP(compound []byte) error { return m.SendRTP(slices.Clone(compound)) }

func (m microphones) Repeat(_ time.Time, b []byte, _ []time.Duration, _ *[]byte) error {
	return m.SendRTP(b)
}

// isRTCP follows RFC 5761 4.
func isRTCP(b []byte) bool { return len(b) > 1 && b[1] >= 192 && b[1] <= 223 }

// eachRTCP calls f for the packets of a compound, up to the first malformed one.
func eachRTCP(compound []byte, f func(packet.RTCP)) {
	for len(compound) > 0 {
		p, rest, err := packet.NextRTCP(compound)
		if err != nil {
			return
		}
		f(p)
		compound = rest
	}
}
