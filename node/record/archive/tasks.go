package archive

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/archive/storage"
)

const (
	// lookupTimeout is short, so that a store that hangs delays little that the spools can serve.
	lookupTimeout  = 2 * time.Second
	patientTimeout = 10 * time.Second
	// slowPeriod is how long lookups that are not patient leave a store alone after it has timed out.
	slowPeriod  = 5 * time.Second
	listTimeout = 20 * time.Second
)

// The operations of a task.
const (
	opFind   = "find"   // the copies of ID, and whether the links of Holder are revoked
	opList   = "list"   // all copies
	opSettle = "settle" // the plan for ID has a step for the peer
	opDelete = "delete"
	opRevoke = "revoke" // the links of Holder
	opRead   = "read"   // the file Kind of the copy Tag of ID, from Offset on
)

type task struct {
	Op     string        `json:"op"`
	From   identity.Name `json:"from"`
	ID     string        `json:"id,omitempty"`
	Tag    string        `json:"tag,omitempty"`
	Holder string        `json:"holder,omitempty"`
	Kind   catalog.Kind  `json:"kind,omitempty"`
	Offset int64         `json:"offset,omitempty"`
	// Digest is that of the asker's store. A peer with the same leaves its stored copies out of a listing.
	Digest string `json:"digest,omitempty"`
	// Patient waits for a slow store.
	Patient bool `json:"patient,omitempty"`
	// Own says that the recording to delete is known to be this cluster's, even if no record of it can be read.
	Own bool `json:"own,omitempty"`
	// Recall asks a deletion to report what earlier attempts have removed too.
	Recall bool `json:"recall,omitempty"`
}

// timeout is how long the node that performs the task may take.
func (t task) timeout() time.Duration {
	switch {
	case t.Op == opList:
		return listTimeout
	case t.Op == opDelete, t.Patient:
		return patientTimeout
	}
	return lookupTimeout
}

type reply struct {
	Copies   []reconcile.Copy `json:"copies,omitempty"`
	Deleted  []string         `json:"deleted,omitempty"`
	Withheld []string         `json:"withheld,omitempty"` // recordings of rooms that the asker may not carry
	Inside   []identity.Name  `json:"inside,omitempty"`   // the nodes that may carry the first of those
	Writing  bool             `json:"writing,omitempty"`  // of any copy, also a withheld one
	Revoked  bool             `json:"revoked,omitempty"`
	Digest   string           `json:"digest,omitempty"`
	Failure  string           `json:"failure,omitempty"` // the rest may be incomplete

	Foreign    map[string]string `json:"foreign,omitempty"`    // by ID, the origin of a recording that is another cluster's
	Unreadable map[string]string `json:"unreadable,omitempty"` // by ID, why a file of the recording cannot be read
	// Removed says that the node has deleted files of the recording, now or as task.Recall asks. Copies then has one of them, if it is known.
	Removed bool `json:"removed,omitempty"`

	unanswered bool // the asker has made up Failure
}

const routePath = "/v1/recordings"

// Serve answers the tasks of peers. It uses no [rpc.Route], because the response to opRead is a file.
func (a *Archive) Serve(mux rpc.Mux) {
	serve := func(w http.ResponseWriter, r *http.Request) { a.servePeer(w, r, rpc.Peer(r)) }
	mux.Handle("POST "+routePath, http.HandlerFunc(serve))
}

func (a *Archive) servePeer(w http.ResponseWriter, r *http.Request, from identity.Name) {
	var t task
	if !rpc.Read(w, r, &t) {
		return
	}
	t.From = from
	ctx := r.Context()
	if t.Op == opDelete || t.Op == opRevoke { // these hold even if the peer has stopped waiting
		ctx = context.WithoutCancel(ctx)
	}
	content, err := a.content(ctx, t)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	defer func() { _ = content.Close() }()
	if _, err := io.Copy(w, content); err != nil {
		panic(http.ErrAbortHandler) // the peer must not take a part of the file for all of it
	}
}

// content returns the file that a task reads, or else its reply as JSON.
func (a *Archive) content(ctx context.Context, t task) (io.ReadCloser, error) {
	if t.Op != opRead {
		response, err := json.Marshal(a.perform(ctx, t))
		return io.NopCloser(bytes.NewReader(response)), err
	}
	isReadable := t.Kind == catalog.Video || t.Kind == catalog.Tracks || t.Kind == catalog.Timeline
	if !isReadable || t.Offset < 0 {
		return nil, errors.New("invalid read")
	}
	isWanted := func(c reconcile.Copy) bool {
		return c.Tag == t.Tag && c.State != reconcile.Writing && c.State != reconcile.Finishing
	}
	var held reply
	if a.store() != nil && catalog.ValidID(t.ID) {
		held = a.disclose(t.From, reply{Copies: a.spooled(t.ID), Deleted: a.spool.Deleted(t.ID)})
	}
	if !slices.ContainsFunc(held.Copies, isWanted) { // only then does the store have to be up
		held = a.perform(ctx, task{Op: opFind, From: t.From, ID: t.ID, Patient: true})
	}
	i := slices.IndexFunc(held.Copies, isWanted)
	if i < 0 || len(held.Deleted) > 0 {
		return nil, ErrNotFound
	}
	return a.openOwn(ctx, held.Copies[i].Record, t.Kind, t.Offset)
}

