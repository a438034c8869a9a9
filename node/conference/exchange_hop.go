package conference

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/internal/replay"
	"github.com/atoll-mesh/atoll/node/mesh"
)

// replayMargin and one RTT cover what is sent between a cut and its detection, also if only one direction is cut.
const replayMargin = 120 * time.Millisecond

// hop is either end of a subscription: it sends over the direct link, through a transit node, or through the backup.
// Any goroutine may call it.
type hop struct {
	mesh       Mesh
	peer       identity.Name
	sub        uint32
	source     room.SourceName
	transit    identity.Name // carries everything, if set
	delivering atomic.Bool   // the upstream has sent something

	mu        sync.Mutex
	backup    identity.Name
	linkDown  bool // the direct link
	barred    bool // a node on the hop may not carry the room any more
	redundant bool // media takes the link and the backup
	sent      replay.Buffer
}

// Through implements mesh.TransitSink.
func (i *mediaSink) Through(via identity.Name) mesh.Sink { return i.admit(via, i) }

// Through implements mesh.TransitSink.
func (o *feedbackSink) Through(via identity.Name) mesh.Sink { return o.admit(via, o) }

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

// disarm ends a backup through one node, unless it is the only way left.
func (h *hop) disarm(backup identity.Name) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.backup == backup && !h.linkDown {
		h.backup = ""
	}
}

// broken reports whether packets have no way to the peer.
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

// setLink takes the state of the direct link. When it fails, the backup gets what the link may have lost.
func (h *hop) setLink(now time.Time, up bool, rtt time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	fails := !up && !h.linkDown
	h.linkDown = !up
	if !fails || h.backup == "" {
		return
	}
	for p := range h.sent.Since(now.Add(-rtt - replayMargin)) {
		h.mesh.SendVia(h.backup, h.peer, wire.Flow{Sub: h.sub, Encoding: p.Encoding}, link.Class(p.Class), p.Data)
	}
}

// via returns the node that packets go through, "" for the direct link. The lock is held.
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
		h.mesh.SendVia(via, h.peer, flow, class, packet)
		return
	}
	h.mesh.SendMedia(h.peer, h.sub, encoding, class, packet)
	switch {
	case h.backup == "":
	case h.redundant:
		h.mesh.SendVia(h.backup, h.peer, flow, class, packet)
	default:
		h.sent.Add(replay.Packet{Sent: time.Now(), Encoding: encoding, Class: uint8(class), Data: packet})
	}
}

func (h *hop) sendFeedback(encoding int, compound []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.barred {
		return
	}
	if via := h.via(); via != "" {
		h.mesh.SendVia(via, h.peer, wire.Flow{Sub: h.sub, Encoding: encoding, Feedback: true}, link.Audio, compound)
		return
	}
	h.mesh.SendFeedback(h.peer, h.sub, encoding, compound)
}
