package transfer

import (
	"context"
	"net"
	"net/http"
	"time"
)

const (
	dialTimeout = 5 * time.Second
	// StallTimeout ends a transfer in which no byte moves. A whole transfer has no limit, because a recording may be of any size.
	StallTimeout = 30 * time.Second
)

// NewTransport returns an HTTP transport for large files. It uses no proxy.
func NewTransport(dial func(ctx context.Context, network, address string) (net.Conn, error)) *http.Transport {
	return &http.Transport{
		DisableCompression: true, IdleConnTimeout: StallTimeout / 2,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, dialTimeout)
			defer cancel()
			conn, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return watchedConn{conn}, nil
		},
	}
}

// watchedConn moves both deadlines with every call, because net/http waits for the response while it still writes the request.
type watchedConn struct{ net.Conn }

func (c watchedConn) Read(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(StallTimeout)) // the read reports a closed connection
	return c.Conn.Read(p)
}

func (c watchedConn) Write(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(StallTimeout)) // the write reports a closed connection
	return c.Conn.Write(p)
}
