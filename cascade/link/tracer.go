package link

import (
	"sync/atomic"

	"github.com/quic-go/quic-go/qlog"
	"github.com/quic-go/quic-go/qlogwriter"
)

const (
	// maxBacklog is how many bytes quic-go may hold unsent. They cannot be taken back, so audio waits behind them.
	maxBacklog = 10 << 10
	// maxBacklogFrames stays below the 32 at which SendDatagram blocks.
	maxBacklogFrames = 26
	// maxTimeThreshold is the most round trips that quic-go learns to wait before it declares a packet lost.
	maxTimeThreshold = 2
)

// tracer reads from the qlog events of a sending connection what quic-go's API does not tell. It writes no log.
type tracer struct {
	progress chan struct{} // signalled when the connection gets room for more
	changed  chan struct{} // signalled when degraded or trained change
	onGap    func()        // called for an acknowledgement with a gap, before quic-go answers it; may be nil

	backlog    atomic.Int64 // bytes of datagrams that quic-go has not sent; several share a packet, so packet counts do not tell
	frames     atomic.Int64 // how many datagrams those are
	unwritten  atomic.Int64 // packets that quic-go has packed and is about to write
	window     atomic.Int64 // free bytes of the congestion window, less a reserve for audio
	windowSize atomic.Int64 // bytes
	inFlight   atomic.Int64 // bytes
	degraded   atomic.Bool  // congestion control has left slow start
	trained    atomic.Bool  // loss detection is as tolerant as it gets
}

func newTracer(progress chan struct{}) *tracer {
	return &tracer{progress: progress, changed: make(chan struct{}, 1)}
}

func (t *tracer) backlogFull() bool {
	return t.backlog.Load() > maxBacklog || t.frames.Load() > maxBacklogFrames
}

// hasRoom reports whether another datagram would leave without waiting for an acknowledgement.
func (t *tracer) hasRoom() bool { return !t.backlogFull() && t.backlog.Load() < t.window.Load() }

func (t *tracer) queued(bytes int) {
	t.backlog.Add(int64(bytes))
	t.frames.Add(1)
}

func (t *tracer) dequeued(bytes int) {
	backlog, frames := t.backlog.Add(-int64(bytes))+int64(bytes), t.frames.Add(-1)+1
	if backlog > maxBacklog || frames > maxBacklogFrames {
		signal(t.progress)
	}
}

// written counts a datagram that quic-go writes, and reports whether another follows at once. One with a long header may hold several
// packets, so it starts the count anew.
func (t *tracer) written(datagram []byte) (more bool) {
	const longHeader = 0x80
	if left := t.unwritten.Add(-1); left > 0 && datagram[0]&longHeader == 0 {
		return true
	} else if left != 0 {
		t.unwritten.Add(-left)
	}
	return false
}

// RecordEvent handles a qlog event.
func (t *tracer) RecordEvent(event qlogwriter.Event) {
	switch e := event.(type) {
	case qlog.PacketSent:
		t.unwritten.Add(1)
		for _, f := range e.Frames {
			if d, ok := f.Frame.(*qlog.DatagramFrame); ok {
				t.dequeued(int(d.Length))
			}
		}
	case qlog.PacketReceived:
		for _, f := range e.Frames {
			if ack, ok := f.Frame.(*qlog.AckFrame); ok && ack.HasMissingRanges() && t.onGap != nil {
				t.onGap()
			}
		}
	case qlog.DatagramDropped:
		if e.Direction == qlog.DirectionSending {
			t.dequeued(e.Raw.Length)
		}
	case qlog.MetricsUpdated:
		t.windowSize.Store(int64(e.CongestionWindow))
		t.inFlight.Store(int64(e.BytesInFlight))
		t.setWindow(e.CongestionWindow*7/8 - e.BytesInFlight)
	case qlog.PacketLost:
		t.setWindow(1) // the loss timer frees the window without reporting metrics; the next packet brings them
	case qlog.RecoveryParametersSet:
		t.trained.Store(e.TimeThreshold >= maxTimeThreshold)
		signal(t.changed)
	case qlog.CongestionStateUpdated:
		degraded := e.State != qlog.CongestionStateSlowStart
		if e.State != qlog.CongestionStateApplicationLimited && t.degraded.Load() != degraded {
			t.degraded.Store(degraded)
			signal(t.changed)
		}
	}
}

func (t *tracer) setWindow(bytes int) {
	before := t.window.Swap(int64(bytes))
	if int64(bytes) > before && before <= 2*maxBacklog {
		signal(t.progress)
	}
}

// AddProducer makes a tracer the [qlogwriter.Trace] of its connection.
func (t *tracer) AddProducer() qlogwriter.Recorder { return t }

func (t *tracer) Close() error { return nil }

// signal wakes the reader of a channel of capacity one, without waiting.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
