package summaries

import (
	"context"
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/sfu/reception"
	"github.com/atoll-mesh/atoll/node/sfu/twcc"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const (
	packetTime    = 20 * time.Millisecond
	ticksPerFrame = 2
	frameSize     = 1000
	// sentKbps is what a client sends, with RTP headers.
	sentKbps = 225

	payloadOpus, payloadVP8       = 111, 100
	audioSSRC, videoSSRC, rtxSSRC = 1, 2, 3
	levelID, transportSequenceID  = 1, 5
)

type client struct {
	*participant.Participant
	host   *simnet.Host
	noTWCC bool // it sends only receiver reports
	quiet  bool // its audio is too faint to be sent with copies

	keyframeWanted atomic.Bool
	stop           context.CancelFunc
	running        sync.WaitGroup
	sequence       uint16 // transport-wide

	mu       sync.Mutex
	bridge   []string
	arrivals *twcc.Recorder
	streams  map[uint32]*reception.Stream
}

func (c *client) onBridge(raw []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bridge = append(c.bridge, string(raw))
}

func (c *client) onRTP(h *rtp.Header, _ []byte, at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if b := h.GetExtension(transportSequenceID); len(b) == 2 && !c.noTWCC {
		c.arrivals.Record(binary.BigEndian.Uint16(b), at)
	}
	if c.streams[h.SSRC] == nil {
		c.streams[h.SSRC] = reception.NewStream(90_000)
	}
	c.streams[h.SSRC].Receive(h.SequenceNumber, h.Timestamp, at, false)
}

func (c *client) onRTCP(compound []byte) {
	packets, _ := rtcp.Unmarshal(compound) // what cannot be read asks for nothing
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range packets {
		switch p := p.(type) {
		case *rtcp.PictureLossIndication:
			c.keyframeWanted.Store(true)
		case *rtcp.SenderReport:
			if s := c.streams[p.SSRC]; s != nil {
				s.OnSenderReport(uint32(p.NTPTime>>16), time.Now())
			}
		}
	}
}

func (c *client) send(ctx context.Context) {
	ticker := time.NewTicker(packetTime)
	defer ticker.Stop()
	c.keyframeWanted.Store(true)
	for tick := uint32(1); ; tick++ {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		audio := audioPacket(tick)
		if c.quiet {
			must(0, audio.SetExtension(levelID, []byte{75}))
		}
		c.write(audio)
		if tick%ticksPerFrame == 0 {
			c.write(videoPacket(tick/ticksPerFrame, c.keyframeWanted.Swap(false)))
		}
		if tick%5 == 0 {
			c.report(tick)
		}
	}
}

func (c *client) write(p *rtp.Packet) {
	c.sequence++
	must(0, p.SetExtension(transportSequenceID, binary.BigEndian.AppendUint16(nil, c.sequence)))
	_ = c.Transport().WriteRTP(must(p.Marshal())) // the node notices
}

// report sends TWCC feedback, and a sender report once a second.
func (c *client) report(tick uint32) {
	c.mu.Lock()
	now, compound := time.Now(), must((&rtcp.ReceiverReport{SSRC: audioSSRC}).Marshal())
	if tick%50 == 0 {
		sr := rtcp.SenderReport{SSRC: audioSSRC, NTPTime: uint64(now.Unix()+2_208_988_800) << 32, RTPTime: tick * 960}
		for ssrc, s := range c.streams {
			r, _ := s.Report(now) // it has a packet
			sr.Reports = append(sr.Reports, rtcp.ReceptionReport{
				SSRC: ssrc, FractionLost: r.FractionLost, TotalLost: r.TotalLost, LastSequenceNumber: r.HighestSeq, LastSenderReport: r.LSR, Delay: r.DLSR,
			})
		}
		compound = must(sr.Marshal())
	}
	compound = c.arrivals.AppendFeedback(compound, audioSSRC, now)
	c.mu.Unlock()
	_ = c.Transport().WriteRTCP(compound)
}

func audioPacket(tick uint32) *rtp.Packet {
	p := &rtp.Packet{
		Header:  rtp.Header{Version: 2, PayloadType: payloadOpus, SSRC: audioSSRC, SequenceNumber: uint16(65000 + tick), Timestamp: tick * 960},
		Payload: append([]byte{0x78}, make([]byte, 27)...),
	}
	level := byte(0x80 | 30)
	if tick%150 >= 100 { // a voice without pauses would count as noise
		level = 65
	}
	must(0, p.SetExtension(levelID, []byte{level}))
	return p
}

// videoPacket returns a whole VP8 frame of 320 by 180 (RFC 7741).
func videoPacket(frame uint32, key bool) *rtp.Packet {
	payload := make([]byte, frameSize)
	copy(payload, []byte{0x90, 0xe0, 0x80 | byte(frame>>8), byte(frame), byte(frame), 0x20, 1, 0, 0, 0x9d, 0x01, 0x2a, 0x40, 1, 180, 0})
	if key {
		payload[6] = 0x10
	}
	return &rtp.Packet{
		Header:  rtp.Header{Version: 2, PayloadType: payloadVP8, SSRC: videoSSRC, SequenceNumber: uint16(frame), Timestamp: frame * 3600, Marker: true},
		Payload: payload,
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
