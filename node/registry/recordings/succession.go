package recordings

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

const (
	// settleInterval is for records that arrive after their owner has left.
	settleInterval = time.Minute
	// settleRest bounds the share of time that a stream of changes takes.
	settleRest = 10
	// settleSpread lets one node revoke a holder before the others would, because each revocation asks every node.
	settleSpread = 500 * time.Millisecond
)

// settled returns a record of the table as it must be after departures.
func (o *Owners) settled(id string, r ownership) ownership {
	r.ID = id
	if r.User == "" || !o.rooms.IsComplete() {
		return r
	}
	return r.Settle(o.policy.Login.Standing(r.User), o.roomOf(r))
}

// Transfer gives a successor the recordings that the last person with the key former has left behind, and returns their
// number. Those of a stored room follow that room instead. It may be repeated, and success means that it is on a disk.
func (o *Owners) Transfer(former string, successor rights.Ref) (moved int, err error) {
	if !o.rooms.IsComplete() {
		return 0, registry.ErrIncomplete
	}
	o.writing.Lock()
	defer o.writing.Unlock()
	changes := make(map[string]ownership)
	standing := o.policy.Login.Standing(former)
	for _, term := range []string{termUser + rights.Fold(former), termFormer + rights.Fold(former)} {
		for id, r := range o.index.Find(term, "") {
			_, isDone := changes[id]
			r = o.settled(id, r)
			isLeft := r.User == "" && standing.IsLastDeparture(r.Departure)
			if r.User == former && standing.Status == rights.Suspended { // an account that no node knows cannot leave
				isLeft, r.Former = true, former
			}
			if isDone || rights.Fold(r.Former) != rights.Fold(former) {
				continue
			}
			if isLeft && successor.Key != "" && o.roomOf(r) == nil {
				r = r.PassTo(successor).Succeed(r, o.writer)
				moved++
			}
			changes[id] = r // also unchanged, because an earlier attempt may be unsaved
		}
	}
	return moved, o.records.With(table.Operator).PutAll(changes)
}

// bequeath is a [registry.Bequest]. It puts unchanged records too, which an earlier attempt may have left unsaved.
func (o *Owners) bequeath(priority table.Priority, rooms ...stored.Room) error {
	o.writing.Lock()
	defer o.writing.Unlock()
	changes, required := make(map[string]ownership), make(map[string]label)
	pending := o.pending.snapshot()
	for _, room := range rooms {
		host := room.Host
		if registry.CauseOf(o.policy.Login, room) == registry.MakerDenied { // a deletion must not revive its links
			host++
		}
		inherit := func(id string, r ownership) {
			r = o.settled(id, r)
			r.Host = max(r.Host, host)
			changes[id] = r.Inherit(room).endLinksOf(r.Heir).Succeed(r, o.writer)
			if o.policy.MustRecord(room.Name) {
				required[id] = label{IsRequired: true}
			}
		}
		for id, claim := range pending {
			if r := o.claimed(id, claim); r.roomID() == room.ID {
				inherit(id, r)
			}
		}
		for id, r := range o.index.Find(termRoom+room.ID, "") {
			inherit(id, r)
		}
	}
	return errors.Join(o.saveRequired(required), o.records.With(priority).PutAll(changes))
}

// WriteDepartures stores what every read derives, for the sake of an earlier release, until ctx ends. revoke is
// node/record/archive's.
func (o *Owners) WriteDepartures(ctx context.Context, revoke func(holder string)) {
	for sleep(ctx, rand.N(settleSpread), nil) {
		began := time.Now()
		if err := o.writeDepartures(revoke); err != nil {
			o.log.Warn("cannot save that owners of recordings have left; it is tried again", "error", err)
		}
		sleep(ctx, settleRest*time.Since(began), nil)
		sleep(ctx, settleInterval, o.peopleChanged)
	}
}

func (o *Owners) writeDepartures(revoke func(holder string)) error {
	if !o.rooms.IsComplete() {
		return nil
	}
	var departed []string
	for name := range o.named.Range {
		if key, _ := name.(string); o.policy.Login.Standing(key).Tenure > 0 {
			departed = append(departed, key)
		}
	}
	o.writing.Lock()
	defer o.writing.Unlock()
	changes, revoked := make(map[string]ownership), make(map[string]maker)
	for _, key := range departed {
		for id, r := range o.index.Find(termUser+rights.Fold(key), "") {
			if after := o.settled(id, r); after.User == "" {
				changes[id] = after
			}
		}
		l, _ := o.ledgers.Get(ledgerKey(key))
		for holder, m := range l.Holders {
			if !m.IsRevoked && m.HasLeft(o.policy.Login.Standing(key)) {
				revoke(holder)
				m.IsRevoked = true
				revoked[holder] = m
			}
		}
	}
	return errors.Join(o.records.With(table.Withdrawal).PutAll(changes), o.saveMakers(revoked))
}

// sleep ends early with a signal, and reports whether ctx goes on.
func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	select {
	case <-ctx.Done():
	case <-wake:
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
