// Package mirror replicates the accounts file to all nodes of a cluster.
//
// Every node has its own accounts file, and a ledger (node/internal/store/ledger) in its data folder. An edit of the
// file goes into the ledger, ledgers are merged between nodes, and the file is rewritten when it differs from the
// ledger. The ledger's accounts are in effect, even while the file is invalid or cannot be written. Before a line is
// dropped from the file, the file is copied to FILE.replaced-N.
//
// # Protocol
//
// Nodes use the encrypted requests of cascade/member. Request and response both summarize the sender's ledger, which is
// split by name into 16 shards. A node then fetches the shards that differ from its own, in chunks:
//
//	{"ledger": {"from": NAME, "shards": [{"hash": HASH, "size": BYTES}, ...]}}
//	{"mirror": {"hash": HASH, "from": BYTES}}  ->  {"mirror": {"hash": HASH, "piece": BASE64}}
//
// A node syncs with all peers after an edit, with each peer that appears, and with a random one every ten seconds.
//
// # Nodes without a ledger
//
// Nodes of the first release copy whole files. An entry of the replicated store (node/internal/store) holds the time,
// size and hash of the newest file; a node whose file is newer writes the entry, and the others fetch the file. While
// such a node is in the cluster, the others remember which file it holds, merge the difference when it writes the
// entry, and offer it the merged accounts by writing the entry themselves. They date that entry only microseconds after
// the previous one, so that any edit which they have not seen yet is newer and still gets published.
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

// Folder persists the ledger.
type Folder interface {
	Read(name string) ([]byte, error)
	Write(name string, contents []byte) error
}

// Store is the replicated store (node/internal/store).
type Store interface {
	Read(name string, into any) bool
	Author(name string) identity.Name
	Write(name string, value any) error
	Broadcast(ctx context.Context) (missed []identity.Name)
}

// Cluster gives access to the live peers.
type Cluster interface {
	Others() []identity.Name
	Ask(ctx context.Context, node identity.Name, request []byte) ([]byte, error)
}

// Config connects a mirror to its node.
type Config struct {
	Self identity.Name
	// Path returns the accounts file, or "" while the node has none.
	Path    func() string
	Folder  Folder
	Store   Store
	Cluster Cluster
	// Apply puts the accounts in text into effect.
	Apply func(text string)
	Log   *slog.Logger
}

// Mirror holds the accounts of one node. Its methods are safe for concurrent use.
type Mirror struct {
	cfg Config

	mu       sync.Mutex // guards the fields below; not held during a request to a peer
	state    state
	accounts map[string]string // of the ledger
	shards   []blob            // of the ledger
	saved    string            // hash of the state on disk
	unsaved  bool
	file     localFile
	offered  offer
	edited   bool // all peers must be notified
	pending  map[identity.Name]bool
	warned   map[string]bool

	legacy map[identity.Name]bool // whether each peer that has responded lacks a ledger; owned by Run
}

// state is what is persisted.
type state struct {
	Ledger ledger.Ledger `json:"ledger"`
	File   version       `json:"file"`
	// Peers are the files that nodes without a ledger were last seen to hold. The key "" is the file that they shared
	// with this node before its upgrade.
	Peers map[identity.Name]version `json:"peers,omitempty"`
}

// version is a file that has been applied to the ledger.
type version struct {
	Hash     string       `json:"hash"`
	Keys     []ledger.Key `json:"keys"`
	Modified time.Time    `json:"modified,omitzero"`
}

// blob is data that peers fetch by its hash.
type blob struct {
	hash string
	data []byte
}

func newBlob(data []byte) blob {
	sum := sha256.Sum256(data)
	return blob{hex.EncodeToString(sum[:]), data}
}

// Open loads the ledger from the data folder. The caller must call Reload next.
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
			cfg.Log.Warn("the ledger of accounts is corrupt; it is rebuilt from the accounts file and the other nodes", "file", StateFile, "error", err)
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

// sync runs one round. With repair it also recovers from lost messages and failed writes.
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

// commit puts a changed ledger into effect and persists it. The caller holds mu.
func (m *Mirror) commit() {
	if !m.active() {
		return
	}
	m.accounts, m.shards = m.state.Ledger.Accounts(), nil
	for _, part := range m.state.Ledger.Split(shardCount) {
		encoded, _ := json.Marshal(part) // cannot fail: only strings and numbers
		m.shards = append(m.shards, newBlob(encoded))
	}
	m.cfg.Apply(account.Rewrite(m.file.text, m.accounts))
	m.persist()
}

// persist writes the ledger first: after a crash, a file that is ahead of its ledger would look like an edit.
func (m *Mirror) persist() {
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
