package link

import (
	"context"
	"slices"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/link/internal/stripe"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// maxRepairedConns allows for a stripe's connection in use, its successor, and some whose close was lost.
const maxRepairedConns = 4

const maxDeliveryBatch = 64

// deliveryBatch is the datagrams that a connection delivers without waiting. It is the context of ReceiveDatagram,
// which has no other way to tell that it is about to wait than by asking for Done.
type deliveryBatch struct {
	context.Context
	shim   *shimReceiver // nil on the plain carrier
	takers []Batcher     // of each datagram
}

func (b *deliveryBatch) Done() <-chan struct{} {
	b.end()
	return b.Context.Done()
}

func (b *deliveryBatch) add(taker Batcher) {
	b.takers = append(b.takers, taker)
	if len(b.takers) == maxDeliveryBatch {
		b.end()
	}
}

func (b *deliveryBatch) end() {
	if len(b.takers) == 0 {
		return
	}
	for _, taker := range b.takers {
		if taker != nil {
			taker.EndBatch()
		}
	}
	clear(b.takers)
	b.takers = b.takers[:0]
	if b.shim != nil {
		b.shim.tick()
	}
}

// receive delivers the datagrams of a media connection of the peer, until it or the link ends.
func (l *control) receive(conn *quic.Conn) {
	defer func() { _ = conn.CloseWithError(codeShutdown, "the link ended") }()
	replaced, ok := l.admit(conn)
	if !ok {
		return
	}
	defer l.running.Done()
	if replaced != nil {
		_ = replaced.CloseWithError(codeReplaced, "replaced by a newer media connection")
	}
	p := l.p
	p.e.checkMedia(conn) // it may have waited for the link
	var reassembler wire.Reassembler
	shim, shimmed := conn.RemoteAddr().(*shimReceiver)
	batch := &deliveryBatch{Context: l.ctx, shim: shim}
	defer batch.end()
	<-l.ready
	for {
		datagram, err := conn.ReceiveDatagram(batch)
		if err != nil {
			return
		}
		now := time.Now()
		if !shimmed {
			p.monitor.onPlainMedia(now)
		}
		datagram = reassembler.Push(datagram)
		if datagram == nil || wire.IsPadding(datagram) {
			continue
		}
		p.stats.received(len(datagram))
		l.deliverMu.Lock()
		taker := p.e.cfg.Handler.Datagram(p.name, datagram, now)
		l.deliverMu.Unlock()
		batch.add(taker)
	}
}

// admit registers a media connection unless the link has ended, and returns the one that it replaces.
func (l *control) admit(conn *quic.Conn) (replaced *quic.Conn, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended {
		return nil, false
	}
	l.running.Add(1)
	l.inbound = slices.DeleteFunc(l.inbound, func(c *quic.Conn) bool { return c.Context().Err() != nil })
	if len(l.inbound) == maxRepairedConns*stripe.Max {
		replaced = l.inbound[0]
		l.inbound = slices.Delete(l.inbound, 0, 1)
	}
	l.inbound = append(l.inbound, conn)
	return replaced, true
}
