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

// recordingEgress is a fake Egress that keeps what it is sent.
type recordingEgress struct {
	mu   sync.Mutex
	rtp  [][]byte
	rtcp [][]byte
}

func (w *recordingEgress) Buffer() []byte { return make([]byte, 0, 1500) }

func (w *recordingEgress) SendRTP(packets ...[]byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rtp = append(w.rtp, packets...)
	return nil
}

// Repeat sends the packet as often as it is to go, all at once.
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

func (w *recordingEgress) SendRTCP(b []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rtcp = append(w.rtcp, slices.Clone(b))
	return nil
}

// receivedPacket is what one SSRC brought.
type receivedPacket struct {
	rtp.Packet
	codec     Codec
	isRTX     bool // a retransmission
	vp8       codecs.VP8Packet
	vp9       codecs.VP9Packet
	frame     uint16 // frame number of AV1
	structure bool   // it brings a template structure
	body      []byte // behind what is read of the payload
	sender    byte   // second byte of the body: who sent it
	layer     byte   // third byte: which encoding
}

// takeRTP returns the RTP that was sent since the last call.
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

// parsePayload reads the payload.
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

// takeRTCP returns the RTCP that was sent since the last call.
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

// takePLIs returns the SSRCs that key frames were asked of since the last call.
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

// rig is a room whose time the test moves.
type rig struct {
	t       testing.TB
	now     time.Time
	room    *Room
	clients map[byte]*client
	fx      []Effect

	upstream *chain       // nil unless the senders are at another node
	observe  func(Effect) // set in a chain
}

// client is a participant with a camera of three encodings and a microphone.
type client struct {
	*Participant
	r                *rig
	n                byte
	id               room.EndpointID
	egress           *recordingEgress
	seq              [4]uint16 // by encoding; 3 is audio
	ts               [4]uint32
	pictureID        [4]uint16
	frameNum         [4]uint16 // frame numbers
	tcc              uint16
	tid              byte // temporal layer of VP8
	noTemporalLayers bool // there are no others

	codec Codec  // 0: VP8
	tail  []byte // what the payloads of other codecs than VP8 end with
}

// RTP takes a packet in that no other of its frame comes after in time.
func (p *client) RTP(b []byte, arrived time.Time) bool {
	more := p.Participant.RTP(b, arrived)
	p.Participant.Flush()
	return more
}

func endpoint(n byte) room.EndpointID { return room.EndpointID(fmt.Sprintf("%08x", n)) }

func (p *client) camera() room.SourceName { return room.SourceName(p.id + "-v0") }
func (p *client) mic() room.SourceName    { return room.SourceName(p.id + "-a0") }

// Everybody sends the same SSRCs: they are scoped to their sender.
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

// apply keeps the effects and lets media through.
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

// effectsOf returns the effects of a type among fx.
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

// join brings person n, connected, with a camera of the given number of encodings, who wants everything at 720p.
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

// wait moves time and ticks everything every 20 ms.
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

// headerSize is the length of the headers and extensions of a packet of video.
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

// frame builds a frame of three packets, each a spatial layer of its own when the codec has some.
func (p *client) frame(layer int, key bool) [][]byte {
	p.ts[layer] += 3000
	p.pictureID[layer]++
	if p.codec > VP8 {
		return [][]byte{p.codecPacket(layer, 0, key), p.codecPacket(layer, 1, key), p.codecPacket(layer, 2, key)}
	}
	return [][]byte{p.packet(layer, true, key, false), p.packet(layer, false, key, false), p.packet(layer, false, key, true)}
}

// send delivers packets as p's.
func (p *client) send(packets ...[]byte) {
	for _, b := range packets {
		p.RTP(slices.Clone(b), p.r.now)
	}
}

// sendFrames sends one frame of each encoding named, all key frames or none.
func (p *client) sendFrames(key bool, layers ...int) {
	for _, l := range layers {
		p.send(p.frame(l, key)...)
	}
}

// sendAudio sends one packet of audio with the level given, 0 to 127.
func (p *client) sendAudio(level uint8) { p.send(p.audioPacket(level)) }

// audioPacket builds the next packet of audio.
func (p *client) audioPacket(level uint8) []byte {
	p.ts[3] += 960
	h := rtp.Header{Version: 2, PayloadType: 111, SSRC: micSSRC, SequenceNumber: p.seq[3], Timestamp: p.ts[3]}
	p.seq[3]++
	if err := h.SetExtension(1, []byte{0x80 | (127 - level)}); err != nil {
		p.r.t.Fatal(err)
	}
	return p.marshal(h, []byte{0, p.n, 9, 1, 2, 3})
}

// sendRTCP delivers RTCP as p's.
func (p *client) sendRTCP(ps ...rtcp.Packet) {
	b, err := rtcp.Marshal(ps)
	if err != nil {
		p.r.t.Fatal(err)
	}
	p.RTCP(b, p.r.now)
}

// ssrc returns the SSRC that p receives a source with, by the last map.
func (p *client) ssrc(name room.SourceName) (ssrc, rtx uint32) {
	if s := p.slot(name); s != nil {
		return s.ssrc, s.rtx
	}
	return 0, 0
}

// withSSRC returns the packets with an SSRC.
func withSSRC(ms []receivedPacket, ssrc uint32) []receivedPacket {
	return slices.DeleteFunc(slices.Clone(ms), func(m receivedPacket) bool { return m.SSRC != ssrc })
}
