package archive

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/record/archive/spool"
	"github.com/atoll-mesh/atoll/node/record/archive/storage"
	"github.com/atoll-mesh/atoll/node/record/render"
)

const (
	defaultLinkLifetime = 7 * 24 * time.Hour
	probeInterval       = 2 * time.Second
)

var (
	errNoStore = errors.New("this node has no store for recordings")
	errClosed  = errors.New("the node is stopping")
)

// Config describes the store and the node.
type Config struct {
	Settings // at the start

	Spool   string // a folder of this node alone
	Domain  string
	Origins Origins // nil if only the current ones count

	// OnStored is called at the node that has stored a recording, and again if a late part has changed it. OnDeleted is called at the node that was
	// asked to delete one, or that found it over a limit, once the files are gone. Either may be nil.
	OnStored, OnDeleted func(Entry)
	Export              Exporter // nil without ffmpeg
	Guard               Guard    // nil if every valid link opens
	// Title returns that of a recording, or "". It may be nil.
	Title func(id string) string

	// Audit gets the accesses to files, before they are sent, and the deletions. HolderOf says for whom a link was made, and may be nil.
	Audit    audit.Func
	HolderOf func(sharelink.Grant) (audit.Party, bool)
	// SourceOf returns the holder whose revocation ends the links of a holder. It may be nil.
	SourceOf func(holder string) string

	Self    identity.Name
	Expiry  *expiry.Guard
	Keyring *identity.Keyring
	Cluster Cluster
	Network member.Network
	// Origin returns the origin at which browsers reach a member, or "" for its IP address. If it is nil, the member's node URL counts.
	Origin func(member.Member) string
	Log    *slog.Logger
}

// Location is a folder, a bucket, or neither.
type Location struct {
	Folder string
	S3     *S3
}

// S3 names a bucket.
type S3 = storage.S3

// Role is a source of temporary credentials for S3.
type Role = storage.Role

// Exporter converts a recording.
type Exporter interface {
	Export(ctx context.Context, kind render.Kind, src render.Source, dst string) error
}

// Guard applies the rules that owners have set for the links to their recordings. Its methods must not block.
type Guard interface {
	// Generation returns the [sharelink.Grant].Generation of new links.
	Generation(id string) int64
	// Check returns an error of package sharelink if a link does not open, and any other if that cannot be decided now. room is the local part of the
	// JID that was recorded, or "" while that is unknown.
	Check(g sharelink.Grant, room string) error
}

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	Members() []member.Member
	Policy() *binding.Policy
}

// Archive is the recordings of the cluster as one node sees them. It is safe for concurrent use.
type Archive struct {
	cfg      Config
	self     string
	links    identity.Keys
	opened   time.Time
	state    atomic.Pointer[state]
	spool    *spool.Spool  // set before the first store; use it only if there is one
	hasSpool chan struct{} // closed once there is a store
	exports  *exports

	// running ends when Close begins, and alive when it gives up.
	running, alive context.Context
	stop, abort    context.CancelFunc
	workers        sync.WaitGroup
	limitsDue      chan struct{}
	revocationDue  chan struct{}
	slowUntil      atomic.Int64 // Unix nanoseconds; see slowPeriod

	surveys, lookups, finishes, uploads, joins, timelines, describes semaphore

	descriptions descriptions
	locator      locator
	sweeps       sweeps
	deletions    deletions
	ownership    ownership

	mu        sync.Mutex
	jobs      map[string]*job
	downloads map[string]int // by ID, and for "" of all
	totals    Stats

	revocations []*revocation // oldest first
}

