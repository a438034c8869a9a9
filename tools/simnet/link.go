package simnet

import (
	"math"
	"math/rand/v2"
	"time"
)

// Link is the behaviour of one direction between two sites. The zero value is an ideal link.
type Link struct {
	Delay time.Duration
	// Jitter is the maximum of a uniformly distributed extra delay. Packets stay in order unless Reorder is set.
	Jitter  time.Duration
	Reorder bool
	// Loss is the loss probability, from 0 to 1.
	Loss float64
	// Burst is the mean length of a loss burst (Gilbert model). At 1 or less, losses are independent.
	Burst float64
	// Rate is in bits per second, 0 for no limit. Queue is the bottleneck buffer in bytes; 0 means 64 KiB.
	Rate  int64
	Queue int
	// MTU is the size of the largest datagram that passes, 0 for no limit.
	MTU int
}

// lossAfter returns the loss probability, given whether the previous packet was lost.
func (l Link) lossAfter(lost bool) float64 {
	switch {
	case l.Burst <= 1:
		return l.Loss
	case lost:
		return 1 - 1/l.Burst
	}
	return l.Loss / (1 - l.Loss) / l.Burst
}

const defaultQueue = 64 << 10

// Stats counts the packets of a direction. Sent is the sum of the other packet counts and the packets in flight.
type Stats struct {
	Sent, Delivered uint64
	Lost            uint64 // random loss
	Queue           uint64 // the queue was full
	Cut             uint64
	TooLarge        uint64
	Filtered        uint64 // by the destination's NAT
	Discarded       uint64 // no socket, or its buffer was full
	Bytes           uint64 // delivered
}

type direction struct {
	lastLost    bool
	net         *Network
	from, to    Site
	rng         *rand.Rand
	custom      *Link
	cut         bool
	busyUntil   time.Time // when the queue drains
	lastArrival time.Time
	stats       Stats
}

// SetDefault sets the link of all directions that have none of their own.
func (n *Network) SetDefault(l Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.defaultLink = l
}

// SetLink sets how packets travel from one site to another, from now on.
func (n *Network) SetLink(from, to Site, l Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.direction(from, to).custom = &l
}

// Connect sets both directions between two sites.
func (n *Network) Connect(a, b Site, l Link) {
	n.SetLink(a, b, l)
	n.SetLink(b, a, l)
}

// Cut drops all packets from one site to another until [Network.Mend].
func (n *Network) Cut(from, to Site) { n.setCut(from, to, true) }

// Mend ends a [Network.Cut].
func (n *Network) Mend(from, to Site) { n.setCut(from, to, false) }

func (n *Network) setCut(from, to Site, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.direction(from, to).cut = cut
}

// Partition cuts both directions between every site of one side and every site of the other.
func (n *Network) Partition(one, other []Site) {
	for _, a := range one {
		for _, b := range other {
			n.Cut(a, b)
			n.Cut(b, a)
		}
	}
}

// Heal mends every direction of the network.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, w := range n.directions {
		w.cut = false
	}
}

// Stats returns the counters of the direction from one site to another.
func (n *Network) Stats(from, to Site) Stats {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.direction(from, to).stats
}

func (w *direction) link() Link {
	switch {
	case w.custom != nil:
		return *w.custom
	case w.from == w.to:
		return Link{}
	}
	return w.net.defaultLink
}

// send drops a packet or schedules its arrival.
func (w *direction) send(p *packet) {
	l, now, size := w.link(), time.Now(), p.size()
	lost, jitter := w.rng.Float64() < l.lossAfter(w.lastLost), time.Duration(w.rng.Float64()*float64(l.Jitter))
	w.lastLost = lost
	w.stats.Sent++
	switch {
	case w.cut:
		p.drop(&w.stats.Cut)
		return
	case l.MTU > 0 && size > l.MTU && p.segment == nil:
		p.drop(&w.stats.TooLarge)
		return
	case lost:
		p.drop(&w.stats.Lost)
		return
	}
	departure := now
	if l.Rate > 0 {
		queue := l.Queue
		if queue == 0 {
			queue = defaultQueue
		}
		if w.busyUntil.After(now) {
			departure = w.busyUntil
		}
		if waiting := int(math.Round(departure.Sub(now).Seconds() * float64(l.Rate) / 8)); waiting+size > queue && p.segment == nil {
			p.drop(&w.stats.Queue)
			return
		}
		departure = departure.Add(time.Duration(int64(size) * 8 * int64(time.Second) / l.Rate))
		w.busyUntil = departure
	}
	arrives := departure.Add(l.Delay + jitter)
	if !l.Reorder && arrives.Before(w.lastArrival) {
		arrives = w.lastArrival
	}
	if arrives.After(w.lastArrival) {
		w.lastArrival = arrives
	}
	w.net.at(arrives, func() { w.to.arrive(p, w) })
}

func (w *direction) delivered(p *packet) {
	w.stats.Delivered++
	w.stats.Bytes += uint64(p.size())
}

// roundTrip returns the RTT between two sites, without queuing delay.
func (n *Network) roundTrip(from, to Site) time.Duration {
	return n.direction(from, to).link().Delay + n.direction(to, from).link().Delay
}
