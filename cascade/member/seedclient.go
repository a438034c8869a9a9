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

// SeedClient queries seeds for a node that has not joined a cluster yet.
type SeedClient struct {
	Network  Network
	Name     identity.Name
	Keyring  *identity.Keyring
	Join     []string
	Resolver Resolver // nil: the system resolver
	Folder   Folder   // nil: no stored members
	Log      *slog.Logger
	// Oldest and Newest, if set, make Query treat a response without a common protocol version as a [Refusal].
	Oldest, Newest uint16
	// Prefer, if set, makes Query return a response that it rejects only if no other comes.
	Prefer func(Response) bool
}

// ErrNoSeeds is returned when there are neither seeds nor stored members.
var ErrNoSeeds = errors.New("no seeds or known members to query")

// Query queries the seeds and stored members in parallel, and returns the first response. A node uses it to learn its own address and
// domain. The error joins those of all attempts.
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
	known := loadKnownMembers(s.Folder, s.Log).addrs()
	known = known[:min(len(known), seedsPerRound)]
	if len(known) == 0 && len(seeds) == 0 {
		return Response{}, ErrNoSeeds
	}
	responses := make(chan Response, 1)
	var mu sync.Mutex
	var fallback Response
	var errs []error
	var wg sync.WaitGroup
	query := func(addrs []netip.AddrPort) {
		for _, addr := range addrs {
			wg.Go(func() {
				a, err := SendQuery(ctx, s.Network, s.Keyring.Primary(), addr, Query{From: s.Name})
				if err == nil {
					err = s.checkVersion(a)
				}
				isPeer := err == nil && a.From != s.Name
				if isPeer && (s.Prefer == nil || s.Prefer(a)) {
					select {
					case responses <- a:
						cancel()
					default: // another response came first
					}
					return
				}
				mu.Lock()
				defer mu.Unlock()
				errs = append(errs, err)
				if isPeer {
					fallback = a
				}
			})
		}
	}
	query(known)
	for _, seed := range seeds {
		wg.Go(func() { // a seed that resolves slowly does not delay the others
			found, err := seed.resolve(ctx, s.Resolver)
			query(found[:min(len(found), seedsPerRound)])
			mu.Lock()
			defer mu.Unlock()
			errs = append(errs, err)
		})
	}
	wg.Wait()
	select {
	case a := <-responses:
		return a, nil
	default:
	}
	if fallback.From != "" {
		return fallback, nil
	}
	return Response{}, errors.Join(errs...)
}

// impliedVersion is the protocol version of a response that has RPC but names no versions.
const impliedVersion = 18

func (s SeedClient) checkVersion(a Response) error {
	if s.Newest == 0 {
		return nil
	}
	peer := Member{Name: a.From, Addr: a.Addr, Meta: Meta{Oldest: a.Oldest, Newest: a.Newest}}
	if a.Newest == 0 && a.RPC {
		peer.Newest = impliedVersion
	}
	own := Meta{Oldest: s.Oldest, Newest: s.Newest}
	if r, refused := own.refusal(peer); refused {
		return r
	}
	return nil
}

const queryRetryInterval = 300 * time.Millisecond

// QueryWithRetry repeats Query until a node responds, there are no seeds, or the context ends.
func (s SeedClient) QueryWithRetry(ctx context.Context) (Response, error) {
	var last error
	for {
		a, err := s.Query(ctx)
		_, refused := errors.AsType[Refusal](err)
		if err == nil || refused || errors.Is(err, ErrNoSeeds) {
			return a, err
		}
		if !IsOtherSecret(last) { // which says more than the timeout of the last attempt
			last = err
		}
		timer := time.NewTimer(queryRetryInterval)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return a, last
		}
	}
}

// QueryAll queries every address of every seed, and returns the responses, including this node's own. The error joins the failures.
func (s SeedClient) QueryAll(ctx context.Context) ([]Response, error) {
	seeds, err := parseSeeds(s.Join)
	var responses []Response
	var mu sync.Mutex
	var wg sync.WaitGroup
	collect := func(a Response, failure error) {
		mu.Lock()
		defer mu.Unlock()
		if err = errors.Join(err, failure); failure == nil {
			responses = append(responses, a)
		}
	}
	for _, seed := range seeds {
		wg.Go(func() {
			found, err := seed.resolve(ctx, s.Resolver)
			if len(found) == 0 {
				collect(Response{}, cmp.Or(err, errors.New(seed.text+" has no usable address")))
			}
			for _, addr := range found {
				wg.Go(func() { collect(SendQuery(ctx, s.Network, s.Keyring.Primary(), addr, Query{From: s.Name})) })
			}
		})
	}
	wg.Wait()
	return responses, err
}

// KnowsMembers reports whether members are stored from an earlier run.
func (s SeedClient) KnowsMembers() bool { return len(s.Known()) > 0 }

// Known returns the names and addresses of those members.
func (s SeedClient) Known() []Member { return loadKnownMembers(s.Folder, s.Log).members() }

// Addrs returns the addresses of the seeds that resolve.
func (s SeedClient) Addrs(ctx context.Context) (all []netip.AddrPort) {
	seeds, _ := parseSeeds(s.Join) // the list reports both errors
	for _, seed := range seeds {
		found, _ := seed.resolve(ctx, s.Resolver)
		all = append(all, found...)
	}
	return all
}
