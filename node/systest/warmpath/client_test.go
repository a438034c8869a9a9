package warmpath

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

const (
	packetTime    = 20 * time.Millisecond
	ticksPerFrame = 5
	ticksPerDTX   = 21 // of which two have a packet
	frameRate     = int(time.Second / (ticksPerFrame * packetTime))

	payloadOpus, payloadVP8 = 111, 100
	audioSSRC, videoSSRC    = 1, 2
)

// client sends audio and a small video, and notes what it gets of the one other participant.
type client struct {
	*participant.Participant
	m        *meeting
	name     string
	host     *simnet.Host
	session  *participant.Transport
	downlink testcluster.Downlink

	restarts, departures atomic.Int32 // ICE restarts offered, and occupants seen to leave
	keyframeWanted       atomic.Bool
	listens              atomic.Bool  // it sends only the packets of DTX
	videoRate            atomic.Int32 // packets per second; 0 for one per frame
	videoPackets         atomic.Int32 // received
	stop                 context.CancelFunc
	running              sync.WaitGroup

	mu                   sync.Mutex
	got                  reception
	lastAudio, lastVideo time.Time
	lastTick             uint32 // of the sender, in its last audio packet
	videoSequence        uint16
	decodable            bool
	brokenVideo          uint32 // the SSRC that needs a keyframe
}

// reception is what a client got in a period.
type reception struct {
	audioGap, videoGap time.Duration // the longest
	lost               int           // audio packets
}

func (r reception) String() string {
	return fmt.Sprintf("gaps of %v in audio and %v in video, %d audio packets lost", r.audioGap, r.videoGap, r.lost)
}

func (c *client) onStanza(raw []byte, st *stanza.Element) {
	if st.Local == "presence" && st.Attr("type") == "unavailable" {
		c.departures.Add(1)
	}
	if jingle := st.Child("urn:xmpp:jingle:1", "jingle"); jingle != nil {
		c.m.logf("%s gets %s", c.name, jingle.Attr("action"))
		if jingle.Attr("action") == "transport-info" {
			c.restarts.Add(1)
		} else if jingle.Attr("action") == "session-terminate" {
			c.m.logf("%s", raw)
		}
	}
}

func (c *client) onRTCP(compound []byte) {
	packets, _ := rtcp.Unmarshal(compound) // what cannot be read asks for nothing
	for _, p := range packets {
		if _, ok := p.(*rtcp.PictureLossIndication); ok {
			c.keyframeWanted.Store(true)
		}
	}
}

