package conference

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

const (
	audioLayer     = 3 // the microphone's index in per-layer counts
	firstVideoSSRC = 10
	trailerSize    = 4
	noiseLevel     = 62 // audible, and therefore forwarded
)

var simulcastBitrates = [3]int{150_000, 500_000, 1_500_000}

// browser sends Opus and three encodings of VP8 at 30 fps, and decodes what it gets. Every packet ends with its sender, its layer,
// and whether it starts a frame and a keyframe.
type browser struct {
	*client
	transport *fakeTransport
	index     byte
	firstSSRC uint32 // of its camera
	level     uint8
	rnd       *rand.Rand
	seq       [4]uint16
	frames    int

	// These fields are guarded by transport.mu.
	keyframeDue [3]bool
	decoders    map[byte]*decoder
	audioSeq    map[byte]uint16
	counts      [8]tally     // by sender
	lastSSRC    [8][2]uint32 // of each sender's video and audio
}

// tally counts what was received from one sender, by layer.
type tally struct {
	packets   [4]int
	frames    [3]int // decodable
	bytes     int
	switches  int
	audioLost int // gaps in the sequence numbers
}

// decoder decodes a frame once all packets since a keyframe have arrived.
type decoder struct {
	ssrc                 uint32
	next, highest        uint16
	layer                byte
	buffered             map[uint16]videoPacket
	decoded, requestedAt time.Time
}

type videoPacket struct {
	layer           byte
	start, key, end bool
}

// browsers joins n cameras to a room at node 0, and a viewer who wants all of them at 720p at node 1. The first camera
// speaks.
func (c *cluster) browsers(name string, n int) (cameras []*browser, viewer *browser) {
	var all []*browser
	for i := range n + 1 {
		b := newBrowser(c.nodes[i/n].client(), i)
		b.otherRoom = name
		b.join()
		wait(time.Second)
		all = append(all, b)
	}
	all[0].level = 100
	for i, b := range all {
		b.connect()
		_ = b.rig.rooms.post(name, false, func(conf *Conference, now time.Time) {
			p := conf.roster.local[b.id]
			if i == n {
				conf.channels.handleMessage(now, p, bridge.ReceiverVideoConstraints{DefaultConstraints: &bridge.Constraint{MaxHeight: 720, MaxFrameRate: -1}})
				return
			}
			sources := slices.Clone(p.sources)
			sources[1].Encodings = []room.Encoding{{SSRC: firstVideoSSRC}, {SSRC: firstVideoSSRC + 1}, {SSRC: firstVideoSSRC + 2}}
			conf.sources.set(now, p, sources)
		})
	}
	wait(time.Second)
	return all[:n], all[n]
}

func newBrowser(c *client, index int) *browser {
	return &browser{client: c, index: byte(index), firstSSRC: firstVideoSSRC, level: noiseLevel, rnd: rand.New(rand.NewPCG(1, uint64(index)))}
}

func (b *browser) connect() {
	b.attach()
	b.transport.to.Connected()
}

// attach makes the browser use its client's latest transport.
func (b *browser) attach() {
	b.transport, b.decoders, b.audioSeq = b.rig.transport(b.client), map[byte]*decoder{}, map[byte]uint16{}
	b.transport.mu.Lock()
	b.transport.browser = b
	b.transport.mu.Unlock()
}

// stream runs cameras and viewers for a multiple of 100 ms.
func stream(d time.Duration, cameras []*browser, viewers ...*browser) {
	streamWith(d, cameras, wait, viewers...)
}

func streamWith(d time.Duration, cameras []*browser, wait func(time.Duration), viewers ...*browser) {
	const step = 10 * time.Millisecond
	for k := range int(d / step) {
		for i, b := range cameras {
			if phase := (k + i) % 10; phase == 0 || phase == 3 || phase == 7 {
				b.sendFrame()
			}
			if (k+i)%2 == 0 {
				b.sendAudio()
				b.transport.to.Tick(time.Now())
			}
		}
		for _, b := range viewers {
			b.transport.to.Tick(time.Now())
			b.requestRepair()
		}
		wait(step)
	}
}

func (b *browser) header(first, second byte, layer int, ts, ssrc uint32) []byte {
	b.seq[layer]++
	p := binary.BigEndian.AppendUint16(append(make([]byte, 0, 1200), first, second), b.seq[layer])
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(p, ts), ssrc)
}

func (b *browser) sendAudio() {
	p := b.header(0x90, 111, audioLayer, 960*uint32(b.seq[audioLayer]), 1)
	level := b.level
	if b.seq[audioLayer]%100 == 1 { // without pauses, speaker detection takes speech for the noise floor
		level = min(level, noiseLevel)
	}
	p = append(p, 0xbe, 0xde, 0, 1, 0x10, 127-level, 0, 0)
	b.transport.to.RTP(append(p[:len(p)+80], b.index, audioLayer, 0, 0), time.Now())
}

