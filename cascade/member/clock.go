package member

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Clock is the node's judgement of its own wall clock.
type Clock interface {
	// Report is sent as [Response].Trust.
	Report() json.RawMessage
	// IsOlder reports whether more than limit has certainly passed since stamp.
	IsOlder(stamp time.Time, limit time.Duration) bool
}

// IsOtherSecret reports whether a query has reached a node that does not share the secret.
func IsOtherSecret(err error) bool { return errors.Is(err, errOtherSecret) }

// Survey queries some seeds and the members that were seen last, whether or not they admit this node. It returns one
// response for each other node of this cluster, and joins the failures.
func (l *List) Survey(ctx context.Context) (responses []Response, err error) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	query := func(addrs []netip.AddrPort) {
		for _, addr := range addrs[:min(len(addrs), seedsPerRound)] {
			wg.Go(func() {
				a, failure := SendQuery(ctx, l.cfg.Network, l.cfg.Keyring.Primary(), addr, Query{From: l.self})
				mu.Lock()
				defer mu.Unlock()
				err = errors.Join(err, failure)
				isRepeat := slices.ContainsFunc(responses, func(b Response) bool { return b.From == a.From })
				if failure == nil && a.From != l.self && !isRepeat && !l.isForeign(a.Founding) {
					responses = append(responses, a)
				}
			})
		}
	}
	query(l.known.addrs())
	seeds, _ := parseSeeds(l.cfg.Join) // the list would not have started
	for _, s := range seeds[:min(len(seeds), seedsPerRound)] {
		wg.Go(func() {
			found, _ := s.resolve(ctx, l.cfg.Resolver) // rejoin reports it
			query(found)
		})
	}
	wg.Wait()
	return responses, err
}
