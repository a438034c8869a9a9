// Package mirror keeps the accounts the same at all nodes of a cluster.
//
// Every node has its own accounts file and a ledger (node/internal/store/ledger) in its data folder. An edit of the file goes into the ledger, ledgers
// are merged between nodes, and the file is rewritten when it differs from the ledger. The accounts of the ledger are in effect, also while the
// file is broken or cannot be written. Before a line is lost from the file, the file is copied to FILE.replaced-N.
//
// # The wire
//
// Nodes talk by the sealed questions of cascade/member. Question and answer describe the sender's ledger, which is split by name into 16 shards.
// A node fetches the shards that differ from its own, in pieces:
//
//	{"ledger": {"from": NAME, "shards": [{"hash": HASH, "size": BYTES}, ...]}}
//	{"mirror": {"hash": HASH, "from": BYTES}}  ->  {"mirror": {"hash": HASH, "piece": BASE64}}
//
// A node asks all others after an edit, each node that appears, and one at random every ten seconds.
//
// # Nodes without a ledger
//
// Nodes of the first release copy whole files. A note (node/internal/store) has the time, size and hash of the newest one; a node whose file is newer
// writes the note, and the others fetch the file. While such a node is in the cluster, the others remember which file it holds, merge the difference
// when it writes the note, and offer it the merged accounts by a note of their own. That note is dated only microseconds after the previous one,
// so any edit that they have not seen yet is newer and comes out.
package mirror

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/internal/store/ledger"
	"github.com/atoll-mesh/atoll/node/login/account"
)

const (
	// StateFile is the name of the ledger in the data folder.
	StateFile = "ledger.json"

	maxFile     = 4 << 20
	maxShard    = 4 << 20
	shardCount  = 16
	syncTick    = time.Second
	repairTicks = 10
	syncTimeout = time.Minute
)

// Folder is where the ledger is kept.
type Folder interface {
	Read(name string) ([]byte, error)
	Write(name string, contents []byte) error
}

// Store are those that all nodes have (node/internal/store).
type Store interface {
	Read(name string, into any) bool
	Author(name string) identity.Name
	Write(name string, value any) error
	Broadcast(ctx context.Context) (missed []identity.Name)
}

// Cluster is the other living nodes.
type Cluster interface {
	Others() []identity.Name
	Ask(ctx context.Context, node identity.Name, task []byte) ([]byte, error)
}

// Config connects a mirror to its node.
type Config struct {
	Self identity.Name
	// Path returns the accounts file, "" while the node has none.
	Path    func() string
	Folder  Folder
	Store   Store
	Cluster Cluster
	// Apply puts the accounts of a text into effect.
	Apply func(text string)
	Log   *slog.Logger
}

// Mirror is the accounts of one node. Its methods are safe for concurrent use.
type Mirror struct {
	cfg Config

	mu       sync.Mutex // guards, and is not held while another node is asked
	state    state
	accounts map[string]string // of the ledger
	shards   []blob            // of the ledger
	saved    string            // hash of the state on disk
	unsaved  bool
	file     localFile
	offered  offer
	edited   bool // all others have to be told
	pending  map[identity.Name]bool
	warned   map[string]bool

	legacy map[identity.Name]bool // of the nodes that have answered: whether it keeps no ledger; owned by Run
}

// state is what outlives the process.
type state struct {
	Ledger ledger.Ledger `json:"ledger"`
	File   version       `json:"file"`
	// Peers are the files that nodes without a ledger were last seen to hold. That of "" is what they shared with this node before its upgrade.
	Peers map[identity.Name]version `json:"peers,omitempty"`
}

// version is a file that the ledger has taken in.
type version struct {
	Hash     string       `json:"hash"`
	Keys     []ledger.Key `json:"keys"`
	Modified time.Time    `json:"modified,omitzero"`
}

// blob is something that other nodes fetch by its hash.
type blob struct {
	hash string
	data []byte
}

func newBlob(data []byte) blob {
	sum := sha256.Sum256(data)
	return blob{hex.EncodeToString(sum[:]), data}
}

// Open reads the ledger of the last start. Reload has to follow.
func Open(cfg Config) (*Mirror, error) {
	m := &Mirror{cfg: cfg, pending: map[identity.Name]bool{}, warned: map[string]bool{}, legacy: map[identity.Name]bool{}}
	contents, err := cfg.Folder.Read(StateFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the ledger of accounts: %w", err)
	}
	if err == nil {
		m.saved = newBlob(contents).hash
		if err := json.Unmarshal(contents, &m.state); err != nil {
			m.state = state{}
			err = errors.Join(err, cfg.Folder.Write(StateFile+".broken", contents))
			cfg.Log.Warn("the ledger of accounts is broken; it is rebuilt from the accounts file and the other nodes", "file", StateFile, "error", err)
		}
	}
	if m.state.Ledger == nil {
		m.state.Ledger = ledger.Ledger{}
	}
	if m.state.Peers == nil {
		m.state.Peers = map[identity.Name]version{}
	}
	return m, nil
}

// HasAccounts reports whether the ledger holds an account.
func (m *Mirror) HasAccounts() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.state.Ledger.Accounts()) > 0
}

// Run merges the accounts with those of other nodes until ctx ends.
func (m *Mirror) Run(ctx context.Context) {
	ticker := time.NewTicker(syncTick)
	defer ticker.Stop()
	for tick := 1; ; tick++ {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		m.sync(ctx, tick%repairTicks == 0)
	}
}

// sync is one round. With repair it also makes up for lost messages and failed writes.
func (m *Mirror) sync(ctx context.Context, repair bool) {
	if repair {
		m.repair()
	}
	m.mu.Lock()
	active := m.active()
	m.mu.Unlock()
	if !active {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	others := m.cfg.Cluster.Others()
	err := errors.Join(m.exchange(ctx, others, repair), m.serveLegacy(ctx, others))
	if !errors.Is(ctx.Err(), context.Canceled) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.warn("the accounts of another node cannot be merged", err)
	}
}

func (m *Mirror) active() bool { return m.file.path != "" && !m.file.oversize }

// commit puts a changed ledger into effect and onto the disk. The caller holds mu.
func (m *Mirror) commit() {
	if !m.active() {
		return
	}
	m.accounts, m.shards = m.state.Ledger.Accounts(), nil
	for _, part := range m.state.Ledger.Split(shardCount) {
		encoded, _ := json.Marshal(part) // has only strings and numbers
		m.shards = append(m.shards, newBlob(encoded))
	}
	m.cfg.Apply(account.Rewrite(m.file.text, m.accounts))
	m.store()
}

// store writes the ledger first: after a crash, a file that is ahead of its ledger would look like an edit.
func (m *Mirror) store() {
	m.save()
	m.warn("the accounts file cannot be updated; the merged accounts are in effect", m.rewrite())
	m.save()
}

func (m *Mirror) save() {
	contents, err := json.Marshal(m.state)
	if next := newBlob(contents); err == nil && next.hash != m.saved {
		if err = m.cfg.Folder.Write(StateFile, contents); err == nil {
			m.saved = next.hash
		}
	}
	m.unsaved = err != nil
	m.warn("the ledger of accounts cannot be saved", err)
}

// warn logs an error that lasts only once. The caller holds mu.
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
