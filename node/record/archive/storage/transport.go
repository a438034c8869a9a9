package storage

import (
	"context"
	"net"
	"net/http"
	"time"
)

const dialTimeout = 5 * time.Second

// newTransport returns an HTTP transport for files of any size. It gives up only when no byte has moved for the time stall. It uses no proxy.
func newTransport(dial func(ctx context.Context, network, address string) (net.Conn, error), stall time.Duration) *http.Transport {
	return &http.Transport{
		DisableCompression: true, IdleConnTimeout: stall / 2,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, dialTimeout)
			defer cancel()
			conn, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return watchedConn{conn, stall}, nil
		},
	}
}

// watchedConn moves both deadlines with every call, because net/http waits for the response while it still writes the request.
type watchedConn struct {
	net.Conn
	stall time.Duration
}

func (c watchedConn) Read(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(c.stall)) // the read reports a closed connection
	return c.Conn.Read(p)
}

func (c watchedConn) Write(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(c.stall)) // the write reports a closed connection
	return c.Conn.Write(p)
}
