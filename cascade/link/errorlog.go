package link

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// maxLogKeys bounds the pairs of peer and kind that errorLog remembers.
const maxLogKeys = 4096

// errorLog logs errors with other nodes, once a minute for each peer and kind.
type errorLog struct {
	log *slog.Logger

	mu     sync.Mutex
	limits map[logKey]*rate.Sometimes
}

type logKey struct {
	kind string
	peer identity.Name // empty for all unauthenticated senders together
}

func (l *errorLog) limit(key logKey) *rate.Sometimes {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.limits[key] == nil {
		if l.limits == nil || len(l.limits) >= maxLogKeys {
			l.limits = make(map[logKey]*rate.Sometimes)
		}
		l.limits[key] = &rate.Sometimes{Interval: time.Minute}
	}
	return l.limits[key]
}

func (l *errorLog) warn(kind string, peer identity.Name, addr net.Addr, err error) {
	l.limit(logKey{kind, peer}).Do(func() {
		args := []slog.Attr{slog.String("kind", kind)}
		if peer != "" {
			args = append(args, slog.String("peer", string(peer)))
		}
		if addr != nil {
			args = append(args, slog.String("address", addr.String()))
		}
		l.log.LogAttrs(context.Background(), slog.LevelWarn, "link error", append(args, slog.Any("error", err))...)
	})
}
