package sfu

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/atoll-mesh/atoll/cascade/room"
)

var startTime = time.UnixMilli(1_754_000_000_000)

// recordingEgress is an Egress that records what it is sent.
type recordingEgress struct {
	mu   sync.Mutex
	rtp  [][]byte
	rtcp [][]byte
	// wakeAt is the earliest time requested with WakeAt. A test that calls Pace resets it first.
	wakeAt time.Time
}

func (w *recordingEgress) Buffer() []byte { return make([]byte, 0, 1500) }

func (w *recordingEgress) SendRTP(packets ...[]byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rtp = append(w.rtp, packets...)
	return nil
}

// Repeat sends the packet and all its duplicates at once.
func (w *recordingEgress) Repeat(_ time.Time, b []byte, after []time.Duration, keep *[]byte) error {
	if keep != nil {
		*keep = append(*keep, b...)
	}
	for range after {
		_ = w.SendRTP(slices.Clone(b))
	}
	return w.SendRTP(b)
}

func (w *recordingEgress) Resend(b []byte) error { return w.SendRTP(slices.Clone(b)) }

func (w *recordingEgress) WakeAt(at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.wakeAt.IsZero() || at.Before(w.wakeAt) {
		w.wakeAt = at
	}
}

func (w *recordingEgress) SendRTCP(b []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rtcp = append(w.rtcp, slices.Clone(b))
	return nil
}

// receivedPacket is a parsed RTP packet that a client received.
type receivedPacket struct {
	rtp.Packet
	codec     Codec
	isRTX     bool
	vp8       codecs.VP8Packet
	vp9       codecs.VP9Packet
	frame     uint16 // AV1 frame number
	structure bool   // it carries a template structure
	body      []byte // the payload after the descriptor
	sender    byte   // second byte of body: the sender's number
	layer     byte   // third byte of body: the encoding
}

// takeRTP returns the RTP packets sent since the last call.
func (w *recordingEgress) takeRTP(t testing.TB) []receivedPacket {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	var out []receivedPacket
	for _, b := range w.rtp {
		var m receivedPacket
		if err := m.Unmarshal(b); err != nil {
			t.Fatalf("%x: %v", b, err)
		}
		m.parsePayload(t)
		out = append(out, m)
	}
	w.rtp = nil
	return out
}

func (m *receivedPacket) parsePayload(t testing.TB) {
	t.Helper()
	m.body = m.Payload
	for _, f := range offered {
		if m.PayloadType == f.PayloadType || m.PayloadType == f.RTX {
			m.codec, m.isRTX = f.Codec, m.PayloadType == f.RTX
		}
	}
	if m.isRTX && len(m.body) > 0 {
		m.body = m.body[2:]
	}
	if len(m.body) == 0 {
		return
	}
	var err error
	switch m.codec {
	case VP8:
		m.body, err = m.vp8.Unmarshal(m.body)
	case VP9:
		m.body, err = m.vp9.Unmarshal(m.body)
	case AV1:
		if d := m.GetExtension(11); len(d) >= 3 {
			m.frame, m.structure = binary.BigEndian.Uint16(d[1:]), len(d) > 3 && d[3]&0x80 != 0
		}
	}
	if err != nil {
		t.Fatalf("%x: %v", m.Payload, err)
	}
	if len(m.body) >= 3 {
		m.sender, m.layer = m.body[1], m.body[2]
	}
}

// takeRTCP returns the RTCP packets sent since the last call.
func (w *recordingEgress) takeRTCP(t testing.TB) []rtcp.Packet {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	var out []rtcp.Packet
	for _, b := range w.rtcp {
		ps, err := rtcp.Unmarshal(b)
		if err != nil {
			t.Fatalf("%x: %v", b, err)
		}
		out = append(out, ps...)
	}
	w.rtcp = nil
	return out
}

// takePLIs returns the SSRCs of the PLIs sent since the last call.
func (w *recordingEgress) takePLIs(t testing.TB) []uint32 {
	t.Helper()
	var out []uint32
	for _, p := range w.takeRTCP(t) {
		if p, ok := p.(*rtcp.PictureLossIndication); ok {
			out = append(out, p.MediaSSRC)
		}
	}
	return out
}

// rig is a room in virtual time.
type rig struct {
	t       testing.TB
	now     time.Time
	room    *Room
	clients map[byte]*client
	fx      []Effect
	steps   int

	upstream *chain       // nil unless the senders are at another node
	observe  func(Effect) // set in a chain
}

