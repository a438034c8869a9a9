// Package table is the cluster's durable, replicated table. Every node holds all records, in memory and in its data folder, and may write any of
// them: there is no leader. A [Kind] gives typed access, and an [Index] finds records by their values. Records of kinds that a node does not
// know are stored and passed on. Package replica specifies how records merge and end, and the budgets.
//
// # Replication
//
// A writer pushes a change to every peer at once. If a peer has not confirmed it after a second, the writer asks two others to sync with that peer.
// A node also syncs with each peer that appears, restarts or comes back, and with a random one every 30 seconds. A sync descends the digest tree
// where it differs, and then transfers the differing records in both directions. The routes (node/mesh/rpc) are:
//
//	POST /table/push     records
//	POST /table/compare  probes -> summaries
//	POST /table/fetch    IDs -> records
//	POST /table/relay    names of peers
//
// # The file
//
// [File] is an append-only log with a checksum per record. It is compacted when most of it is superseded, and otherwise within an hour of a change
// and when the node stops. Until then it still holds deleted keys and replaced values; after that they remain only in the file system's free blocks,
// in snapshots, and in a corrupt file that was set aside. Whoever guesses a deleted key can confirm it by its tombstone.
//
// A write returns once its record and then the file's new length are on the disk. So a reader can tell a torn write,
// which it cuts off, from damage. Space beyond the end of the file is reserved for writes of a higher [Priority].
//
// A table whose file is corrupt, missing, or older than [WitnessFile] keeps every readable record and is partial. A
// sync makes it whole if the peer is whole, belongs to the same cluster, and has the withdrawals that the witness
// lists. Otherwise only [Table.AcceptLoss] does.
//
// The table does not use bbolt, which keeps deleted values in free pages, has no checksums for values, and panics on a truncated file.
package table

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

// The table's files in the data folder.
const (
	File        = "table.log" // created by the first record
	WitnessFile = "table.last"
	BrokenFile  = File + ".broken" // the last damaged File
)

const (
	// MaxValue is the size limit of a value as JSON.
	MaxValue = replica.MaxValue

	originLength = 12 // 60 random bits
)

var (
	// ErrNotDurable means that a change is in effect and is replicated, but is not on this node's disk yet. The table
	// keeps trying.
	ErrNotDurable = errors.New("the change is in effect but could not be saved")
	// ErrNoSpace means that an ordinary write was refused because the disk is full.
	ErrNoSpace = errors.New("the node's disk is full")
	// ErrFull means that a write was refused because its budget is used up.
	ErrFull = replica.ErrFull
	// ErrTooLarge means that a write was refused for the size of its key or value.
	ErrTooLarge = replica.ErrTooLarge

	errClosed = errors.New("the table is closed")
)

// Cluster gives access to the peers.
type Cluster interface {
	Members() []member.Member
	Handle(pattern string, h http.Handler)
	Do(peer member.Member, req *http.Request) (*http.Response, error)
}

// Config connects a table to its node.
type Config struct {
	Folder  *data.Folder
	Cluster Cluster // nil for a table that is not replicated
	// MustExist says that the folder has had a table, so that a missing one is damage.
	MustExist bool
	// Founding identifies the node's cluster, and returns "" while the node is a newcomer. Without it, all nodes
	// belong to the same.
	Founding func() string
	// Now returns the time by which records may be dropped. The default is the wall clock.
	Now func() time.Time
	// OnPartial is called at once when the table becomes partial, and with nil when it is whole. It must not block
	// or use the table. It is optional.
	OnPartial func(reason error)
	Log       *slog.Logger
}

// Table is one node's copy. Its methods are safe for concurrent use.
type Table struct {
	cfg  Config
	wake chan struct{} // Run has work

	writing sync.Mutex // orders changes and guards the fields below; taken before mu, so that readers never wait for the disk
	journal journal
	unsaved queue
	witness witness
	closed  bool

	mu       sync.RWMutex     // guards the fields below
	replica  *replica.Replica // changed under both locks, like the next five
	synced   bool
	state    state
	lost     []string // see Status, also for the next two
	backlog  int
	diskErr  error
	watchers []watcher
	indexes  []func(replica.Change)
	peers    peers
}

type watcher struct {
	kind   string
	notify func(keys []string)
}

// Open loads the table and serves it to peers.
func Open(cfg Config) (*Table, error) {
	return open(cfg, folderDisk{cfg.Folder, File}, folderDisk{cfg.Folder, WitnessFile})
}

