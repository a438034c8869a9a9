package exchange

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh"
)

// replayMargin plus one RTT covers the packets sent between a link failure and its detection, even if only one
// direction fails.
const replayMargin = 120 * time.Millisecond

// hop is either end of a subscription: it sends over the direct link, through a transit node, or through the backup.
// Any goroutine may call it.
type hop struct {
	datagrams  Datagrams
	peer       identity.Name
	sub        uint32
	source     room.SourceName
	transit    identity.Name // if set, all packets go through this node
	delivering atomic.Bool   // a packet has arrived from upstream

	mu        sync.Mutex
	backup    identity.Name
	linkDown  bool // the direct link has failed
	barred    bool // a node on the hop may no longer carry the room
	redundant bool // media is sent on both the link and the backup
	sent      replayBuffer
}

// Through implements mesh.TransitSink.
func (s *mediaSink) Through(via identity.Name) mesh.Sink { return s.admit(via, s) }

// Through implements mesh.TransitSink.
func (s *feedbackSink) Through(via identity.Name) mesh.Sink { return s.admit(via, s) }

func (h *hop) admit(via identity.Name, to mesh.Sink) mesh.Sink {
	h.mu.Lock()
	defer h.mu.Unlock()
	if via != h.transit && via != h.backup {
		return nil
	}
	return to
}

func (h *hop) arm(backup identity.Name) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.backup = backup
}

// disarm ends a backup through one node, unless it is the only path left.
func (h *hop) disarm(backup identity.Name) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.backup == backup && !h.linkDown {
		h.backup = ""
	}
}

// broken reports whether packets have no path to the peer.
func (h *hop) broken() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.linkDown && h.via() == ""
}

func (h *hop) setRedundant(on bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.redundant = on
}

// setLink records the state of the direct link. When the link fails, the packets that it may have lost are replayed on
// the backup.
func (h *hop) setLink(now time.Time, up bool, rtt time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	fails := !up && !h.linkDown
	h.linkDown = !up
	if !fails || h.backup == "" {
		return
	}
	for p := range h.sent.Since(now.Add(-rtt - replayMargin)) {
		h.datagrams.SendVia(h.backup, h.peer, wire.Flow{Sub: h.sub, Encoding: p.Encoding}, link.Class(p.Class), p.Data)
	}
}

// via returns the node that packets go through, or "" for the direct link. The caller holds the lock.
func (h *hop) via() identity.Name {
	if h.transit == "" && h.linkDown {
		return h.backup
	}
	return h.transit
}

// nextHop returns the node whose link carries what is sent to the peer.
func (r *relay) nextHop() identity.Name {
	var next identity.Name
	for _, h := range r.hops {
		h.mu.Lock()
		if !h.barred {
			next = max(next, h.via())
		}
		h.mu.Unlock()
	}
	return cmp.Or(next, r.node)
}

func (h *hop) sendMedia(encoding int, class link.Class, packet []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.barred {
		return
	}
	flow := wire.Flow{Sub: h.sub, Encoding: encoding}
	if via := h.via(); via != "" {
		h.datagrams.SendVia(via, h.peer, flow, class, packet)
		return
	}
	h.datagrams.SendMedia(h.peer, h.sub, encoding, class, packet)
	switch {
	case h.backup == "":
	case h.redundant:
		h.datagrams.SendVia(h.backup, h.peer, flow, class, packet)
	default:
		h.sent.Add(sentPacket{Sent: time.Now(), Encoding: encoding, Class: uint8(class), Data: packet})
	}
}

func (h *hop) sendFeedback(encoding int, compound []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.barred {
		return
	}
	if via := h.via(); via != "" {
		h.datagrams.SendVia(via, h.peer, wire.Flow{Sub: h.sub, Encoding: encoding, Feedback: true}, link.Audio, compound)
		return
	}
	h.datagrams.SendFeedback(h.peer, h.sub, encoding, compound)
}
