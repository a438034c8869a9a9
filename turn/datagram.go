package turn

import (
	"errors"
	"net"
	"time"

	"github.com/atoll-mesh/atoll/turn/frame"
)

// errorBackoff is the delay after a socket error. The read is retried until Close, because pion stops at the first error.
const errorBackoff = 50 * time.Millisecond

// udpListener wraps the clients' UDP socket, which pion reads from one goroutine.
type udpListener struct {
	net.PacketConn

	s       *Server
	request request
}

// ReadFrom returns the next valid TURN datagram.
func (d *udpListener) ReadFrom(p []byte) (int, net.Addr, error) {
	for {
		n, from, err := d.PacketConn.ReadFrom(p)
		if errors.Is(err, net.ErrClosed) || err != nil && d.s.isClosed() {
			return 0, nil, err
		}
		if err != nil {
			time.Sleep(errorBackoff)
			continue
		}
		if !frame.IsDatagram(p[:n]) {
			d.s.stats.invalid.Add(1)
			continue
		}
		if frame.IsRequest(p[:n]) && !d.s.udpLimiter.Take(d.s.now(), clientOf(from).Addr()) {
			d.s.stats.limited.Add(1)
			continue
		}
		d.request.raw = p[:n]
		return n, from, nil
	}
}

func (s *Server) isClosed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closed
}
