package link

import (
	"context"
	"sync/atomic"

	"github.com/quic-go/quic-go/qlog"
	"github.com/quic-go/quic-go/qlogwriter"
)

// backlog counts the bytes of datagrams that quic-go holds and has not sent. quic-go has no such figure, and several datagrams
// share a packet, so that none can be worked out from its others. Its qlog names every DATAGRAM frame that leaves: it is read
// here, and nothing is written.
type backlog struct {
	bytes atomic.Int64
	less  chan struct{} // some were sent
}

func newBacklog() *backlog { return &backlog{less: make(chan struct{}, 1)} }

func (b *backlog) add(bytes int) { b.bytes.Add(int64(bytes)) }

func (b *backlog) remove(bytes int) {
	b.bytes.Add(-int64(bytes))
	select {
	case b.less <- struct{}{}:
	default:
	}
}

// wait returns when there is room for another datagram.
func (b *backlog) wait(ctx context.Context) error {
	for b.bytes.Load() > ahead {
		select {
		case <-b.less:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// AddProducer makes a backlog the [qlogwriter.Trace] of its connection.
func (b *backlog) AddProducer() qlogwriter.Recorder { return b }

// RecordEvent takes what quic-go did.
func (b *backlog) RecordEvent(event qlogwriter.Event) {
	switch e := event.(type) {
	case qlog.PacketSent:
		sent := 0
		for _, f := range e.Frames {
			if d, ok := f.Frame.(*qlog.DatagramFrame); ok {
				sent += int(d.Length)
			}
		}
		if sent > 0 {
			b.remove(sent)
		}
	case qlog.DatagramDropped:
		if e.Direction == qlog.DirectionSending {
			b.remove(e.Raw.Length)
		}
	}
}

// Close has nothing to do.
func (b *backlog) Close() error { return nil }
