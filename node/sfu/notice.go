package sfu

import (
	"math/bits"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// Shed notices are datagrams, so they are soft state.
const (
	noticeCopies   = 2 // of a change
	noticeInterval = time.Second
	noticeTimeout  = 3500 * time.Millisecond
)

// minPause is the silence after which an encoding that replaces a shed one resyncs on a keyframe: its gap is no loss.
const minPause = 100 * time.Millisecond

// sentNotice is what a node was last told of a subscription.
type sentNotice struct {
	layers encodingSet
	copies int
	at     time.Time
}

// notify tells the node what this link and those before it shed. A new subscription is told even that nothing is: it may replace
// one over a congested link.
func (p *pull) notify(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.source == nil || p.relay.out == nil {
		return
	}
	n, layers := &p.notice, p.shed|p.source.ladder.Load().shed
	if layers != n.layers {
		*n = sentNotice{layers: layers}
	}
	if n.copies >= noticeCopies && (layers == 0 || now.Sub(n.at) < noticeInterval) {
		return
	}
	n.copies, n.at = n.copies+1, now
	p.buffer = packet.ShedNotice{Sender: p.source.owner.ssrc, Time: uint32(now.UnixMilli()), Layers: uint8(layers)}.Append(p.buffer[:0])
	p.relay.out.Send(p.name, 0, ClassAudio, p.buffer)
}

// receivedNotice is the upstream's latest notice about a source.
type receivedNotice struct {
	packet.ShedNotice
	at time.Time
}

func (n *receivedNotice) shed(now time.Time) encodingSet {
	if n.Layers == 0 || now.Sub(n.at) >= noticeTimeout {
		return 0
	}
	return encodingSet(n.Layers)
}

// shedNotice takes a notice from the upstream. It returns the subscriptions of other nodes when they have news.
func (u *uplink) shedNotice(name room.SourceName, n packet.ShedNotice, now time.Time) []*pull {
	u.mu.Lock()
	defer u.mu.Unlock()
	s := u.named[name]
	if s == nil || s.kind != room.Video || !u.p.away() {
		return nil
	}
	last := s.notice
	if n.Sender == last.Sender && int32(n.Time-last.Time) < 0 && now.Sub(last.at) < noticeTimeout {
		return nil
	}
	s.notice = receivedNotice{n, now}
	s.climb(now)
	if n.Layers == last.Layers {
		return nil
	}
	if i := bits.TrailingZeros8(n.Layers) - 1; len(s.layers) > 1 && 0 <= i && i < len(s.layers) {
		l := s.layers[i]
		l.broken = l.broken || l.codec != 0 && now.Sub(l.last) > minPause
	}
	// The keyframe of the new layer may arrive before the control side has looked.
	targets := s.table.Load().targets
	for i := range targets {
		targets[i].take(^encodingSet(0))
		s.taken.Store(^uint32(0))
	}
	return s.table.Load().pulls
}

// fallBack lets the highest layer that is left through, in place of those that the upstream sheds.
func (p *pull) fallBack(shed encodingSet) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.source != nil && p.takes()&shed != 0 {
		highest := uint32(shed >> 1 &^ shed &^ p.blocked)
		p.taken.Or(highest)
		p.source.taken.Or(highest)
	}
}

// isShed reports whether nothing of the encoding arrives, so that asking for it is in vain.
func (l *layer) isShed() bool { return l.source.ladder.Load().shed.has(l.index) }

// followUpstreams has the receivers of sources whose shed layers changed told. It reports whether subscriptions need another look.
func (r *Room) followUpstreams(now time.Time) (stale bool) {
	for _, s := range r.order {
		stale = s.tickFallback(now) || stale
		layers := s.ladder.Load().shed
		if layers == s.toldShed {
			continue
		}
		s.toldShed = layers
		for _, to := range s.targets {
			to.down.p.replan.Store(true)
		}
	}
	return stale
}
