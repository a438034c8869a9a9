package edge

import "github.com/atoll-mesh/atoll/node/prefetch"

// Prefetcher is a [Receiver] that can tell which memory its Tick and RTCP visit. The edge asks about once a second.
type Prefetcher interface {
	ReceiveHints() (tick prefetch.Hint, rtcp [3]prefetch.Hint)
}

// receiveHints lists the memory that a tick and an RTCP packet visit beyond the transport itself.
type receiveHints struct {
	tick [2]prefetch.Shared
	rtcp [8]prefetch.Shared
}

func (t *Transport) updateHints() {
	var tick prefetch.Hint
	var rtcp [3]prefetch.Hint
	if r, ok := t.receiver.(Prefetcher); ok {
		t.callReceiver(func() { tick, rtcp = r.ReceiveHints() })
	}
	receiver := prefetch.Behind(t.receiver).Head()
	prefetch.Set(t.hints.tick[:], receiver, tick)
	t.in.Lock()
	defer t.in.Unlock()
	if u := t.in.unprotector; u != nil && u.rtcpCipher != nil {
		prefetch.Set(t.hints.rtcp[:], prefetch.Of(u), prefetch.Of(u.rtcp), prefetch.Of(u.rtcpCipher), u.rtcpCipher.keys, receiver, rtcp[0], rtcp[1], rtcp[2])
	}
}

// prefetchTicks starts loading what the ticks of some transports visit.
func prefetchTicks(transports []*Transport) {
	for _, t := range transports {
		prefetch.Load(prefetch.Between(&t.edge, &t.hints.tick))
	}
	for _, t := range transports {
		prefetch.LoadShared(t.hints.tick[:])
		if s := t.session.Load(); s != nil {
			prefetch.Load(prefetch.Of(&s.route))
		}
	}
}

// prefetchSends starts loading the keys of the next client, and the cipher and route of the one after it.
func prefetchSends(next []sendQueue) {
	if len(next) > 1 {
		prefetch.Load(prefetch.Of(next[1].packets[0].gcm), prefetch.Of(next[1].session.route.Load()))
	}
	if len(next) > 0 && next[0].packets[0].gcm != nil {
		prefetch.Load(next[0].packets[0].gcm.keys)
	}
}

// SendHints describes the memory that SendRTP visits: for all packets, and for those of the given SSRC.
func (t *Transport) SendHints(ssrc uint32) (transport [4]prefetch.Hint, stream prefetch.Hint) {
	t.out.Lock()
	defer t.out.Unlock()
	p := t.out.protector
	if p == nil {
		return transport, 0
	}
	transport = [4]prefetch.Hint{prefetch.Between(&t.queue, &t.held), prefetch.Between(&p.rtpCipher, &p.reserved), prefetch.Of(p.rtp)}
	if s := t.session.Load(); s != nil {
		transport[3] = prefetch.Of(&s.route)
	}
	return transport, p.rtp.Hint(ssrc)
}