// Open prepares the spool and the store. It contacts nobody.
func Open(cfg Config) (*Archive, error) {
	a := &Archive{
		cfg: cfg, self: string(cfg.Self), links: cfg.Keyring.Keys("recording link"), opened: time.Now(), limitsDue: make(chan struct{}, 1),
		jobs: make(map[string]*job), sweeps: sweeps{last: make(map[identity.Name]sweep)}, downloads: make(map[string]int),

		surveys: make(semaphore, 4), lookups: make(semaphore, 16), finishes: make(semaphore, 4), uploads: make(semaphore, 2), joins: make(semaphore, 1),
		timelines: make(semaphore, 2), revocationDue: make(chan struct{}, 1), hasSpool: make(chan struct{}),
		describes: make(semaphore, describeWorkers), descriptions: descriptions{ready: make(map[string]description)},
	}
	a.locator = locator{find: a.findFor, found: make(map[query]*finding)}
	a.deletions = deletions{archive: a, open: make(map[string]*deletion)}
	a.ownership = ownership{a, new(sync.Map)}
	a.state.Store(new(state))
	if err := a.Set(cfg.Settings); err != nil {
		return nil, err
	}
	cfg.Expiry.Watch(func() { signal(a.limitsDue) })
	a.exports = &exports{archive: a, files: make(map[exportKey]*export)}
	a.alive, a.abort = context.WithCancel(context.Background())
	a.running, a.stop = context.WithCancel(a.alive)
	return a, nil
}

// Run settles what an earlier process has left, watches the disk and the peers, and applies the limits, until ctx ends or the archive is closed.
// Without a store it only repeats the deletions that it was asked for, and waits for one.
func (a *Archive) Run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(a.running, cancel)()
	var loops sync.WaitGroup
	defer loops.Wait()
	loops.Go(func() { every(ctx, deletionInterval, func() { a.deletions.retry(ctx) }) })
	select {
	case <-a.hasSpool:
	case <-ctx.Done():
		return
	}
	for _, c := range a.spool.Copies("") {
		a.wake(c.ID)
	}
	loops.Go(func() { every(ctx, probeInterval, a.spool.Probe) })
	loops.Go(func() { every(ctx, probeInterval, a.ownership.saveOrigins) })
	loops.Go(func() { every(ctx, sweepInterval, func() { a.sweep(ctx) }) })
	loops.Go(func() { every(ctx, time.Minute, a.exports.trim) })
	loops.Go(func() { every(ctx, time.Hour, func() { a.spool.ExpireMarks(a.cfg.Expiry.IsOlder) }) })
	for ctx.Err() == nil {
		a.deletions.applyLimits(ctx)
		sleep(ctx, a.state.Load().limitsInterval(), a.limitsDue)
	}
}

// every calls f now and after each interval.
func every(ctx context.Context, interval time.Duration, f func()) {
	for ctx.Err() == nil {
		f()
		sleep(ctx, interval, nil)
	}
}

func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Close tries once to store every closed part, without waiting for other nodes, because this one may never return. What it cannot store before ctx
// ends stays in the spool for the next start, and is logged.
func (a *Archive) Close(ctx context.Context) error {
	defer a.abort()
	if a.store() == nil {
		return nil
	}
	defer a.store().Close()
	for _, c := range a.spool.Copies("") {
		a.wake(c.ID)
	}
	a.mu.Lock()
	a.stop() // under the lock, so that no worker starts from here on
	a.mu.Unlock()
	done := make(chan struct{})
	go func() {
		a.workers.Wait()
		close(done)
	}()
	var err error
	select {
	case <-done:
	case <-ctx.Done():
		err = fmt.Errorf("store the recordings: %w", ctx.Err())
	}
	if left := len(a.spool.Copies("")); left > 0 {
		a.cfg.Log.Warn("parts of recordings stay in the spool until this node starts again", "parts", left, "spool", a.cfg.Spool)
	}
	return err
}

// Ready reports whether a new part can begin. It never blocks. A store that is away is no obstacle.
func (a *Archive) Ready() error {
	switch {
	case !a.Enabled():
		return errNoStore
	case a.running.Err() != nil:
		return errClosed
	}
	return a.spool.Ready()
}

// Part is what this node records without a break. Only Sync may run beside another method.
type Part struct {
	archive *Archive
	id      string
	writer  *spool.Writer
}