func (c *client) onRTP(_ *rtp.Header, packet []byte, at time.Time) {
	var p rtp.Packet
	if p.Unmarshal(packet) != nil || len(p.Payload) < 16 {
		return // padding
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch p.PayloadType {
	case payloadOpus:
		tick := binary.BigEndian.Uint32(p.Payload[1:])
		c.got.audioGap, c.lastAudio = max(c.got.audioGap, at.Sub(c.lastAudio)), at
		if tick > c.lastTick {
			c.got.lost, c.lastTick = c.got.lost+int(tick-c.lastTick)-1, tick
		} else {
			c.got.lost-- // it was only late
		}
	case payloadVP8:
		c.videoPackets.Add(1)
		c.decodable = p.Payload[6]&1 == 0 || c.decodable && p.SequenceNumber == c.videoSequence+1
		c.videoSequence, c.brokenVideo = p.SequenceNumber, p.SSRC
		if c.decodable {
			c.got.videoGap, c.lastVideo, c.brokenVideo = max(c.got.videoGap, at.Sub(c.lastVideo)), at, 0
		}
	}
}

// take returns what the client got since the last call. A gap that still lasts counts too.
func (c *client) take() reception {
	c.mu.Lock()
	defer c.mu.Unlock()
	got := c.got
	c.got = reception{}
	got.audioGap, got.videoGap = max(got.audioGap, time.Since(c.lastAudio)), max(got.videoGap, time.Since(c.lastVideo))
	return got
}

func (c *client) send(ctx context.Context) {
	ticker := time.NewTicker(packetTime)
	defer ticker.Stop()
	c.keyframeWanted.Store(true)
	var sequence, omitted uint16
	for tick := uint32(1); ; tick++ {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if c.listens.Load() && tick%ticksPerDTX > 1 {
			omitted++
			continue
		}
		audio := audioPacket(tick)
		audio.SequenceNumber -= omitted
		c.write(audio)
		if tick%ticksPerFrame == 0 && !c.listens.Load() {
			sequence = c.sendFrame(tick/ticksPerFrame, sequence)
			c.askForKeyframe()
		}
	}
}

// sendFrame sends a video frame after the packet with a sequence number, and returns the number of its last packet.
func (c *client) sendFrame(frame uint32, sequence uint16) uint16 {
	const startOfPartition, burst = 0x10, 32
	count := max(1, int(c.videoRate.Load())/frameRate)
	key := c.keyframeWanted.Swap(false)
	for i := range count {
		p := videoPacket(frame, key && i == 0)
		sequence++
		p.SequenceNumber = sequence
		p.Marker = i == count-1
		if i > 0 {
			p.Payload[0] &^= startOfPartition
		}
		c.write(p)
		if (i+1)%burst == 0 { // as a pacer does
			time.Sleep(time.Millisecond)
		}
	}
	return sequence
}

func (c *client) write(p *rtp.Packet) {
	raw, err := p.Marshal()
	if err != nil {
		panic(err)
	}
	if session := c.Transport(); session != nil {
		_ = session.WriteRTP(raw) // the receiver notices
	}
}

func (c *client) askForKeyframe() {
	c.mu.Lock()
	ssrc := c.brokenVideo
	c.brokenVideo = 0
	c.mu.Unlock()
	if ssrc == 0 {
		return
	}
	raw, err := rtcp.Marshal([]rtcp.Packet{&rtcp.ReceiverReport{SSRC: audioSSRC}, &rtcp.PictureLossIndication{SenderSSRC: audioSSRC, MediaSSRC: ssrc}})
	if err != nil {
		panic(err)
	}
	_ = c.session.WriteRTCP(raw)
}

func audioPacket(tick uint32) *rtp.Packet {
	p := &rtp.Packet{
		Header:  rtp.Header{Version: 2, PayloadType: payloadOpus, SSRC: audioSSRC, SequenceNumber: uint16(65000 + tick), Timestamp: tick * 960},
		Payload: append(binary.BigEndian.AppendUint32([]byte{0x78}, tick), make([]byte, 16)...),
	}
	level := byte(0x80 | 30)
	if tick%150 >= 100 { // a voice without pauses would count as noise
		level = 65
	}
	if err := p.SetExtension(1, []byte{level}); err != nil {
		panic(err)
	}
	return p
}

// videoPacket returns the first packet of a VP8 frame of 320 by 180 (RFC 7741).
func videoPacket(frame uint32, key bool) *rtp.Packet {
	payload := []byte{0x90, 0xe0, 0x80 | byte(frame>>8), byte(frame), byte(frame), 0x20, 1, 0, 0, 0x9d, 0x01, 0x2a, 0x40, 1, 180, 0}
	if key {
		payload[6] = 0x10
	}
	return &rtp.Packet{
		Header:  rtp.Header{Version: 2, PayloadType: payloadVP8, SSRC: videoSSRC, Timestamp: frame * 9000},
		Payload: payload,
	}
}

// resumeAt gives the socket up and resumes at a node.
func (c *client) resumeAt(at *machine) {
	c.m.T.Helper()
	c.m.logf("%s resumes at %s", c.name, at.Name)
	c.Stream().Cut()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := c.Stream().Resume(ctx, at.WebSocket()); err != nil {
		c.m.T.Errorf("%s cannot resume at %s: %v", c.name, at.Name, err)
	}
}

// follow resumes at the node that a drain names, once the socket has closed.
func (c *client) follow() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := c.Follow(ctx, ""); err != nil {
		c.m.T.Error(err)
	}
}

// sendsTo returns the machine that gets the client's uplink.
func (c *client) sendsTo() *machine { return c.m.machineIn(c.session.Uplink().Addr().String() + ":") }

// standby waits until the client has a warm path to a running node, and returns that.
func (c *client) standby() *machine {
	c.m.T.Helper()
	var at *machine
	c.m.await(c.name+" to have a warm path", 15*time.Second, func() bool {
		at = c.m.machineIn(c.Standby())
		return at != nil && at.Running()
	})
	return at
}
