package member

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// SeedClient is a node that is in no cluster yet.
type SeedClient struct {
	Network  Network
	Name     identity.Name
	Keyring  *identity.Keyring
	Join     []string
	Resolver Resolver // nil: the system's
	Folder   Folder   // nil: nothing is remembered
	Log      *slog.Logger
}

// ErrNoSeeds says that there is nobody to ask: no seeds, and no members that are remembered.
var ErrNoSeeds = errors.New("no seeds or known members to query")

// Query asks seeds and members that are remembered, all at once, and returns the first answer. It is asked before a node knows its
// own address and domain. The error joins what each said.
func (s SeedClient) Query(ctx context.Context) (Response, error) {
	if s.Resolver == nil {
		s.Resolver = net.DefaultResolver
	}
	seeds, err := parseSeeds(s.Join)
	if err != nil {
		return Response{}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	known := recall(s.Folder, s.Log).places()
	known = known[:min(len(known), seedsPerRound)]
	if len(known) == 0 && len(seeds) == 0 {
		return Response{}, ErrNoSeeds
	}
	answers := make(chan Response, 1)
	var mu sync.Mutex
	var errs []error
	var wait sync.WaitGroup
	ask := func(places []netip.AddrPort) {
		for _, addr := range places {
			wait.Go(func() {
				a, err := SendQuery(ctx, s.Network, s.Keyring.Primary(), addr, Query{From: s.Name})
				if err == nil && a.From != s.Name {
					select {
					case answers <- a:
						cancel()
					default: // another was faster
					}
					return
				}
				mu.Lock()
				defer mu.Unlock()
				errs = append(errs, err)
			})
		}
	}
	ask(known)
	for _, one := range seeds {
		wait.Go(func() { // one that is slow to resolve does not hold up the others
			found, err := one.resolve(ctx, s.Resolver)
			ask(found[:min(len(found), seedsPerRound)])
			mu.Lock()
			defer mu.Unlock()
			errs = append(errs, err)
		})
	}
	wait.Wait()
	select {
	case a := <-answers:
		return a, nil
	default:
	}
	return Response{}, errors.Join(errs...)
}

// meetPause is how long a node waits between rounds of questions.
const meetPause = 300 * time.Millisecond

// QueryWithRetry is Meet again and again, until somebody answers, nobody can, or the context ends.
func (s SeedClient) QueryWithRetry(ctx context.Context) (Response, error) {
	for {
		a, err := s.Query(ctx)
		if err == nil || errors.Is(err, ErrNoSeeds) {
			return a, err
		}
		timer := time.NewTimer(meetPause)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return a, err
		}
	}
}

// QueryAll asks every address of every seed, and returns the answers, this node's own included. The error joins those that
// are missing.
func (s SeedClient) QueryAll(ctx context.Context) ([]Response, error) {
	seeds, err := parseSeeds(s.Join)
	var answers []Response
	var mu sync.Mutex
	var wait sync.WaitGroup
	note := func(a Response, failure error) {
		mu.Lock()
		defer mu.Unlock()
		if err = errors.Join(err, failure); failure == nil {
			answers = append(answers, a)
		}
	}
	for _, one := range seeds {
		wait.Go(func() {
			found, err := one.resolve(ctx, s.Resolver)
			if len(found) == 0 {
				note(Response{}, cmp.Or(err, errors.New(one.text+" has no usable address")))
			}
			for _, addr := range found {
				wait.Go(func() { note(SendQuery(ctx, s.Network, s.Keyring.Primary(), addr, Query{From: s.Name})) })
			}
		})
	}
	wait.Wait()
	return answers, err
}

// KnowsMembers reports whether the node remembers members from an earlier run.
func (s SeedClient) KnowsMembers() bool { return len(recall(s.Folder, s.Log).places()) > 0 }