// Create begins a part of a recording of a room, which is a bare JID. It may block on the disk.
func (a *Archive) Create(id, room string) (*Part, error) {
	if a.store() == nil {
		return nil, errNoStore
	}
	writer, err := a.spool.Create(id, room)
	if err != nil {
		return nil, err
	}
	a.locator.forget(id)
	return &Part{archive: a, id: id, writer: writer}, nil
}

// Write appends to the video and to the timeline. After a failure, the part can only be closed.
func (p *Part) Write(webm, timeline []byte) error { return p.writer.Write(webm, timeline) }

// WriteTracks appends to the tracks, and fails like Write.
func (p *Part) WriteTracks(records []byte) error { return p.writer.WriteTracks(records) }

// Sync makes what was written survive a power loss.
func (p *Part) Sync() error { return p.writer.Sync() }

// Close has the part finished and settled in the background, also if it fails. ended says that the recording is over, and not only this part.
func (p *Part) Close(ended bool) error {
	err := p.writer.Close(ended)
	p.archive.wakeClosed(p.id, time.Now())
	return err
}

// Link grants access to one recording.
type Link struct {
	Token, URL string
	Expires    time.Time
}

// Link returns a link of the operator to the player, also for a recording that does not exist yet.
func (a *Archive) Link(now time.Time, id string) Link {
	return a.PersonalLink(now, id, sharelink.Operator)
}

func (a *Archive) link(id, holder string, expires time.Time) Link {
	g := sharelink.Grant{ID: id, Holder: holder, Expires: expires}
	if a.cfg.Guard != nil {
		g.Generation = a.cfg.Guard.Generation(id)
	}
	return a.sign(g)
}

func (a *Archive) sign(g sharelink.Grant) Link {
	g.Expires = g.Expires.Truncate(time.Second).UTC()
	token := sharelink.Key(a.links()[0]).Sign(g)
	return Link{Token: token, URL: a.state.Load().Site + "/static/recording.html#" + token, Expires: g.Expires}
}

// Stats are the figures of this node.
type Stats struct {
	Writing int // parts
	Waiting int // closed parts in the spool
	// OldestWaiting is for how long a part could have left the spool. The time in which its recording goes on at another node does not count.
	OldestWaiting time.Duration
	SpoolBytes    int64
	Deleting      int   // deletions that have failed and are tried again
	Unreadable    int   // recordings in the store, at the last listing
	StoreBytes    int64 // of the cluster's recordings in the store, when the limits were last applied

	// Since the start.
	Stored, StoredBytes uint64
	Failures            uint64 // attempts to finish, join, store or delete
	Deleted             uint64
	Evicted             uint64 // deleted for MaxBytes before their MaxAge
	CutShort            uint64 // parts that a failed write has ended
}

// Stats never blocks.
func (a *Archive) Stats() Stats {
	if a.store() == nil {
		return Stats{}
	}
	copies, failed := a.spool.Copies(""), a.deletions.failures()
	a.mu.Lock()
	defer a.mu.Unlock()
	stats := a.totals
	stats.Deleting = len(failed)
	stats.CutShort, _ = a.spool.CutShort()
	for _, c := range copies {
		stats.SpoolBytes += c.Bytes + c.TracksBytes
		if c.State == reconcile.Writing {
			stats.Writing++
			continue
		}
		stats.Waiting++
		if j := a.jobs[c.ID]; j != nil && !j.due.IsZero() {
			stats.OldestWaiting = max(stats.OldestWaiting, time.Since(j.due))
		}
	}
	return stats
}

// semaphore bounds how often something runs at once.
type semaphore chan struct{}

func (s semaphore) acquire(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s semaphore) release() { <-s }

func (s semaphore) do(ctx context.Context, f func() error) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	defer s.release()
	return f()
}

// useStore returns when ctx ends, even if f does not, as on a network file system whose server is away.
func useStore[T any](ctx context.Context, a *Archive, f func() (T, error)) (none T, err error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	if a.lookups.acquire(ctx) == nil {
		go func() {
			defer a.lookups.release()
			value, err := f()
			done <- result{value, err}
		}()
	}
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		return none, fmt.Errorf("%s does not answer: %w", a.store(), ctx.Err())
	}
}
