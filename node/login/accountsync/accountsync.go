// Package accountsync replicates the accounts file to all nodes of a cluster.
//
// Every node has its own accounts file and a ledger (node/login/ledger). An edit of the file goes into the
// ledger, the ledger is merged with the replicated table (node/mesh/table), which has one record per name, and the file
// is rewritten when it differs from the ledger. The ledger's accounts are in effect, even while the file is invalid or
// cannot be written. Before a line is dropped from the file, the file is copied to FILE.replaced-N.
//
// [StateFile] holds the version of the file that was last read, together with the ledger of that moment, against which
// the next edit is judged.
package accountsync

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/data/checksum"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/ledger"
)

const (
	// StateFile is the name of the ledger in the data folder.
	StateFile = "ledger.json"
	// RestoredState is the [StateFile] of a data folder whose table comes from a backup.
	RestoredState = `{"ledger": {}, "restored": true}`

	maxLegacyFile  = 4 << 20 // see [version.predates]
	maxDead        = 40_000  // dead records in StateFile; the table has all
	repairInterval = 10 * time.Second
)

// Folder persists the ledger.
type Folder interface {
	Read(name string) ([]byte, error)
	Write(name string, contents []byte) error
}

// Config connects a mirror to its node.
type Config struct {
	// Path returns the accounts file, or "" while the node has none.
	Path    func() string
	Records *Records
	Folder  Folder
	// IsAlone says that the accounts in the table all come from this node's file, even if its ledger is lost.
	IsAlone bool
	// Apply puts the accounts in text into effect.
	Apply func(text string)
	// OnPasswordEnd, unless nil, gets the key of a user whose password an edit of this node's file replaces or removes.
	OnPasswordEnd func(key string)
	// Audit gets what edits of this node's file change.
	Audit audit.Func
	Log   *slog.Logger
}

// Mirror holds the accounts of one node. Its methods are safe for concurrent use.
type Mirror struct {
	cfg     Config
	changed chan struct{} // the table has news

	departures atomic.Pointer[map[string]ledger.Departure] // by pseudonym

	mu         sync.Mutex // guards the fields below
	state      state
	accounts   map[string]string // of the ledger
	publishErr error
	saved      string // hash of the state on disk
	saveErr    error
	file       localFile
	warned     map[string]bool
}

// state is what is persisted.
type state struct {
	Ledger ledger.Ledger `json:"ledger"`
	File   version       `json:"file"`
	Path   string        `json:"path,omitempty"` // of File
	// Restored is set until the first file is read, which may be a later version of the backup's accounts.
	Restored bool `json:"restored,omitempty"`
}

// version is a file that has been applied to the ledger.
type version struct {
	Hash     string       `json:"hash"`
	Keys     []ledger.Key `json:"keys"`
	Modified time.Time    `json:"modified,omitzero"`
	Size     int          `json:"size,omitempty"` // 0 if a release without a table has read it
}

// predates reports whether the ledger may be far behind a file: a release without a table applied a large one as it was.
func (v version) predates(text string) bool { return v.Size == 0 && len(text) > maxLegacyFile }

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// Open loads the ledger from the data folder. The caller must call Reload next.
func Open(cfg Config) (*Mirror, error) {
	m := &Mirror{cfg: cfg, changed: make(chan struct{}, 1), warned: map[string]bool{}}
	cfg.Records.Watch(func() {
		select {
		case m.changed <- struct{}{}:
		default:
		}
	})
	contents, err := cfg.Folder.Read(StateFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the ledger of accounts: %w", err)
	}
	if err == nil {
		m.saved = hashOf(contents)
		if err := checksum.Unmarshal(contents, &m.state); err != nil {
			m.state = state{}
			err = errors.Join(err, cfg.Folder.Write(StateFile+".broken", contents))
			cfg.Log.Warn("the ledger of accounts is corrupt; it is rebuilt from the accounts file and the table", "file", StateFile, "error", err)
		}
	}
	m.state.Ledger = m.state.Ledger.Renamed(pseudonym)
	if cfg.IsAlone && len(m.state.Ledger) == 0 && m.HasAccounts() {
		m.state.Restored = true
	}
	return m, nil
}

// SaveError returns why the accounts in effect are missing from the table or from the ledger's file, or nil.
func (m *Mirror) SaveError() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return errors.Join(m.publishErr, m.saveErr)
}

// Departure returns the last removal of an account with a normalized name, or zero. It never blocks.
func (m *Mirror) Departure(name string) ledger.Departure {
	all := m.departures.Load()
	if all == nil {
		return ledger.Departure{}
	}
	return (*all)[pseudonym(name)]
}

// Has reports whether the table holds an account with a normalized name, in effect or not yet. It never blocks.
func (m *Mirror) Has(name string) bool {
	history, _ := m.cfg.Records.Get(pseudonym(name))
	return len(history.Accounts()) > 0
}

// HasAccounts reports whether the ledger or the table holds an account.
func (m *Mirror) HasAccounts() bool {
	for _, history := range m.cfg.Records.All() {
		if len(history.Accounts()) > 0 {
			return true
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.state.Ledger.Accounts()) > 0
}

// Run merges the accounts with those of other nodes until ctx ends.
func (m *Mirror) Run(ctx context.Context) {
	ticker := time.NewTicker(repairInterval)
	defer ticker.Stop()
	for {
		select {
		case <-m.changed:
			m.follow()
		case <-ticker.C:
			m.repair()
		case <-ctx.Done():
			return
		}
	}
}

func (m *Mirror) active() bool { return m.file.path != "" && !m.file.unfollowed }

// commit merges a changed ledger with the table, and puts the result into effect. The caller holds mu.
func (m *Mirror) commit() {
	_, unpublished := m.pull()
	m.activate()
	m.publish(unpublished) // last: after a crash, an edit that only the table knew would be applied twice
}

func (m *Mirror) activate() {
	m.accounts = accountsByName(m.state.Ledger)
	m.departures.Store(new(m.state.Ledger.Departures()))
	if m.active() {
		m.cfg.Apply(account.Rewrite(m.file.text, m.accounts))
		m.persist()
	} else if len(m.state.Ledger) > 0 {
		m.save()
	}
}

// persist writes the ledger first: after a crash, a file that is ahead of its ledger would look like an edit.
func (m *Mirror) persist() {
	m.save()
	m.warn("the accounts file cannot be updated; the merged accounts are in effect", m.rewrite())
	m.save()
}

func (m *Mirror) save() {
	s := m.state
	s.Ledger = withNames(s.Ledger, accountsByName(s.Ledger), m.file.accounts)
	s.Ledger.Prune(maxDead)
	contents, err := checksum.Marshal(s)
	if hash := hashOf(contents); err == nil && hash != m.saved {
		if err = m.cfg.Folder.Write(StateFile, contents); err == nil {
			m.saved = hash
		}
	}
	m.saveErr = err
	m.warn("the ledger of accounts cannot be saved", err)
}

// warn logs a persistent error only once. The caller holds mu.
func (m *Mirror) warn(problem string, err error) {
	if err == nil {
		delete(m.warned, problem)
		return
	}
	if !m.warned[problem] {
		m.cfg.Log.Warn("accounts", "warning", problem, "error", err)
	}
	m.warned[problem] = true
}
