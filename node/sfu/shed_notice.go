package sfu

import (
	"math/bits"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// Shed notices are datagrams, so they are soft state: they are repeated and expire.
const (
	noticeCopies   = 2 // sent after each change
	noticeInterval = time.Second
	noticeTimeout  = 3500 * time.Millisecond
)

// minPause is the pause after which an encoding that replaces a shed one resyncs on a keyframe, because its gap is not
// loss.
const minPause = 100 * time.Millisecond

// sentNotice is the last shed notice sent for a subscription.
type sentNotice struct {
	layers layerMask
	copies int
	at     time.Time
}

// sendShedNotice tells the subscriber which layers this link and the upstream links shed. A new subscription gets a
// notice even if nothing is shed, because it may replace one over a congested link.
func (sub *subscription) sendShedNotice(now time.Time) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.source == nil || sub.relay.out == nil {
		return
	}
	n, layers := &sub.notice, sub.shed|sub.source.layerSet.Load().shed
	if layers != n.layers {
		*n = sentNotice{layers: layers}
	}
	if n.copies >= noticeCopies && (layers == 0 || now.Sub(n.at) < noticeInterval) {
		return
	}
	n.copies, n.at = n.copies+1, now
	sub.buffer = packet.ShedNotice{Sender: sub.source.owner.ssrc, Time: uint32(now.UnixMilli()), Layers: uint8(layers)}.Append(sub.buffer[:0])
	sub.relay.out.Send(sub.name, 0, ClassAudio, sub.buffer)
}

// receivedNotice is the upstream node's latest shed notice for a source.
type receivedNotice struct {
	packet.ShedNotice
	at time.Time
}

func (n *receivedNotice) shed(now time.Time) layerMask {
	if n.Layers == 0 || now.Sub(n.at) >= noticeTimeout {
		return 0
	}
	return layerMask(n.Layers)
}

// handleShedNotice applies a notice from the upstream node. If the shed layers changed, it returns the subscriptions to
// pass it on to.
func (u *uplink) handleShedNotice(name room.SourceName, n packet.ShedNotice, now time.Time) []*subscription {
	u.mu.Lock()
	defer u.mu.Unlock()
	s := u.byName[name]
	if s == nil || s.kind != room.Video || !u.p.isRemote() {
		return nil
	}
	last := s.notice
	if n.Sender == last.Sender && int32(n.Time-last.Time) < 0 && now.Sub(last.at) < noticeTimeout {
		return nil
	}
	s.notice = receivedNotice{n, now}
	s.updateLayerSet(now)
	if n.Layers == last.Layers {
		return nil
	}
	if i := bits.TrailingZeros8(n.Layers) - 1; len(s.encodings) > 1 && s.spatialLayers == 0 && 0 <= i && i < len(s.encodings) {
		enc := s.encodings[i]
		enc.interrupted = enc.interrupted || enc.codec != 0 && now.Sub(enc.lastPacket) > minPause
	}
	s.forwardAllToSlots()
	return s.table.Load().subscriptions
}

// fallBack forwards the highest remaining layer in place of those that the upstream node sheds.
func (sub *subscription) fallBack(shed layerMask) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.source != nil && sub.layerMask()&shed != 0 {
		highest := uint32(shed >> 1 &^ shed &^ sub.blocked)
		sub.forwardMask.Or(highest)
		sub.source.forwardMask.Or(highest)
	}
}

// isShed reports whether an upstream link sheds the encoding, which makes NACKs and PLIs for it pointless.
func (enc *encodingState) isShed() bool { return enc.source.layerSet.Load().shed.has(enc.index) }

// trackUpstreamShedding flags the receivers of sources whose shed layers changed, so that they are notified. It reports
// whether the upstream subscriptions need updating.
func (r *Room) trackUpstreamShedding(now time.Time) (stale bool) {
	for _, s := range r.videoSources {
		stale = s.tickFallback(now) || stale
		layers := s.layerSet.Load().shed
		if layers == s.signaledShed {
			continue
		}
		s.signaledShed = layers
		for _, to := range s.targets {
			to.down.p.allocationChanged.Store(true)
		}
	}
	return stale
}
