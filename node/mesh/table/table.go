// Package table is the cluster's durable, replicated table. Every node holds all records, in memory and in its data folder, and may write any of
// them: there is no leader. A [Kind] gives typed access, and an [Index] finds records by their values. Records of kinds that a node does not
// know are stored and passed on. Package replica specifies how records merge, and the limits.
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
// The table does not use bbolt, which keeps deleted values in free pages, has no checksums for values, and panics on a truncated file.
package table

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

const (
	// File is the name of the table in the data folder. It is created by the first record.
	File       = "table.log"
	brokenFile = File + ".broken"

	// MaxValue is the size limit of a value as JSON.
	MaxValue = replica.MaxValue

	minGarbage = 1 << 20 // bytes that are worth a compaction
)

var (
	// ErrNotDurable means that a change is in effect and is replicated, but is not on this node's disk yet. The table keeps trying.
	ErrNotDurable = errors.New("the change is in effect but could not be saved")
	// ErrFull means that a write was refused because the table is at its limit.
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
	Log     *slog.Logger
}

// Table is one node's copy. Its methods are safe for concurrent use.
type Table struct {
	cfg  Config
	wake chan struct{} // Run has work

	writing sync.Mutex // orders changes and guards the fields below; taken before mu, so that readers never wait for the disk
	journal journal
	unsaved queue
	failing bool // the last save failed
	closed  bool

	mu       sync.RWMutex     // guards the fields below
	replica  *replica.Replica // changed under both locks, like synced and partial
	synced   bool
	partial  bool
	watchers []watcher
	indexes  []func(replica.Change)
	peers    peers
}

type watcher struct {
	kind   string
	notify func(keys []string)
}

// Open loads the table and serves it to peers. A corrupt file is set aside, and the table starts empty and partial.
func Open(cfg Config) (*Table, error) { return open(cfg, folderDisk{cfg.Folder}) }

func open(cfg Config, d disk) (*Table, error) {
	t := &Table{cfg: cfg, wake: make(chan struct{}, 1), journal: journal{disk: d}, replica: replica.New(), peers: peers{}}
	err := t.journal.load(t.replica)
	t.partial = t.journal.partial
	if errors.Is(err, errCorrupt) {
		cfg.Log.Warn("the table in the data folder is corrupt; it is set aside and refilled from the other nodes", "file", brokenFile, "error", errors.Join(err, d.setAside()))
		t.journal = journal{disk: d}
		t.replica = replica.New()
		t.partial = true
		_ = t.save() // logged and retried
	} else if err != nil {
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

// Synced reports whether the table has had all records of a peer since the node started. A peer whose own table is partial counts only once the
// node has synced with all others too.
func (t *Table) Synced() bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.synced
}

// Partial reports whether any record may be missing, because the file was corrupt or the first fill from peers has not finished. It stays true
// across restarts until the table is synced.
func (t *Table) Partial() bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.partial
}

// Snapshot writes a consistent, compacted copy of [File].
func (t *Table) Snapshot(w io.Writer) error {
	t.mu.RLock()
	records, partial := t.replica.All(), t.partial
	t.mu.RUnlock()
	if _, err := w.Write(encodeFile(records, partial)); err != nil {
		return fmt.Errorf("write a snapshot of the table: %w", err)
	}
	return nil
}

// commit runs edit under both locks, saves its changes, and notifies the watchers.
func (t *Table) commit(edit func() ([]replica.Change, error)) error {
	t.writing.Lock()
	if t.closed {
		t.writing.Unlock()
		return errClosed
	}
	t.mu.Lock()
	wasSynced := t.synced
	changes, err := edit()
	for _, update := range t.indexes {
		for _, c := range changes {
			update(c)
		}
	}
	watchers, notifyAll := t.watchers, t.synced != wasSynced
	t.mu.Unlock()

	keys := make(map[string][]string) // by kind
	for _, c := range changes {
		t.unsaved.add(c.New.ID)
		named := c.New
		if !named.Live() {
			named = c.Old
		}
		if named.Live() {
			keys[named.Kind()] = append(keys[named.Kind()], string(named.Key()))
		}
	}
	if saveErr := t.save(); err == nil {
		err = saveErr
	}
	t.writing.Unlock()

	for _, w := range watchers {
		if notifyAll || len(keys[w.kind]) > 0 {
			w.notify(keys[w.kind])
		}
	}
	return err
}

// merge takes records from a peer.
func (t *Table) merge(records []*replica.Record) error {
	err := t.commit(func() (changes []replica.Change, refused error) {
		for _, r := range records {
			t.partial = t.partial || !t.synced && t.replica.Len() == 0
			c, err := t.replica.Merge(r)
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

func (t *Table) setSynced() {
	_ = t.commit(func() ([]replica.Change, error) { // a failed save is logged and retried
		t.synced = true
		t.partial = false
		return nil, nil
	})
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

// save makes all changes durable. The caller holds writing.
func (t *Table) save() error {
	if len(t.unsaved.ids) == 0 && t.partial == t.journal.partial {
		return nil
	}
	err := t.journal.append(t.lookup(t.unsaved.ids), t.partial)
	if errors.Is(err, errNeedsRewrite) {
		err = t.journal.rewrite(t.replica.All(), t.partial)
	}
	if err != nil && !t.failing {
		t.cfg.Log.Warn("cannot save the table; its changes are lost if all nodes restart at once", "file", File, "error", err)
	}
	t.failing = err != nil
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotDurable, err)
	}
	t.unsaved = queue{}
	return nil
}

// maintain retries a failed save, and compacts the file if most of it is superseded, or with scrub if any of it is.
func (t *Table) maintain(scrub bool) {
	t.writing.Lock()
	defer t.writing.Unlock()
	if t.closed || t.save() != nil || t.journal.records == t.replica.Len() {
		return
	}
	if needed := t.replica.Size() + frameHeader*t.replica.Len(); !scrub && t.journal.size < int64(2*needed+minGarbage) {
		return
	}
	if err := t.journal.rewrite(t.replica.All(), t.partial); err != nil && scrub {
		t.cfg.Log.Warn("cannot compact the table; deleted records stay in its file", "file", File, "error", err)
	}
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