// client is a participant with a microphone and a camera of up to three encodings.
type client struct {
	*Participant
	r                             *rig
	n                             byte
	id                            room.EndpointID
	egress                        *recordingEgress
	seq                           [4]uint16 // by encoding; 3 is audio
	ts                            [4]uint32
	pictureID                     [4]uint16
	frameNum                      [4]uint16
	tcc                           uint16
	tid                           byte // VP8 temporal layer
	noTemporalLayers              bool
	lowestBitrate, keyframeFactor int  // replace the defaults of sendPacedFrames
	layeredSizes                  bool // the temporal layers get 48, 22 and 30 % of the bitrate, much as from libvpx
	silent                        bool // runViewers sends no audio
	noSpatialLayers               bool // VP9 is sent as simulcast

	codec Codec  // 0 means VP8
	tail  []byte // appended to the payloads of codecs other than VP8
}

// RTP delivers a packet and flushes it, as if the rest of its frame did not arrive in time.
func (p *client) RTP(b []byte, arrived time.Time) bool {
	more := p.Participant.RTP(b, arrived)
	p.Participant.Flush()
	return more
}

func endpoint(n byte) room.EndpointID { return room.EndpointID(fmt.Sprintf("%08x", n)) }

func (p *client) camera() room.SourceName { return room.SourceName(p.id + "-v0") }
func (p *client) mic() room.SourceName    { return room.SourceName(p.id + "-a0") }

// All clients send the same SSRCs, since SSRCs are scoped to their sender.
func cameraSSRC(layer int) uint32 { return uint32(1000 + layer) }
func cameraRTX(layer int) uint32  { return uint32(2000 + layer) }

const micSSRC = 3000

func (p *client) sources(encodings int) []room.Source {
	v := room.Source{Name: p.camera(), VideoType: room.Camera}
	for i := range encodings {
		v.Encodings = append(v.Encodings, room.Encoding{SSRC: cameraSSRC(i), RTX: cameraRTX(i)})
	}
	return []room.Source{{Name: p.mic(), Encodings: []room.Encoding{{SSRC: micSSRC}}}, v}
}

func newRig(t testing.TB) *rig {
	n := uint32(100_000)
	return &rig{t: t, now: startTime, clients: map[byte]*client{}, room: NewRoom(Config{Rand: func() uint32 {
		n += 7919
		return n
	}})}
}

// apply records the effects and opens the slots.
func (r *rig) apply(fx []Effect) {
	r.fx = append(r.fx, fx...)
	if r.observe != nil {
		for _, e := range fx {
			r.observe(e)
		}
	}
	r.room.Open(r.now)
}

// effects returns the effects since the last call.
func (r *rig) effects() []Effect {
	fx := r.fx
	r.fx = nil
	return fx
}

// effectsOf returns the effects of one type.
func effectsOf[E Effect](fx []Effect) []E {
	var out []E
	for _, e := range fx {
		if e, ok := e.(E); ok {
			out = append(out, e)
		}
	}
	return out
}

func (r *rig) newClient(n byte) *client {
	p := &client{r: r, n: n, id: endpoint(n), egress: &recordingEgress{}}
	for i := range p.seq {
		p.seq[i], p.ts[i], p.pictureID[i] = uint16(n)*1000+uint16(i)*100, uint32(n)*100000, uint16(n)*50
	}
	r.clients[n] = p
	return p
}

// join adds connected client n, whose camera has the given number of encodings and who wants all video at 720p.
func (r *rig) join(n byte, encodings int) *client {
	p := r.newClient(n)
	p.Participant = r.room.Join(r.now, p.id, p.egress)
	p.Connected(r.now)
	r.apply(r.room.SetSources(r.now, p.id, p.sources(encodings)))
	p.setConstraints(-1, 720)
	return p
}

func (p *client) setConstraints(lastN, height int) {
	p.r.apply(p.r.room.SetConstraints(p.r.now, p.id, Constraints{LastN: lastN, DefaultHeight: height}))
}

// wait advances time and ticks everything every 20 ms.
func (r *rig) wait(d time.Duration) {
	for end := r.now.Add(d); r.now.Before(end); {
		step := min(20*time.Millisecond, end.Sub(r.now))
		r.now = r.now.Add(step)
		r.upstream.advance(r.now)
		for _, n := range r.clientNumbers() {
			r.clients[n].Participant.Tick(r.now)
		}
		r.apply(r.room.Tick(r.now))
	}
}

