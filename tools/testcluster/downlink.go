package testcluster

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"net/netip"
	"sync"
	"time"
)

// The longest times between two packets of a node that is still sending.
const (
	mediaPause  = 250 * time.Millisecond
	reportPause = 1500 * time.Millisecond // it has no media for the client
)

// Downlink judges the SRTP and SRTCP packets that reach one client. The zero value is ready, and safe for concurrent use.
type Downlink struct {
	mu       sync.Mutex
	arrivals []arrival
	first    map[uint64]int // index in arrivals, by hash
	nonces   map[nonce]uint64
	highest  map[uint32]int64
	reused   error // the first reuse
	reuses   int
}

type arrival struct {
	from   netip.Addr
	at     time.Time
	copied bool // the same bytes came from another node too
}

type nonce struct {
	rtcp  bool
	ssrc  uint32
	index int64
}

// Observe is a participant's OnProtected.
func (d *Downlink) Observe(from netip.AddrPort, packet []byte) {
	h := fnv.New64a()
	_, _ = h.Write(packet)
	sum := h.Sum64()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.first == nil {
		d.first, d.nonces, d.highest = map[uint64]int{}, map[nonce]uint64{}, map[uint32]int64{}
	}
	if i, seen := d.first[sum]; seen {
		d.arrivals[i].copied = d.arrivals[i].copied || d.arrivals[i].from != from.Addr()
		return
	}
	d.first[sum] = len(d.arrivals)
	d.arrivals = append(d.arrivals, arrival{from: from.Addr(), at: time.Now()})
	n := d.nonceOf(packet)
	if _, used := d.nonces[n]; used {
		d.reuses++
		if d.reused == nil {
			d.reused = fmt.Errorf("%s protects another packet with %+v", from.Addr(), n)
		}
	}
	d.nonces[n] = sum
}

func (d *Downlink) nonceOf(b []byte) nonce {
	if b[1] >= 192 && b[1] < 224 {
		return nonce{true, binary.BigEndian.Uint32(b[4:]), int64(binary.BigEndian.Uint32(b[len(b)-4:]))}
	}
	ssrc, sequence := binary.BigEndian.Uint32(b[8:]), binary.BigEndian.Uint16(b[2:])
	index := int64(sequence)
	if last, ok := d.highest[ssrc]; ok {
		index = last + int64(int16(sequence-uint16(last)))
	}
	d.highest[ssrc] = max(d.highest[ssrc], index)
	return nonce{false, ssrc, index}
}

// Reused returns an error if two different packets had the same SSRC and index. That is a fault as long as the keys stay the same.
func (d *Downlink) Reused() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.reused == nil {
		return nil
	}
	return fmt.Errorf("%d packets repeat a nonce: %w", d.reuses, d.reused)
}

// Senders returns the nodes from which packets have come, in the order of their first.
func (d *Downlink) Senders() (all []netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	seen := map[netip.Addr]bool{}
	for _, a := range d.arrivals {
		if !seen[a.from] {
			seen[a.from], all = true, append(all, a.from)
		}
	}
	return all
}

// Overlap is a time in which two nodes were sending to a client.
type Overlap struct {
	Nodes  [2]netip.Addr
	Began  time.Time
	Length time.Duration
}

// LongestOverlap returns the longest time for which packets of one node kept arriving amid another's media.
//
// A packet whose very bytes came from two nodes counts for neither: it has one author, who sends it over the old path and the new one
// while the client moves. Two owners cannot make the same bytes, because the second skips ahead in every index.
func (d *Downlink) LongestOverlap() (longest Overlap) {
	d.mu.Lock()
	defer d.mu.Unlock()
	type span struct{ first, last time.Time }
	type flow struct {
		last   time.Time
		others map[netip.Addr]span
	}
	flows := map[netip.Addr]*flow{}
	for _, a := range d.arrivals {
		if a.copied {
			continue
		}
		if f := flows[a.from]; f == nil || a.at.Sub(f.last) > mediaPause {
			flows[a.from] = &flow{others: map[netip.Addr]span{}}
		}
		flows[a.from].last = a.at
		for other, s := range flows[a.from].others {
			if length := s.last.Sub(s.first); length > longest.Length {
				longest = Overlap{[2]netip.Addr{a.from, other}, s.first, length}
			}
		}
		for from, f := range flows {
			if s := f.others[a.from]; from != a.from && a.at.Sub(s.last) > reportPause {
				f.others[a.from] = span{a.at, a.at}
			} else if from != a.from {
				f.others[a.from] = span{s.first, a.at}
			}
		}
	}
	return longest
}
