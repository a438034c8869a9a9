package actor

import (
	"encoding/binary"
	"sync/atomic"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
)

const (
	payloadOpus    = 111
	payloadVP8     = 100
	payloadRTX     = 96
	extensionLevel = 1
	maxFragment    = 1100
	historySize    = 1024
	ntpEpoch       = 2208988800
)

// track numbers the packets of one SSRC.
type track struct {
	ssrc            uint32
	sequence        uint16
	origin          time.Time // of timestamp base
	base            uint32
	rate            float64 // of timestamps, per second of the wall clock
	packets, octets uint32
}

func (t *track) timestamp(at time.Time) uint32 {
	return t.base + uint32(int64(at.Sub(t.origin).Seconds()*t.rate+0.5))
}

func (t *track) packet(payloadType uint8, timestamp uint32, payload []byte) *rtp.Packet {
	t.sequence++
	t.packets++
	t.octets += uint32(len(payload))
	return &rtp.Packet{
		Header:  rtp.Header{Version: 2, PayloadType: payloadType, SequenceNumber: t.sequence, Timestamp: timestamp, SSRC: t.ssrc},
		Payload: payload,
	}
}

// report returns a sender report from a wall clock that is off by skew.
func (t *track) report(now time.Time, skew time.Duration) rtcp.Packet {
	wall := t.origin.Add(now.Sub(t.origin) + skew)
	ntp := uint64(wall.Unix()+ntpEpoch)<<32 | uint64(wall.Nanosecond())<<32/1e9
	return &rtcp.SenderReport{SSRC: t.ssrc, NTPTime: ntp, RTPTime: t.timestamp(now), PacketCount: t.packets, OctetCount: t.octets}
}

// video loops a clip, and restarts it when a keyframe is requested.
type video struct {
	track
	rtx         track
	frames      [][]byte
	position    int // of the next frame
	pictureID   uint16
	history     [historySize]*rtp.Packet
	on          atomic.Bool
	keyframeDue bool
}

// advance returns the position in the clip of the frame that is due, and moves on.
func (v *video) advance() int {
	if v.keyframeDue || v.position == len(v.frames) {
		v.keyframeDue, v.position = false, 0
	}
	v.position++
	return v.position - 1
}

// packetize follows RFC 7741, with a picture ID of 15 bits.
func (v *video) packetize(frame []byte, captured time.Time) (packets []*rtp.Packet) {
	v.pictureID++
	for first := byte(0x90); len(frame) > 0; first = 0x80 {
		n := min(len(frame), maxFragment)
		payload := binary.BigEndian.AppendUint16(append(make([]byte, 0, 4+n), first, 0x80), v.pictureID|0x8000)
		p := v.packet(payloadVP8, v.timestamp(captured), append(payload, frame[:n]...))
		frame = frame[n:]
		p.Marker = len(frame) == 0
		v.history[p.SequenceNumber%historySize] = p
		packets = append(packets, p)
	}
	return packets
}

// retransmission follows RFC 4588. It returns nil for a packet that is no longer in the history.
func (v *video) retransmission(sequence uint16) *rtp.Packet {
	lost := v.history[sequence%historySize]
	if lost == nil || lost.SequenceNumber != sequence {
		return nil
	}
	p := v.rtx.packet(payloadRTX, lost.Timestamp, append(binary.BigEndian.AppendUint16(nil, sequence), lost.Payload...))
	p.Marker = lost.Marker
	return p
}