func (r *rig) clientNumbers() []byte {
	var ns []byte
	for n := range r.clients {
		ns = append(ns, n)
	}
	slices.Sort(ns)
	return ns
}

// headerSize is the length of a video packet's header, including extensions.
const headerSize = 12 + 4 + 8

// packet builds the next packet of an encoding without sending it.
func (p *client) packet(layer int, start, key, end bool) []byte {
	header := rtp.Header{Version: 2, PayloadType: 100, SSRC: cameraSSRC(layer), SequenceNumber: p.seq[layer], Timestamp: p.ts[layer], Marker: end}
	frame := []byte{1, p.n, byte(layer), 0x9d, 1, 0x2a, 0, 0, 0, 0, 7, 7, 7}
	if key {
		frame[0] = 0
		binary.LittleEndian.PutUint16(frame[6:], uint16(320<<layer))
		binary.LittleEndian.PutUint16(frame[8:], uint16(180<<layer))
	}
	first := byte(0x80)
	if start {
		first |= 0x10
	}
	pic := p.pictureID[layer] & 0x7fff
	body := append([]byte{first, 0xe0, byte(pic>>8) | 0x80, byte(pic), byte(pic), p.tid << 6}, frame...)
	p.seq[layer]++
	return p.marshal(header, body)
}

func (p *client) marshal(h rtp.Header, body []byte) []byte {
	p.tcc++
	set := func(id uint8, b []byte) {
		if err := h.SetExtension(id, b); err != nil {
			p.r.t.Fatal(err)
		}
	}
	set(3, []byte{9, 9, 9})
	set(5, binary.BigEndian.AppendUint16(nil, p.tcc))
	b, err := (&rtp.Packet{Header: h, Payload: body}).Marshal()
	if err != nil {
		p.r.t.Fatal(err)
	}
	return b
}

// frame builds a frame of three packets, each its own spatial layer if the codec has those.
func (p *client) frame(layer int, key bool) [][]byte {
	p.ts[layer] += 3000
	p.pictureID[layer]++
	if p.codec > VP8 {
		return [][]byte{p.codecPacket(layer, 0, key), p.codecPacket(layer, 1, key), p.codecPacket(layer, 2, key)}
	}
	return [][]byte{p.packet(layer, true, key, false), p.packet(layer, false, key, false), p.packet(layer, false, key, true)}
}

// send delivers packets from p.
func (p *client) send(packets ...[]byte) {
	for _, b := range packets {
		p.RTP(slices.Clone(b), p.r.now)
	}
}

// sendFrames sends one frame of each given encoding.
func (p *client) sendFrames(key bool, layers ...int) {
	for _, l := range layers {
		p.send(p.frame(l, key)...)
	}
}

// sendAudio sends one audio packet with the given level, from 0 to 127.
func (p *client) sendAudio(level uint8) { p.send(p.audioPacket(level)) }

// audioPacket builds the next audio packet.
func (p *client) audioPacket(level uint8) []byte {
	p.ts[3] += 960
	h := rtp.Header{Version: 2, PayloadType: 111, SSRC: micSSRC, SequenceNumber: p.seq[3], Timestamp: p.ts[3]}
	p.seq[3]++
	if err := h.SetExtension(1, []byte{0x80 | (127 - level)}); err != nil {
		p.r.t.Fatal(err)
	}
	return p.marshal(h, []byte{0, p.n, 9, 1, 2, 3})
}

// sendRTCP delivers RTCP from p.
func (p *client) sendRTCP(ps ...rtcp.Packet) {
	b, err := rtcp.Marshal(ps)
	if err != nil {
		p.r.t.Fatal(err)
	}
	p.RTCP(b, p.r.now)
}

// ssrc returns the SSRCs on which p currently receives a source.
func (p *client) ssrc(name room.SourceName) (ssrc, rtx uint32) {
	if s := p.slot(name); s != nil {
		return s.ssrc, s.rtx
	}
	return 0, 0
}

// withSSRC returns the packets that have the given SSRC.
func withSSRC(ms []receivedPacket, ssrc uint32) []receivedPacket {
	return slices.DeleteFunc(slices.Clone(ms), func(m receivedPacket) bool { return m.SSRC != ssrc })
}
