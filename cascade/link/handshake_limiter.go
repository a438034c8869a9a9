package link

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"

	"github.com/quic-go/quic-go"
)

const (
	maxHandshakes        = 256
	maxHandshakesPerAddr = 64
)

// handshakeLimiter bounds the number of concurrent incoming handshakes.
type handshakeLimiter struct {
	mu       sync.Mutex
	total    int
	perAddr  map[netip.Addr]int
	admitted uint64
}

type releaseKey struct{}

var errTooManyHandshakes = errors.New("too many handshakes")

// acquire is called for each new connection with a validated address. The context ends with the connection.
func (g *handshakeLimiter) acquire(ctx context.Context, info *quic.ClientInfo) (context.Context, error) {
	var addr netip.Addr
	if udp, ok := info.RemoteAddr.(*net.UDPAddr); ok {
		addr = udp.AddrPort().Addr().Unmap()
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.total >= maxHandshakes || g.perAddr[addr] >= maxHandshakesPerAddr {
		return nil, errTooManyHandshakes
	}
	if g.perAddr == nil {
		g.perAddr = make(map[netip.Addr]int)
	}
	g.total++
	g.perAddr[addr]++
	g.admitted++
	release := sync.OnceFunc(func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.total--
		g.perAddr[addr]--
		if g.perAddr[addr] == 0 {
			delete(g.perAddr, addr)
		}
	})
	context.AfterFunc(ctx, release)
	return context.WithValue(ctx, releaseKey{}, release), nil
}

// release is called when a handshake has completed.
func (g *handshakeLimiter) release(ctx context.Context) {
	if release, ok := ctx.Value(releaseKey{}).(func()); ok {
		release()
	}
}
