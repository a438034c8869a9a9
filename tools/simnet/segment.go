package simnet

import (
	"net/netip"
	"syscall"
	"time"
)

type segmentKind uint8

const (
	segSYN segmentKind = iota
	segSYNACK
	segACK // completes the handshake; the stream can be accepted
	segData
	segWindowUpdate
	segRST
)

const (
	segmentHeader  = 40 // bytes of TCP and IP
	maxSegmentSize = 1400
	window         = 256 << 10
	backlog        = 128

	maxRetries    = 15 // Linux: tcp_retries2
	maxSYNRetries = 6  // Linux: tcp_syn_retries
	maxRTO        = 2 * time.Minute
)

// segment is one packet of a stream. Each is delivered at most once, so only data needs sequence numbers.
type segment struct {
	kind segmentKind
	seq  uint64 // for data; starts at 0
	data []byte
	fin  bool // for data
	read int  // for a window update: bytes consumed
}

// transmit retransmits a segment until it arrives or the stream times out.
func (c *StreamConn) transmit(s *segment) { c.attempt(s, 0) }

func (c *StreamConn) attempt(s *segment, retries int) {
	h := c.host
	p := &packet{src: c.local, dst: c.remote, segment: s}
	p.onDrop = func() {
		limit, rto := maxRetries, max(200*time.Millisecond, 2*c.roundTrip())
		if s.kind == segSYN {
			limit, rto = maxSYNRetries, time.Second
		}
		switch {
		case s.kind == segRST || c.broken:
			return
		case retries == limit:
			c.fail(syscall.ETIMEDOUT)
			return
		}
		h.net.after(min(rto<<retries, maxRTO), func() {
			if !c.broken {
				c.attempt(s, retries+1)
			}
		})
	}
	h.send(p)
}

// roundTrip returns the RTT to the peer's site, as far as it is visible from this realm.
func (c *StreamConn) roundTrip() time.Duration {
	var from Site = c.host
	for at := c.host.realm; at != nil; at = at.nat.outer {
		if to := at.sites[c.remote.Addr()]; to != nil {
			return c.host.net.roundTrip(from, to)
		}
		if at.nat == nil {
			break
		}
		from = at.nat
	}
	return 0
}

func (h *Host) arriveSegment(p *packet) {
	c := h.streams[connKey{p.dst, p.src}]
	switch {
	case p.segment.kind == segSYN && c == nil:
		h.arriveSYN(p)
	case c != nil:
		c.arrive(p.segment)
	case p.segment.kind != segRST && p.segment.kind != segWindowUpdate:
		h.sendReset(p.dst, p.src)
	}
}

func (h *Host) arriveSYN(p *packet) {
	l := h.listeners[p.dst]
	if l == nil {
		l = h.listeners[netip.AddrPortFrom(netip.Addr{}, p.dst.Port())]
	}
	if l == nil {
		h.sendReset(p.dst, p.src)
		return
	}
	c := newStream(h, p.dst, p.src)
	c.listener = l
	c.transmit(&segment{kind: segSYNACK})
}

func (h *Host) sendReset(local, remote netip.AddrPort) {
	h.send(&packet{src: local, dst: remote, segment: &segment{kind: segRST}})
}
