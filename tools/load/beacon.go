package load

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/pion/rtp"
)

const (
	// BeaconsPerSecond is the packet rate of each source of a beacon.
	BeaconsPerSecond = 5
	beaconPayload    = 160
	markOffset       = minStamped // payload offset of beaconMark, which is followed by the length of the source's name and the name
	beaconMark       = "beacon"
	maxNameLen       = 32
)

// Beacon is a publisher so light that one machine can run hundreds. Each packet carries the name of its source. Each
// video frame is a single packet and marked as a keyframe, but is not decodable. It is not safe for concurrent use.
type Beacon struct {
	publisher    *Publisher
	audio, video string
}

// NewBeacon returns an endpoint's beacon with the given SSRCs. If video is 0, it sends only audio.
func NewBeacon(endpoint string, audio, video uint32) *Beacon {
	return &Beacon{publisher: NewPublisher(audio, video, 1), audio: endpoint + "-a0", video: endpoint + "-v0"}
}

// Send sends until ctx ends or w fails.
func (b *Beacon) Send(ctx context.Context, w Writer) error {
	ticker := time.NewTicker(time.Second / BeaconsPerSecond)
	defer ticker.Stop()
	for {
		now := time.Now()
		packets := [][]byte{b.audioPacket(now)}
		if b.publisher.Video != 0 {
			packets = append(packets, b.videoPacket(now))
		}
		for _, packet := range packets {
			if err := w.WriteRTP(packet); err != nil {
				return fmt.Errorf("send %s: %w", b.audio, err)
			}
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return nil
		}
	}
}

func (b *Beacon) videoPacket(now time.Time) []byte {
	p := b.publisher
	p.RequestKeyframe()
	// Truncate the frame's first packet and make it a complete frame.
	var h rtp.Header
	raw := p.Frame(now)[0]
	n, err := h.Unmarshal(raw)
	if err != nil {
		panic(err) // the packet is ours
	}
	p.seqVideo -= PacketsPerFrame - 1
	p.twccSeq -= PacketsPerFrame
	h.Marker = true
	return p.packet(h, mark(raw[n:n+beaconPayload], b.video))
}

func (b *Beacon) audioPacket(now time.Time) []byte {
	p := b.publisher
	var h rtp.Header
	raw := p.Opus(now)
	n, err := h.Unmarshal(raw)
	if err != nil {
		panic(err) // the packet is ours
	}
	p.tsAudio += clockAudio/BeaconsPerSecond - clockAudio/OpusPerSecond
	p.twccSeq--
	return p.packet(h, mark(append(raw[n:], make([]byte, beaconPayload-OpusPayload)...), b.audio), extensionLevel, 0x80|audioLevelSpeak)
}

func mark(payload []byte, name string) []byte {
	copy(payload[markOffset:], beaconMark+string(rune(len(name)))+name)
	return payload
}

// BeaconSource is a source name and the SSRC on which a receiver got it.
type BeaconSource struct {
	SSRC   uint32
	Source string
}

// BeaconLog counts the beacon packets that a receiver gets. It is safe for concurrent use.
type BeaconLog struct {
	mu         sync.Mutex
	counts     map[BeaconSource]int
	seen       map[uint64]bool // SSRC and sequence number; older is the previous generation
	older      map[uint64]bool
	duplicates int
	foreign    int
}

// dedupWindow is the minimum number of recent packets among which duplicates are detected.
const dedupWindow = 1 << 13

// NewBeaconLog returns an empty log.
func NewBeaconLog() *BeaconLog {
	return &BeaconLog{counts: map[BeaconSource]int{}, seen: map[uint64]bool{}}
}

// RTP records a packet, given its header and all its bytes.
func (r *BeaconLog) RTP(h *rtp.Header, packet []byte, _ time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h.PayloadType != payloadVP8 && h.PayloadType != payloadOpus {
		return // RTX and probes have their own sequence numbers
	}
	id := uint64(h.SSRC)<<16 | uint64(h.SequenceNumber)
	if r.seen[id] || r.older[id] {
		r.duplicates++
	}
	r.seen[id] = true
	if len(r.seen) == dedupWindow {
		r.seen, r.older = map[uint64]bool{}, r.seen
	}
	name, ok := parseMark(payloadOf(packet))
	if !ok {
		r.foreign++
		return
	}
	r.counts[BeaconSource{h.SSRC, name}]++
}

func parseMark(payload []byte) (name string, ok bool) {
	if len(payload) < markOffset {
		return "", false
	}
	mark, found := bytes.CutPrefix(payload[markOffset:], []byte(beaconMark))
	if !found || len(mark) == 0 || mark[0] == 0 || mark[0] > maxNameLen || len(mark) <= int(mark[0]) {
		return "", false
	}
	return string(mark[1 : 1+mark[0]]), true
}

// Take returns the packet counts since the last call, and resets them.
func (r *BeaconLog) Take() map[BeaconSource]int {
	r.mu.Lock()
	defer r.mu.Unlock()
	counts := r.counts
	r.counts = map[BeaconSource]int{}
	return counts
}

// Duplicates returns the number of duplicate packets.
func (r *BeaconLog) Duplicates() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.duplicates
}

// Foreign returns the number of packets that are not from a beacon.
func (r *BeaconLog) Foreign() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.foreign
}
