package dns

import (
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"slices"
	"time"
)

const (
	maxTCPConns           = 256
	maxTCPConnsPerNetwork = 16
	maxQueriesPerConn     = 100
	queryTimeout          = 10 * time.Second
)

type tcpConn struct {
	conn net.Conn
	from netip.Addr
}

func (s *Server) accept(listener net.Listener) {
	for backoff := minBackoff; ; {
		conn, err := listener.Accept()
		if err != nil {
			if !s.retry(err, &backoff) {
				return
			}
			continue
		}
		backoff = minBackoff
		from, err := netip.ParseAddrPort(conn.RemoteAddr().String())
		if c := (&tcpConn{conn: conn, from: from.Addr()}); err == nil && s.addConn(c) {
			s.done.Go(func() {
				s.serve(c)
				s.removeConn(c)
			})
		} else {
			_ = conn.Close()
		}
	}
}

// addConn registers a connection, and evicts the oldest one if a limit is reached.
func (s *Server) addConn(c *tcpConn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	s.stats.connections.Add(1)
	clientNetwork := network(c.from)
	fromNetwork := 0
	for _, other := range s.conns {
		if network(other.from) == clientNetwork {
			fromNetwork++
		}
	}
	oldest := -1
	switch {
	case fromNetwork >= maxTCPConnsPerNetwork:
		oldest = slices.IndexFunc(s.conns, func(other *tcpConn) bool { return network(other.from) == clientNetwork })
	case len(s.conns) >= maxTCPConns:
		oldest = 0
	}
	if oldest >= 0 {
		s.stats.evicted.Add(1)
		_ = s.conns[oldest].conn.Close()
		s.conns = slices.Delete(s.conns, oldest, oldest+1)
	}
	s.conns = append(s.conns, c)
	return true
}

func (s *Server) removeConn(c *tcpConn) {
	_ = c.conn.Close()
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.Index(s.conns, c); i >= 0 {
		s.conns = slices.Delete(s.conns, i, i+1)
	}
}

func (s *Server) serve(c *tcpConn) {
	b := make([]byte, maxQuerySize)
	for range maxQueriesPerConn {
		if err := c.conn.SetDeadline(time.Now().Add(queryTimeout)); err != nil {
			return
		}
		var size [2]byte
		if _, err := io.ReadFull(c.conn, size[:]); err != nil {
			return
		}
		n := int(binary.BigEndian.Uint16(size[:]))
		if n > len(b) {
			return
		}
		if _, err := io.ReadFull(c.conn, b[:n]); err != nil {
			return
		}
		reply := s.answer(time.Now(), b[:n], c.from, false)
		if reply == nil {
			return
		}
		if _, err := c.conn.Write(append(binary.BigEndian.AppendUint16(make([]byte, 0, 2+len(reply)), uint16(len(reply))), reply...)); err != nil {
			return
		}
	}
}
