// Package recordings keeps the owners of recordings in the cluster's table, applies their rules to every link, and serves them their recordings.
// ownership.go defines a record, and node/record/archive has the files.
//
// # Links and passes
//
// A link is for sharing. It may need a login, and an owner can revoke all links to a recording at once. A pass is a link token for the caller itself,
// because a video element cannot send a header and a session token must not be in a URL. It needs no login, and lasts for [PassLifetime] plus the
// length of the recording. It ends earlier with the recording's links, and with the session or host key by which it
// was fetched.
//
// Each request is judged by what the link's maker has now (guard.go). A token has no room for a person, so the table
// keeps the maker of each holder (makers.go). A link whose maker it lacks counts as the owner's, and ends when that
// leaves or is replaced: a guest's, one of an earlier release, and for a moment a new one at other nodes. The
// operator's links depend on nobody.
//
// A node whose table is incomplete opens no link. A recording without a record, such as one that a node of an earlier release has made, needs a login
// if the room that held its name at the time does. But a link made while there was a record opens only with it.
//
// # Missing recordings
//
// A recording that vanishes without a deletion loses its record after 90 days in which no node had it, if every store
// was in place when it was first missed.
//
// # Costs
//
// Records are indexed by room and user. A page of a list costs one search for each of the caller's rooms, and one lookup in the archive for each
// recording on it.
package recordings

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
)

// maxPending is far more than the recordings that one node can begin while its disk is busy.
const maxPending = 1 << 14

// The terms of the index. All but the last are prefixes.
const (
	termRoom   = "r"
	termUser   = "u"
	termFormer = "f"
	termAll    = "*"
)

func terms(r ownership) []string {
	if r.Deleted {
		return nil
	}
	all := []string{termAll}
	if r.Former != "" {
		all = append(all, termFormer+rights.Fold(r.Former))
	}
	if r.roomID() != "" {
		all = append(all, termRoom+r.Room)
	}
	if r.User != "" {
		all = append(all, termUser+rights.Fold(r.User))
	}
	return all
}

// Login has the rules, the people and their sessions: node/login. It never blocks.
type Login interface {
	permit.Login
	CheckMark(key, mark string) error
	Remember(*rights.Person)
	Track(key string)
	WatchPeople(func())
}

// Policy is what the operator has set.
type Policy struct {
	Login Login
	// MustRecord reports whether record-required names a room, and for "" whether it names any.
	MustRecord func(name string) bool
}

// Owners is a node's view of whom the recordings belong to. It is safe for concurrent use.
type Owners struct {
	rooms    *registry.Registry
	policy   Policy
	records  *table.Kind[ownership]
	absences *table.Kind[absence]
	labels   *table.Kind[label]
	ledgers  *table.Kind[ledger]
	index    *table.Index[ownership]
	holders  *table.Index[ledger]
	named    sync.Map // the keys of all owners and makers since the start, because the login cannot list who has left
	salt     string   // of new holders
	log      *slog.Logger
	warnings rate.Sometimes

	writing sync.Mutex // makes reading and changing a record one step at this node
	writer  causal.Writer

	due, peopleChanged chan struct{}
	pending            backlog[*ownership]
	pendingRequired    backlog[label]
	pendingMakers      backlog[maker]        // by holder
	failure            atomic.Pointer[error] // of the last attempt to save them
}

var spec = table.Spec[ownership]{Name: "recording", Budget: 128 << 20, Merge: mergeOwnership, Final: true}

// Open returns the owners in a table, which must not have met a peer yet.
func Open(t *table.Table, rooms *registry.Registry, log *slog.Logger) *Owners {
	o := &Owners{
		rooms: rooms, records: table.Define(t, spec), log: log, warnings: rate.Sometimes{Interval: time.Minute},
		labels: table.Define(t, labelSpec), ledgers: table.Define(t, ledgerSpec), salt: cryptorand.Text(),
		due: make(chan struct{}, 1), peopleChanged: make(chan struct{}, 1),
	}
	o.index = table.NewIndex(o.records, func(r ownership) []string {
		o.named.LoadOrStore(r.User, nil)
		return terms(r)
	})
	o.holders = table.NewIndex(o.ledgers, func(l ledger) []string {
		for _, m := range l.Holders {
			o.named.LoadOrStore(m.Key, nil)
		}
		return l.holders()
	})
	o.absences = table.Define(t, table.Spec[absence]{Name: "recording-absence", Budget: 32 << 20})
	o.writer = causal.Writer(rand.Uint32())
	return o
}

// SetPolicy must be called once, before the owners or the registry are in use.
func (o *Owners) SetPolicy(p Policy) {
	o.policy = p
	p.Login.WatchPeople(func() { signal(o.peopleChanged) })
	o.rooms.SetBequest(o.bequeath)
}

