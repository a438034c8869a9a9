package rtmp

import (
	"context"
	"net"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxUnsentBytes makes a write block soon when nothing gets through. The kernel would take megabytes first.
const maxUnsentBytes = 128 << 10

// target is a URL in the parts that RTMP needs.
type target struct {
	scheme        string
	host, address string // without and with the port
	app, key      string
}

// parseTarget splits the path as ffmpeg does, for which services document their URLs: the application is the first
// segment, or the first two if more follow. A slash in the key's query splits nothing.
func parseTarget(url string) (t target) {
	t.scheme, url, _ = strings.Cut(url, "://")
	t.address, url, _ = strings.Cut(url, "/")
	t.app, t.key, _ = strings.Cut(url, "/")
	if instance, key, found := strings.Cut(t.key, "/"); found && !strings.ContainsAny(instance, ":?") {
		t.app += "/" + instance
		t.key = key
	}
	if _, _, err := net.SplitHostPort(t.address); err != nil {
		t.address += map[string]string{"rtmp": ":1935", "rtmps": ":443"}[t.scheme]
	}
	t.host, _, _ = net.SplitHostPort(t.address)
	return t
}

type dialer func(ctx context.Context, address string) (net.Conn, error)

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	d := net.Dialer{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsentBytes) // a sandbox may lack it
		})
	}}
	return d.DialContext(ctx, "tcp", address)
}