func open(cfg Config, journalDisk, witnessDisk disk) (*Table, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.OnPartial == nil {
		cfg.OnPartial = func(error) {}
	}
	if cfg.Founding == nil {
		cfg.Founding = func() string { return "any" }
	}
	t := &Table{
		cfg: cfg, wake: make(chan struct{}, 1), peers: peers{},
		journal: journal{disk: journalDisk}, witness: witness{disk: witnessDisk},
		replica: replica.New(rand.Text()[:originLength]), // never stored, because a folder may be copied
	}
	if err := t.load(); err != nil {
		return nil, fmt.Errorf("read the table: %w", err)
	}
	if cfg.Cluster != nil {
		t.serve()
	}
	return t, nil
}

// Close saves and compacts the file if it can. Later writes fail.
func (t *Table) Close() {
	t.maintain(true)
	t.writing.Lock()
	defer t.writing.Unlock()
	t.closed = true
}

// Snapshot writes a consistent, compacted copy of [File].
func (t *Table) Snapshot(w io.Writer) error {
	t.mu.RLock()
	records, state := t.replica.All(), t.state
	t.mu.RUnlock()
	if err := writeFile(w, records, state); err != nil {
		return fmt.Errorf("write a snapshot of the table: %w", err)
	}
	return nil
}

// commit runs edit under both locks, saves its changes, and notifies the watchers.
func (t *Table) commit(r request, edit func() ([]replica.Change, error)) error {
	t.writing.Lock()
	if err := t.admit(r); err != nil {
		t.writing.Unlock()
		return err
	}
	notify, err := t.apply(r, edit)
	t.writing.Unlock()
	notify()
	return err
}

// admit returns why a request may change nothing. The caller holds writing.
func (t *Table) admit(r request) error {
	if t.closed {
		return errClosed
	}
	if r.priority > Ordinary || len(r.ids) == 0 {
		return nil
	}
	if err := t.journal.makeRoom(r.size); data.Full(err) {
		t.report(err)
		return ErrNoSpace
	}
	return nil
}

// apply is commit for a caller that holds writing, and calls notify after it has released it.
func (t *Table) apply(r request, edit func() ([]replica.Change, error)) (notify func(), err error) {
	t.mu.Lock()
	wasSynced, stateBefore := t.synced, t.state
	changes, err := edit()
	for _, update := range t.indexes {
		for _, c := range changes {
			update(c)
		}
	}
	if t.state != stateBefore {
		t.cfg.OnPartial(reasons[t.state])
	}
	watchers, notifyAll := t.watchers, t.synced != wasSynced || t.state != stateBefore
	t.mu.Unlock()
	keys := make(map[string][]string) // by kind
	for _, c := range changes {
		if c.New == nil { // the next compaction drops it from the file
			continue
		}
		t.unsaved.add(c.New.ID)
		named := c.New
		if !named.Live() {
			named = c.Old
		}
		if named.Live() {
			keys[named.Kind()] = append(keys[named.Kind()], string(named.Key()))
		}
	}
	if saveErr := t.save(r); err == nil {
		err = saveErr
	}
	return func() {
		for _, w := range watchers {
			if notifyAll || len(keys[w.kind]) > 0 {
				w.notify(keys[w.kind])
			}
		}
	}, err
}

// merge takes records from a peer.
func (t *Table) merge(records []*replica.Record) error {
	now := time.Now()
	err := t.commit(request{}, func() (changes []replica.Change, refused error) {
		for _, r := range records {
			if !t.synced && t.replica.Len() == 0 {
				t.state = max(t.state, filling)
			}
			c, err := t.replica.Merge(now, r)
			if err != nil {
				refused = err
			}
			if c.New == nil {
				continue
			}
			changes = append(changes, c)
			if c.New != r {
				t.announce(r.ID)
			}
		}
		return changes, refused
	})
	if errors.Is(err, ErrNotDurable) {
		return nil
	}
	return err
}

// lookup returns the records with those IDs that exist.
func (t *Table) lookup(ids []replica.ID) []*replica.Record {
	t.mu.RLock()
	defer t.mu.RUnlock()
	records := make([]*replica.Record, len(ids))
	for i, id := range ids {
		records[i] = t.replica.Get(id)
	}
	return slices.DeleteFunc(records, func(r *replica.Record) bool { return r == nil })
}

// queue is a list of distinct IDs.
type queue struct {
	ids    []replica.ID
	queued map[replica.ID]bool
}

func (q *queue) add(id replica.ID) {
	if q.queued == nil {
		q.queued = make(map[replica.ID]bool)
	}
	if !q.queued[id] {
		q.ids = append(q.ids, id)
		q.queued[id] = true
	}
}

func (q *queue) remove(ids []replica.ID) {
	for _, id := range ids {
		delete(q.queued, id)
	}
	q.ids = slices.DeleteFunc(q.ids, func(id replica.ID) bool { return !q.queued[id] })
}