func (a *Archive) perform(ctx context.Context, t task) (r reply) {
	ctx, cancel := context.WithTimeout(ctx, t.timeout())
	defer cancel()
	var err error
	switch {
	case t.Op == opList:
		r, err = a.holdings(ctx, task{Digest: t.Digest, Patient: true})
		for i, c := range r.Copies {
			if c.State == reconcile.Stored { // the notes would be most of a listing
				r.Copies[i].Version = catalog.Version
				r.Copies[i].Heard = nil
			}
		}
	case (t.Holder != "" || t.Op == opRevoke) && !catalog.ValidHolder(t.Holder):
		err = errors.New("invalid holder")
	case t.Op == opRevoke:
		err = a.markRevoked(ctx, t.Holder)
	case !catalog.ValidID(t.ID):
		err = errors.New("invalid ID")
	case t.Op == opFind:
		r, err = a.holdings(ctx, task{ID: t.ID, Holder: t.Holder, Patient: t.Patient})
		r.Revoked = r.Revoked || a.knowsRevoked(t.Holder)
	case t.Op == opSettle:
		a.wake(t.ID)
	case t.Op == opDelete:
		r, err = a.deletions.purge(ctx, t.ID, t.Own)
		if t.Recall && len(r.Copies) == 0 {
			r = a.deletions.recall(t.ID)
		}
	default:
		err = errors.New("unknown operation")
	}
	if err != nil {
		r.Failure = err.Error()
	}
	return a.disclose(t.From, r)
}

// holdings returns what this node has of the task's recording, or of all. If the store fails, that is what the spool has.
func (a *Archive) holdings(ctx context.Context, t task) (r reply, err error) {
	if a.store() == nil {
		return reply{}, nil
	}
	// A copy enters the store before it leaves the spool, so in this order it cannot be missed.
	spooled := a.spooled(t.ID)
	if !t.Patient && time.Now().UnixNano() < a.slowUntil.Load() {
		err = fmt.Errorf("%s does not answer", a.store())
	} else if r, err = useStore(ctx, a, func() (reply, error) { return a.stored(ctx, t) }); err == nil {
		a.slowUntil.Store(0)
	} else if t.ID != "" && errors.Is(err, context.DeadlineExceeded) {
		a.slowUntil.Store(time.Now().Add(slowPeriod).UnixNano())
	}
	r.Copies = append(r.Copies, spooled...)
	r.Deleted = append(r.Deleted, a.spool.Deleted(t.ID)...)
	for _, c := range a.deletions.copies(t.ID) { // their video may be gone while other files are not
		r.Copies = append(r.Copies, c)
		r.Deleted = append(r.Deleted, c.ID)
	}
	return r, err
}

func (a *Archive) spooled(id string) []reconcile.Copy {
	copies := a.spool.Copies(id)
	a.countFailures(copies)
	return copies
}

func (a *Archive) stored(ctx context.Context, t task) (r reply, err error) {
	store := a.store()
	if t.Holder != "" { // first, so that no copy is reported without the answer
		if r.Revoked, err = store.Revoked(ctx, t.Holder); err != nil {
			return r, err
		}
	}
	id := t.ID
	index, err := store.Index(ctx, id)
	if err != nil {
		return r, err
	}
	r.Digest = index.Digest()
	if r.Digest == t.Digest {
		return r, nil
	}
	records, unreadable, err := store.Records(ctx, index)
	if err != nil {
		return r, err
	}
	r.Foreign = a.ownership.foreign(records)
	r.Unreadable = reasons(unreadable)
	for _, record := range records {
		r.Copies = append(r.Copies, reconcile.Copy{Record: record, Holder: a.self, State: reconcile.Stored})
	}
	a.countFailures(r.Copies)
	if id == "" {
		noteUnreadable(a, r.Unreadable)
		return r, nil
	}
	deleted, err := store.Deleted(ctx, id)
	if deleted {
		r.Deleted = []string{id}
	}
	if i := slices.IndexFunc(unreadable, storage.Unreadable.Passing); i >= 0 && err == nil {
		err = fmt.Errorf("read from %s: %w", store, unreadable[i])
	}
	return r, err
}

// disclose withholds what the region bindings keep from a node. A node outside a room's regions may know of the copies that it wrote itself, before
// the room was bound, but not of others in a store that it shares.
func (a *Archive) disclose(to identity.Name, r reply) reply {
	policy := a.cfg.Cluster.Policy()
	r.Copies = slices.DeleteFunc(r.Copies, func(c reconcile.Copy) bool {
		r.Writing = r.Writing || c.State == reconcile.Writing
		area := policy.Area(c.Room)
		allowed := area.Has(to) && area.Has(a.cfg.Self)
		if c.Node == a.self {
			allowed = area.Has(to) || to == a.cfg.Self
		}
		if !allowed {
			if r.Withheld == nil {
				r.Inside = a.namesIn(area)
			}
			r.Withheld = append(r.Withheld, c.ID)
		}
		return !allowed
	})
	return r
}

func (a *Archive) namesIn(area binding.Area) (names []identity.Name) {
	for _, m := range a.cfg.Cluster.Members() {
		if area.Has(m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}
