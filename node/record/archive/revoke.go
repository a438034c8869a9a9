package archive

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

const (
	// maxRevocations bounds the pending revocations. The oldest is dropped.
	maxRevocations  = 4096
	revocationRetry = 5 * time.Second
)

// revocation is a revocation of a holder's links that not all nodes have confirmed.
type revocation struct {
	holder  string
	missing []identity.Name // nil before the first attempt; only spreadRevocations uses it
}

// PersonalLink returns a link that [Archive.Revoke] can end.
func (a *Archive) PersonalLink(now time.Time, id, holder string) Link {
	return a.link(id, holder, now.Add(LibraryOf(a).Lifetimes().Default))
}

// Revoke ends all links of a holder, at all nodes. It never blocks.
func (a *Archive) Revoke(holder string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isRevoking(holder) || a.running.Err() != nil {
		return
	}
	if len(a.revocations) == 0 {
		a.workers.Go(a.spreadRevocations)
	}
	a.revocations = append(a.revocations[max(0, len(a.revocations)-maxRevocations+1):], &revocation{holder: holder})
	signal(a.revocationDue)
}

// isRevoking needs the lock.
func (a *Archive) isRevoking(holder string) bool {
	return slices.ContainsFunc(a.revocations, func(r *revocation) bool { return r.holder == holder })
}

// spreadRevocations repeats the pending revocations until none is left. It makes a last attempt in Close.
func (a *Archive) spreadRevocations() {
	for more := true; more; {
		sleep(a.running, revocationRetry, a.revocationDue)
		a.mu.Lock()
		pending, closing := slices.Clone(a.revocations), a.running.Err() != nil
		a.mu.Unlock()
		done := make(map[*revocation]bool)
		for _, r := range slices.Backward(pending) {
			done[r] = a.spread(r)
		}
		a.mu.Lock()
		a.revocations = slices.DeleteFunc(a.revocations, func(r *revocation) bool { return done[r] })
		more = len(a.revocations) > 0 && !closing
		a.mu.Unlock()
	}
}

func (a *Archive) spread(r *revocation) (done bool) {
	members := slices.DeleteFunc(a.cfg.Cluster.Members(), func(m member.Member) bool {
		return r.missing != nil && !slices.Contains(r.missing, m.Name)
	})
	r.missing = nil
	for _, n := range a.askAll(a.alive, members, task{Op: opRevoke, Holder: r.holder, Patient: true}, nil).absent {
		r.missing = append(r.missing, n.Node)
	}
	return r.missing == nil
}

// markRevoked writes to the spool, which serves while the store is away, and to the store, which outlives the node.
func (a *Archive) markRevoked(ctx context.Context, holder string) error {
	defer a.locator.forgetIf(func(q query) bool { return q.holder == holder })
	if a.store() == nil {
		return nil
	}
	spoolErr := a.spool.MarkRevoked(holder)
	_, err := useStore(ctx, a, func() (none struct{}, _ error) { return none, a.store().MarkRevoked(ctx, holder) })
	return errors.Join(spoolErr, err)
}

// knowsRevoked does not ask the store.
func (a *Archive) knowsRevoked(holder string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if holder == "" {
		return false
	}
	return a.isRevoking(holder) || a.store() != nil && a.spool.Revoked(holder)
}
