package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
)

// JoinRelay adds a node that subscribes to sources here and is sent packets through out. An existing relay of the same
// name leaves first; the next call returns the resulting effects.
func (r *Room) JoinRelay(now time.Time, node string, out RelayEgress) *Relay {
	if r.relays[node] != nil {
		r.pending = r.LeaveRelay(now, node)
		r.effectsUnsent = true
	}
	rl := &Relay{node: node, settings: r.settings, out: out, subscriptions: map[room.SourceName]*subscription{}}
	r.relays[node] = rl
	r.relayList = append(r.relayList, rl)
	return rl
}

// LeaveRelay ends all subscriptions of a node.
func (r *Room) LeaveRelay(now time.Time, node string) []Effect {
	rl := r.relays[node]
	if rl == nil {
		return r.flushEffects(now, nil)
	}
	for _, sub := range rl.subscriptions {
		r.detach(sub)
	}
	delete(r.relays, node)
	r.relayList = slices.DeleteFunc(r.relayList, func(o *Relay) bool { return o == rl })
	fx := r.updateWantedHeights(nil, now)
	r.publish()
	return r.flushEffects(now, fx)
}

// Subscribe sets the heights at which a node wants a source; an empty list unsubscribes. The node gets every encoding
// that one of the heights needs. For audio the height is 1, or 2 if a receiver has asked for it by name. A source that
// does not exist yet is sent once it appears.
func (r *Room) Subscribe(now time.Time, node string, name room.SourceName, heights []int) []Effect {
	rl := r.relays[node]
	if rl == nil {
		return r.flushEffects(now, nil)
	}
	sub := rl.subscriptions[name]
	isNew := sub == nil
	switch {
	case len(heights) == 0 && sub == nil:
		return r.flushEffects(now, nil)
	case len(heights) == 0:
		r.detach(sub)
		rl.removeSubscription(name)
	case sub == nil:
		if _, err := room.ParseSourceName(string(name)); err != nil || !rl.addSubscription(name) {
			return r.flushEffects(now, nil)
		}
		sub = rl.subscriptions[name]
		sub.heights = heights
		if s := r.sources[name]; s != nil {
			r.attach(sub, s)
		}
	case sub.source != nil && sub.source.isAside():
		sub.source.published = false
		r.markUnpublished(sub.source)
	case sub.source != nil:
		sub.source.steady = false
	}
	sub.heights = nil
	for _, h := range heights {
		sub.heights = append(sub.heights, min(max(h, 0), allocate.Unlimited))
	}
	fx := r.updateWantedHeights(nil, now)
	if isNew && !sub.isWithheld() {
		sub.replayAudio(now)
	}
	r.publish()
	return r.flushEffects(now, fx)
}

// addSubscription creates a subscription. It returns false if the relay has too many.
func (rl *Relay) addSubscription(name room.SourceName) bool {
	rl.mu.Lock()
	defer rl.mu.Unlock()
	if len(rl.subscriptions) == maxSubscriptions {
		rl.counters.SubscriptionsRefused++
		return false
	}
	rl.subscriptions[name] = &subscription{relay: rl, name: name, keyframeTokens: maxKeyframeRequestBurst}
	return true
}

func (rl *Relay) removeSubscription(name room.SourceName) {
	rl.mu.Lock()
	defer rl.mu.Unlock()
	delete(rl.subscriptions, name)
}

// attach connects a subscription to its source.
func (r *Room) attach(sub *subscription, s *source) {
	withLock(&sub.mu, func() {
		sub.source, sub.streams = s, make([]relayStream, len(s.encodings))
		sub.mayReplay = s.replaysKeyframes()
		if sub.relay.congested && s.kind == room.Video {
			sub.blocked = allLayers // until the next Grant
		}
	})
	if s.kind == room.Audio {
		sub.forwardMask.Store(1)
	}
	s.subscriptions = append(s.subscriptions, sub)
	s.published, s.steady = false, false
	r.markUnpublished(s)
}

// detach disconnects a subscription from its source.
func (r *Room) detach(sub *subscription) {
	s := sub.source // only the control side writes it
	withLock(&sub.mu, func() { sub.source, sub.streams = nil, nil })
	if s != nil {
		s.subscriptions = slices.DeleteFunc(s.subscriptions, func(o *subscription) bool { return o == sub })
		s.published = false
		r.markUnpublished(s)
	}
}

// attachAll connects a new source to the subscriptions that wait for it.
func (r *Room) attachAll(s *source) {
	for _, rl := range r.relayList {
		if sub := rl.subscriptions[s.name]; sub != nil {
			r.attach(sub, s)
		}
	}
}
