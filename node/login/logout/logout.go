// Package logout keeps the sessions that have ended in the cluster's table, so that every node refuses their tokens, also after a restart.
//
// There is one record for each user who has logged out. Its key is a hash of the user's, and its value a
// [revocation.List]. It goes when all its sessions began before the table's horizon. A token lasts a day, but a
// connection keeps its user for longer, so every session of that age counts as ended.
package logout

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/login/logout/revocation"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

// minNotifyInterval bounds what a stream of logouts costs the open meetings.
const minNotifyInterval = 500 * time.Millisecond

// Config connects [Records] to their node.
type Config struct {
	Table  *table.Table
	Expiry *expiry.Guard
	// IsComplete reports whether a record that the table lacks is known not to exist.
	IsComplete func() bool
	Log        *slog.Logger
}

// Records are a node's view of the logouts. They are safe for concurrent use.
type Records struct {
	cfg      Config
	lists    *table.Kind[revocation.List]
	opened   time.Time
	changed  chan struct{}
	warnings rate.Sometimes
}

var spec = table.Spec[revocation.List]{
	Name: "logout", Budget: 32 << 20, Priority: table.Withdrawal, Merge: revocation.Merge,
	IsExpired: func(l revocation.List, before time.Time) bool { return collapse(l).Before <= before.Unix() },
}

// The errors of [Records.End], in words for the user.
var (
	errUnsaved = errors.New("the session has ended, but the node could not save that, so a restart may undo it")
	errRefused = errors.New("the node cannot record the logout, so the session stays valid")
)

// collapse returns the shortest list that has all sessions of l.
func collapse(l revocation.List) revocation.List {
	before := l.Before
	for _, s := range l.Ended {
		before = max(before, s.Since+1)
	}
	return revocation.List{Before: before}
}

// Open returns the logouts in a table, which must not have met a peer yet.
func Open(cfg Config) *Records {
	r := &Records{
		cfg: cfg, lists: table.Define(cfg.Table, spec), opened: time.Now(), changed: make(chan struct{}, 1),
		warnings: rate.Sometimes{Interval: time.Minute},
	}
	r.lists.Watch(func() {
		select {
		case r.changed <- struct{}{}:
		default:
		}
	})
	return r
}

func keyOf(user string) string {
	sum := sha256.Sum256([]byte(user))
	return hex.EncodeToString(sum[:16])
}

// Of returns the ended sessions of a user.
func (r *Records) Of(user string) revocation.List {
	list, _ := r.lists.Get(keyOf(user))
	list.Before = max(list.Before, time.Now().Add(-replica.Horizon).Unix())
	return list
}

// Covers reports whether the node would have heard of the end of a session that began at a Unix time. While its table is incomplete, that holds
// only for those that began after its start.
func (r *Records) Covers(since int64) bool { return since >= r.opened.Unix() || r.cfg.IsComplete() }

// End ends a session of a user. It waits for the disk, but not for other nodes. While the budget is used up, the
// user's earlier sessions end too.
func (r *Records) End(user string, s revocation.Session) error {
	list, _ := r.lists.Get(keyOf(user))
	list = list.End(s, r.cfg.Expiry.Now())
	if usage := r.lists.Usage(); usage.Bytes >= usage.Budget {
		list = collapse(list)
	}
	return r.put(user, list)
}

// EndBefore ends all sessions and JWTs of a user that date from before a Unix time. It waits for the disk.
func (r *Records) EndBefore(user string, before int64) error {
	list, _ := r.lists.Get(keyOf(user))
	return r.put(user, revocation.Merge(list, revocation.List{Before: before}))
}

// EndedBefore returns the time before which a user's JWTs have ended, or 0. Unlike a session, no JWT ends by its age.
func (r *Records) EndedBefore(user string) int64 {
	list, _ := r.lists.Get(keyOf(user))
	return list.Before
}

func (r *Records) put(user string, list revocation.List) error {
	err := r.lists.Put(keyOf(user), list)
	switch {
	case errors.Is(err, table.ErrNotDurable): // the table logs that, and keeps trying
		return errUnsaved
	case err != nil:
		r.warnings.Do(func() { r.cfg.Log.Warn("cannot record a logout; the session stays valid", "error", err) })
		return errRefused
	}
	return nil
}

// Run calls changed after sessions have ended at any node, until ctx ends.
func (r *Records) Run(ctx context.Context, changed func()) {
	changes, pause := r.changed, (<-chan time.Time)(nil)
	for {
		select {
		case <-ctx.Done():
			return
		case <-changes:
			changed()
			changes, pause = nil, time.After(minNotifyInterval)
		case <-pause:
			changes = r.changed
		}
	}
}
