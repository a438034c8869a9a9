package load

import (
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
)

// Receiver counts the packets of one subscriber. Its lock is taken only by the reading goroutine and, once a second, for the report.
type Receiver struct {
	mu        sync.Mutex
	span      span
	streams   []*stream
	inSpan    int64
	latency   Histogram
	foreign   int64
	onlyAudio bool
}

// span is the measurement window. Packets are assigned to it by their send time.
type span struct{ from, to time.Time }

func (s span) contains(at time.Time) bool { return !at.Before(s.from) && at.Before(s.to) }

// stream is the receive state of one SSRC (RFC 3550 A.3).
type stream struct {
	ssrc               uint32
	base, highest      uint32 // extended sequence numbers
	packets, late      int64
	expected, received int64 // at the last report
}

// Tally holds a receiver's cumulative counters.
type Tally struct {
	Packets int64 // of the publisher's own payload types
	Lost    int64 // sequence numbers that never arrived
	Late    int64 // reordered packets
	Foreign int64 // other packets, such as RTX and padding
	Streams int
}

// NewReceiver returns an empty receiver.
func NewReceiver() *Receiver { return new(Receiver) }

// RTP records a packet, given its header and all its bytes.
func (r *Receiver) RTP(h *rtp.Header, packet []byte, arrived time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	payload := payloadOf(packet)
	if h.PayloadType != payloadVP8 && h.PayloadType != payloadOpus && h.PayloadType != payloadAV1 || len(payload) < minStamped {
		r.foreign++
		return
	}
	r.stream(h.SSRC, h.SequenceNumber).update(h.SequenceNumber)
	at := time.Unix(0, int64(binary.BigEndian.Uint64(payload[stampOffset:])))
	if r.span.contains(at) && (!r.onlyAudio || h.PayloadType == payloadOpus) {
		r.inSpan++
		r.latency.add(arrived.Sub(at))
	}
}

// payloadOf returns a packet's payload (RFC 3550 5.1). The parsed header's size cannot be used, because nodes leave
// padding where they removed an extension.
func payloadOf(packet []byte) []byte {
	if len(packet) < 12 {
		return nil
	}
	at := 12 + 4*int(packet[0]&0x0f)
	if packet[0]&0x10 != 0 {
		if len(packet) < at+4 {
			return nil
		}
		at += 4 + 4*int(binary.BigEndian.Uint16(packet[at+2:]))
	}
	return packet[min(at, len(packet)):]
}

func (r *Receiver) stream(ssrc uint32, seq uint16) *stream {
	for _, s := range r.streams {
		if s.ssrc == ssrc {
			return s
		}
	}
	// One cycle ahead, so that a late first packet does not fall below zero.
	s := &stream{ssrc: ssrc, base: 1<<16 | uint32(seq), highest: 1<<16 | uint32(seq) - 1}
	r.streams = append(r.streams, s)
	return s
}

func (s *stream) update(seq uint16) {
	s.packets++
	if ahead := int16(seq - uint16(s.highest)); ahead > 0 {
		s.highest += uint32(ahead)
	} else {
		s.late++
	}
}

func (s *stream) span() int64 { return int64(s.highest) - int64(s.base) + 1 }

// Tally returns the counts so far.
func (r *Receiver) Tally() Tally {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := Tally{Foreign: r.foreign, Streams: len(r.streams)}
	for _, s := range r.streams {
		t.Packets += s.packets
		t.Late += s.late
		t.Lost += s.span() - s.packets
	}
	return t
}

// Report returns the receiver report that every client sends once a second (RFC 3550 6.4.2), or nil before the first packet.
func (r *Receiver) Report() []byte {
	const maxBlocks = 31 // per report
	r.mu.Lock()
	defer r.mu.Unlock()
	var compound []byte
	for streams := range slices.Chunk(r.streams, maxBlocks) {
		rr := rtcp.ReceiverReport{SSRC: 1}
		for _, s := range streams {
			rr.Reports = append(rr.Reports, s.report())
		}
		raw, err := rr.Marshal()
		if err != nil {
			panic(err) // the report is ours
		}
		compound = append(compound, raw...)
	}
	return compound
}

func (s *stream) report() rtcp.ReceptionReport {
	expected, received := s.span()-s.expected, s.packets-s.received
	s.expected, s.received = s.span(), s.packets
	report := rtcp.ReceptionReport{
		SSRC: s.ssrc, LastSequenceNumber: s.highest - 1<<16, TotalLost: uint32(max(0, s.span()-s.packets)) & 0xffffff,
	}
	if lost := expected - received; lost > 0 && expected > 0 {
		report.FractionLost = uint8(min(255, lost*256/expected))
	}
	return report
}

// Open starts a measurement window at from.
func (r *Receiver) Open(from time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.span = span{from, from.Add(time.Hour)}
	r.inSpan = 0
	r.latency = Histogram{}
}

// CountOnlyAudio says whether windows leave video out.
func (r *Receiver) CountOnlyAudio(yes bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.onlyAudio = yes
}

// Close ends the window at to. Packets that were sent earlier still count when they arrive.
func (r *Receiver) Close(to time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.span.to = to
}

// Count merges the window's latencies into h, and returns its number of packets.
func (r *Receiver) Count(h *Histogram) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	h.merge(&r.latency)
	return r.inSpan
}