// sendFrame sends frames that vary by a quarter. Keyframes are five times as large, and come on request and every 10 s.
func (b *browser) sendFrame() {
	b.transport.mu.Lock()
	due := b.keyframeDue
	b.keyframeDue = [3]bool{}
	b.transport.mu.Unlock()
	for layer, bitrate := range simulcastBitrates {
		size, key := bitrate/8/30*(75+b.rnd.IntN(51))/100, byte(0)
		if due[layer] || b.frames == 0 || b.frames%300 == 50*int(b.index) {
			size, key = 5*size, 1
		}
		parts := size/1100 + 1
		for i, start := 1, byte(1); i <= parts; i, start = i+1, 0 {
			p := b.header(0x80, byte(i/parts)<<7|100, layer, 3000*uint32(b.frames), b.firstSSRC+uint32(layer))
			p = append(p, 0x80|start<<4, 0x80, 0x80|byte(b.frames>>8), byte(b.frames), 0x11-key, 0, 0, 0x9d, 0x01, 0x2a)
			p = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(p, 320<<layer), 180<<layer)
			b.transport.to.RTP(append(p[:12+size/parts], b.index, byte(layer), start, key), time.Now())
		}
	}
	b.frames++
}

func (b *browser) feedback(compound []byte) {
	for len(compound) > 0 {
		r, rest, err := packet.NextRTCP(compound)
		if err != nil {
			b.rig.t.Error(err)
			return
		}
		if ssrc, _ := r.MediaSSRC(); r.Type == packet.TypePayload && r.Count == packet.FormatPLI {
			b.keyframeDue[ssrc-b.firstSSRC] = true
		}
		compound = rest
	}
}

func (b *browser) receive(p []byte) {
	var h packet.Header
	if err := packet.Parse(p, packet.Extensions{}, &h); err != nil {
		b.rig.t.Error(err)
		return
	}
	if h.PaddingOnly() {
		return
	}
	trailer := p[len(p)-trailerSize:]
	sender, layer := trailer[0], trailer[1]
	count := &b.counts[sender]
	if h.PayloadType == 96 { // RTX
		h.Seq = binary.BigEndian.Uint16(p[h.Payload:])
	} else {
		b.lastSSRC[sender][layer/audioLayer] = h.SSRC
		count.packets[layer]++
		count.bytes += len(p)
	}
	if layer == audioLayer {
		b.receiveAudio(sender, h.Seq)
		return
	}
	if b.decoders[sender] == nil {
		b.decoders[sender] = &decoder{ssrc: h.SSRC, next: h.Seq, highest: h.Seq, buffered: map[uint16]videoPacket{}, decoded: time.Now()}
	}
	b.decoders[sender].take(h.Seq, videoPacket{layer, trailer[2] == 1, trailer[3] == 1, h.Marker}, count)
}

func (b *browser) receiveAudio(sender byte, seq uint16) {
	highest, started := b.audioSeq[sender]
	step := int(int16(seq - highest))
	if started {
		b.counts[sender].audioLost += max(step, 0) - 1
	}
	if !started || step > 0 {
		b.audioSeq[sender] = seq
	}
}

func (d *decoder) take(seq uint16, p videoPacket, count *tally) {
	if int16(seq-d.next) < 0 {
		return
	}
	d.buffered[seq] = p
	if int16(seq-d.highest) > 0 {
		d.highest = seq
	}
	for at := d.next; at != d.highest+1; at++ {
		first := d.buffered[at]
		if !first.start || !first.key && (at != d.next || first.layer != d.layer) {
			continue
		}
		end, complete := d.frameEnd(at)
		if !complete {
			continue
		}
		for ; d.next != end+1; d.next++ {
			delete(d.buffered, d.next)
		}
		count.frames[first.layer]++
		if first.layer != d.layer {
			count.switches++
		}
		d.layer, d.decoded = first.layer, time.Now()
	}
}

func (d *decoder) frameEnd(first uint16) (last uint16, complete bool) {
	for last = first; ; last++ {
		p, ok := d.buffered[last]
		if !ok || p.start && last != first {
			return 0, false
		}
		if p.end {
			return last, true
		}
	}
}

// requestRepair sends a NACK for gaps every 100 ms, and a PLI after a second without a frame.
func (b *browser) requestRepair() {
	var compound []byte
	b.transport.mu.Lock()
	for _, d := range b.decoders {
		if len(d.buffered) == 0 || time.Since(d.requestedAt) < 100*time.Millisecond {
			continue
		}
		d.requestedAt = time.Now()
		var lost []uint16
		for seq := d.next; seq != d.highest; seq++ {
			if _, ok := d.buffered[seq]; !ok {
				lost = append(lost, seq)
			}
		}
		if time.Since(d.decoded) > time.Second {
			compound = packet.AppendPLI(compound, 1, d.ssrc)
		} else if len(lost) > 0 {
			compound = packet.AppendNACK(compound, 1, d.ssrc, lost)
		}
	}
	b.transport.mu.Unlock()
	b.transport.to.RTCP(compound, time.Now())
}

// tallies returns what was received since the last call.
func (b *browser) tallies() (all [8]tally) {
	b.transport.mu.Lock()
	defer b.transport.mu.Unlock()
	all, b.counts = b.counts, all
	return all
}

func (t tally) decoded() int { return t.frames[0] + t.frames[1] + t.frames[2] }
