package participant

import (
	"net"
	"os"
	"sync"
	"time"
)

// recordPipe is the net.PacketConn that DTLS uses. It reads the records that the transport has demultiplexed, and
// writes to ICE. Once muted it discards writes, so that a participant can vanish without an alert.
type recordPipe struct {
	t             *Transport
	local, remote net.Addr // of the first pair
	in            chan []byte
	ended         chan struct{}
	once          sync.Once

	mu      sync.Mutex
	expired chan struct{} // closed when the read deadline passes; DTLS interrupts its reads with it
	timer   *time.Timer
}

func newRecordPipe(t *Transport) *recordPipe {
	return &recordPipe{t: t, in: make(chan []byte, 32), ended: make(chan struct{}), expired: make(chan struct{})}
}

// push queues a record for DTLS, or drops it if 32 are queued.
func (p *recordPipe) push(b []byte) {
	select {
	case p.in <- append([]byte(nil), b...):
	default:
	}
}

func (p *recordPipe) close() { p.once.Do(func() { close(p.ended) }) }

func (p *recordPipe) ReadFrom(b []byte) (int, net.Addr, error) {
	p.mu.Lock()
	expired := p.expired
	p.mu.Unlock()
	select {
	case <-expired:
		return 0, nil, os.ErrDeadlineExceeded
	default:
	}
	select {
	case <-expired:
		return 0, nil, os.ErrDeadlineExceeded
	case r := <-p.in:
		return copy(b, r), p.remote, nil
	case <-p.ended:
		return 0, nil, net.ErrClosed
	}
}

func (p *recordPipe) WriteTo(b []byte, _ net.Addr) (int, error) {
	if p.t.muted.Load() {
		return len(b), nil
	}
	return p.t.uplink.Load().write(b)
}

func (p *recordPipe) LocalAddr() net.Addr { return p.local }

// Close closes only the DTLS side, and leaves ICE running.
func (p *recordPipe) Close() error {
	p.close()
	return nil
}

// SetReadDeadline also applies to pending reads.
func (p *recordPipe) SetReadDeadline(at time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer != nil && !p.timer.Stop() {
		<-p.expired // the timer has fired: wait for it before inspecting the channel
	}
	p.timer = nil
	select {
	case <-p.expired:
		p.expired = make(chan struct{})
	default:
	}
	switch wait := time.Until(at); {
	case at.IsZero():
	case wait <= 0:
		close(p.expired)
	default:
		expired := p.expired
		p.timer = time.AfterFunc(wait, func() { close(expired) })
	}
	return nil
}

// SetDeadline sets the read deadline: writes never block.
func (p *recordPipe) SetDeadline(at time.Time) error { return p.SetReadDeadline(at) }

// SetWriteDeadline does nothing: writes never block.
func (p *recordPipe) SetWriteDeadline(time.Time) error { return nil }
