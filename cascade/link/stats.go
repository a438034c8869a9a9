package link

import "sync/atomic"

// Count is a number of packets and their total size.
type Count struct{ Packets, Bytes uint64 }

// counter is an atomic Count.
type counter struct{ packets, bytes atomic.Uint64 }

func (c *counter) add(size int) {
	c.packets.Add(1)
	c.bytes.Add(uint64(size))
}

func (c *counter) count() Count { return Count{c.packets.Load(), c.bytes.Load()} }

// peerStats counts the traffic with one peer since it became a member.
type peerStats struct {
	mediaOut  [Classes]counter
	mediaDrop [Classes]counter
	mediaIn   counter
	repair    counter
	framesOut counter
	framesIn  counter
	unknown   atomic.Uint64
	refused   atomic.Uint64
}

// outcome counts a datagram that left the outbox.
func (t *peerStats) outcome(c Class, size int, err error) {
	if err != nil {
		t.dropped(c, size)
		return
	}
	t.mediaOut[c].add(size)
}

func (t *peerStats) dropped(c Class, size int) { t.mediaDrop[c].add(size) }
func (t *peerStats) received(size int)         { t.mediaIn.add(size) }

// MediaBytes returns the media that was sent to the current peers or received from them.
func (e *Endpoint) MediaBytes() (sum uint64) {
	for _, p := range e.peers.Load().list {
		sum += p.stats.mediaIn.bytes.Load()
		for class := range Classes {
			sum += p.stats.mediaOut[class].bytes.Load()
		}
	}
	return sum
}