// remember returns how a record names a user who gets something now.
func (o *Owners) remember(user *rights.Person) rights.Ref {
	if user.Key() == "" {
		return rights.Ref{}
	}
	o.policy.Login.Remember(user)
	return rights.Ref{Key: user.Key(), Tenure: o.policy.Login.Standing(user.Key()).Tenure}
}

// Note gives a recording that has begun to a stored room, else to a host. The first keeps it, but a host's recording
// joins a room of that host. Note never blocks, and may be repeated at any node.
func (o *Owners) Note(id, roomID string, host *rights.Person) {
	owner := o.remember(host)
	if owner.Key == "" && roomID == "" {
		return
	}
	r := ownership{Room: roomID, Heir: Heir{User: owner.Key, Tenure: &owner.Tenure}}
	if room := o.roomOf(r); room != nil {
		r.Heir = heirOf(*room)
	}
	o.pending.add(id, &r, func(first, later *ownership) *ownership { return new(first.Claim(*later)) })
	signal(o.due)
}

// claimed returns a record with what a meeting has reported.
func (o *Owners) claimed(id string, claim *ownership) ownership {
	if before, known := o.records.Get(id); known {
		return before.Claim(*claim)
	}
	return *claim
}

// Run writes what meetings report, until ctx ends.
func (o *Owners) Run(ctx context.Context) {
	defer o.writePending()
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-o.due:
		case <-retry:
		}
		retry = o.writePending()
	}
}

// writePending returns when to try again, or nil.
func (o *Owners) writePending() (retry <-chan time.Time) {
	err := o.pendingRequired.flush(o.saveRequired) // first, so that no owner can delete such a recording
	if err == nil {
		err = o.pending.flush(o.saveClaims)
	}
	err = errors.Join(err, o.pendingMakers.flush(o.saveMakers))
	o.failure.Store(&err)
	if err == nil {
		return nil
	}
	o.warnings.Do(func() { o.log.Warn("cannot save whose a recording or a link is; it is tried again", "error", err) })
	return time.After(registry.RetryInterval)
}

func (o *Owners) saveClaims(claims map[string]*ownership) error {
	changes := make(map[string]ownership)
	for id, claim := range claims {
		changes[id] = o.claimed(id, claim) // also unchanged, because it may be unsaved
	}
	return o.records.PutAll(changes)
}

// Unsaved returns why the owners of some recordings or links are not on the disk, or nil.
func (o *Owners) Unsaved() error {
	failure, lost := o.failure.Load(), o.pending.lost()+o.pendingRequired.lost()+o.pendingMakers.lost()
	switch {
	case failure != nil && *failure != nil:
		return fmt.Errorf("they are waiting: %w", *failure)
	case lost > 0:
		return fmt.Errorf("%d were lost since the start, because too many were waiting", lost)
	}
	return nil
}

// update changes a recording, and returns the result.
func (o *Owners) update(priority table.Priority, id string, change func(ownership) ownership) (ownership, error) {
	o.writing.Lock()
	defer o.writing.Unlock()
	r, ok := o.get(id)
	if !ok {
		return r, errNotFound
	}
	r = change(r).Succeed(r, o.writer)
	return r, o.records.With(priority).Put(id, r)
}

// Forget drops the owner and the rules of a recording that has been deleted. What fails is left to
// [Owners.ForgetMissing].
func (o *Owners) Forget(id string) {
	if err := o.forget(registry.User, id); err != nil {
		o.log.Warn("cannot forget the owner of a deleted recording", "recording", id, "error", err)
	}
}

func (o *Owners) forget(by registry.Author, id string) (err error) {
	if _, ok := o.records.Get(id); ok {
		err = o.records.With(by.Withdrawal()).Put(id, ownership{Deleted: true})
	}
	if err != nil {
		return err
	}
	return o.forgetLabels(by.Withdrawal(), id)
}

func (o *Owners) get(id string) (ownership, bool) {
	r, ok := o.records.Get(id)
	return o.settled(id, r), ok && !r.Deleted
}

func (o *Owners) roomOf(r ownership) *stored.Room {
	if room, ok := o.rooms.Get(r.roomID()); ok {
		return &room
	}
	return nil
}

// find returns up to limit recordings that have any of the terms and are wanted, the newest first. It continues after
// the ID after, unless that is "".
func (o *Owners) find(after string, limit int, isWanted func(ownership) bool, terms ...string) (all []ownership) {
	for _, term := range terms {
		for id, r := range o.index.Find(term, after) {
			i, isListed := slices.BinarySearchFunc(all, id, func(r ownership, id string) int { return strings.Compare(id, r.ID) })
			if i >= limit {
				break
			}
			r = o.settled(id, r)
			if !isListed && isWanted(r) {
				all = slices.Insert(all[:min(len(all), limit-1)], i, r)
			}
		}
	}
	return all
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
