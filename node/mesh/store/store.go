// Package store is the cluster's replicated store. It keeps the entries of cascade/lww in the data folder, so that they
// survive a restart of all nodes at once, and replicates them between the nodes.
//
// # Protocol
//
// Two nodes exchange entries by node/mesh/rpc. Request and response have the same form:
//
//	{"board": {"seen": {NAME: VERSION, ...}, "notes": {NAME: ENTRY, ...}}}
//
// "seen" lists the versions that the sender has, and "notes" holds the entries that the peer lacks, as far as the
// sender knows. The exchange repeats until neither side lacks anything.
//
// A node that has written an entry pushes it to all peers at once ([Store.Broadcast]). In addition, every node syncs
// with one peer every ten seconds, and more often until it has heard from a few. So a new node has all entries within
// seconds, and so do both sides of a partition that heals.
package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/lww"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

const (
	// File is the name of the store in the data folder.
	File = "notes.json"
	// WitnessFile is empty, and says that File must exist.
	WitnessFile = "notes.last"

	tickInterval     = time.Second
	syncInterval     = 10 * time.Second
	initialSyncPeers = 3                  // peers that a node syncs with as soon as it can
	syncTimeout      = 5 * time.Second    // for a whole exchange with one peer
	maxParallel      = 16                 // peers that a broadcast contacts concurrently
	maxRounds        = lww.MaxEntries + 2 // of one exchange; each round transfers at least one entry
)

// Folder persists the entries.
type Folder interface {
	Read(name string) ([]byte, error)
	Write(name string, contents []byte) error
}

// Cluster gives access to the peers.
type Cluster interface {
	rpc.Doer
	Peers() []member.Member
}

// Config connects a store to its node.
type Config struct {
	Self    identity.Name
	Folder  Folder
	Cluster Cluster
	// OnChange is called after entries have changed, before the peer that sent them gets its response. It may read the
	// store.
	OnChange func()
	Log      *slog.Logger
}

// Store is one node's replica. Its methods are safe for concurrent use.
type Store struct {
	cfg Config

	mu           sync.Mutex // guards the fields below
	entries      lww.Map
	peerVersions map[identity.Name]map[string]lww.Version // as of the last exchange with each peer
	synced       bool
	damaged      bool
	saveErr      error

	saveMu sync.Mutex // serializes saves; taken before mu
}

// Open loads the entries from the data folder. Of a damaged file it keeps what is readable.
func Open(cfg Config) (*Store, error) {
	s := &Store{cfg: cfg, entries: lww.Map{}, peerVersions: map[identity.Name]map[string]lww.Version{}}
	contents, err := cfg.Folder.Read(File)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		_, missing := cfg.Folder.Read(WitnessFile)
		s.damaged = missing == nil
		return s, nil
	case err != nil:
		return nil, fmt.Errorf("read the replicated store: %w", err)
	}
	s.witness()
	s.entries, s.damaged = decode(contents)
	if s.damaged {
		cfg.Log.Warn("the replicated store is incomplete", "error", ErrDamaged)
	}
	if !json.Valid(contents) {
		if err := cfg.Folder.Write(File+".broken", contents); err != nil {
			cfg.Log.Warn("cannot back up the corrupt replicated store", "error", err)
		}
	}
	return s, nil
}

// Err returns [ErrDamaged], or why the entries are not on disk.
func (s *Store) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.damaged {
		return ErrDamaged
	}
	return s.saveErr
}

// AcceptLoss takes the entries for complete, and reports whether they were damaged.
func (s *Store) AcceptLoss() (bool, error) {
	s.mu.Lock()
	wasDamaged := s.damaged
	s.damaged = false
	s.mu.Unlock()
	if !wasDamaged {
		return false, nil
	}
	s.save()
	return true, s.Err()
}

// Read decodes an entry's value into into, and reports whether there is one.
func (s *Store) Read(name string, into any) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.entries.Read(name, into)
}

// Write replaces an entry locally. The peers learn of it from Broadcast or from the periodic sync.
func (s *Store) Write(name string, value any) error {
	s.mu.Lock()
	err := s.entries.Write(time.Now(), s.cfg.Self, name, value)
	s.mu.Unlock()
	if err == nil {
		s.changed()
	}
	return err
}

func (s *Store) changed() {
	s.cfg.OnChange()
	s.save()
}

// retrySave saves the entries if the last save failed.
func (s *Store) retrySave() {
	s.mu.Lock()
	hasFailed := s.saveErr != nil
	s.mu.Unlock()
	if hasFailed {
		s.save()
	}
}

// Snapshot returns the entries in the format of [File], unless some may be missing.
func (s *Store) Snapshot() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.damaged {
		return nil, fmt.Errorf("%w; see atoll doctor", ErrDamaged)
	}
	return encode(s.entries, false)
}

func (s *Store) save() {
	s.saveMu.Lock()
	defer s.saveMu.Unlock()
	s.mu.Lock()
	contents, err := encode(s.entries, s.damaged)
	s.mu.Unlock()
	if err == nil {
		err = s.cfg.Folder.Write(File, contents)
	}
	if err == nil {
		s.witness()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil && s.saveErr == nil {
		s.cfg.Log.Warn("cannot save the replicated store; its changes are lost if all nodes restart at once", "error", err)
	}
	s.saveErr = err
}

// Synced reports whether this node has completed a request to a peer since it started.
func (s *Store) Synced() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.synced
}

// frame is the envelope of a message between two stores.
type frame struct {
	Message *message `json:"board"`
}

type message struct {
	Versions map[string]lww.Version `json:"seen"`
	Entries  lww.Map                `json:"notes,omitempty"`
	Damaged  bool                   `json:"damaged,omitempty"`
}

func (s *Store) route() rpc.Route[frame, frame] {
	return rpc.Route[frame, frame]{Path: "/v1/notes", Peers: s.cfg.Cluster, Handler: s.respond}
}

// Serve answers the requests of peers.
func (s *Store) Serve(mux rpc.Mux) { s.route().Serve(mux) }

func (s *Store) respond(_ context.Context, _ identity.Name, f frame) (frame, error) {
	if f.Message == nil {
		return frame{}, rpc.ErrNotServed
	}
	s.merge(f.Message)
	s.mu.Lock()
	defer s.mu.Unlock()
	newer := s.entries.NewerThan(f.Message.Versions)
	return frame{&message{Versions: s.entries.Versions(), Entries: newer, Damaged: s.damaged}}, nil
}

func (s *Store) merge(m *message) {
	s.mu.Lock()
	wasEmpty := len(s.entries) == 0
	merged := s.entries.Merge(m.Entries)
	if m.Damaged && wasEmpty && len(merged) > 0 { // a new node knows no better
		s.damaged = true
	}
	s.mu.Unlock()
	if len(merged) > 0 {
		s.changed()
	}
}

// SyncWith exchanges entries with a peer, which need not be a member, until both have the same.
func (s *Store) SyncWith(ctx context.Context, peer member.Member) error {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	for range maxRounds {
		s.mu.Lock()
		ours := message{Versions: s.entries.Versions(), Damaged: s.damaged}
		if seen, known := s.peerVersions[peer.Name]; known {
			ours.Entries = s.entries.NewerThan(seen)
		}
		s.mu.Unlock()
		f, err := s.route().Ask(ctx, peer, frame{&ours})
		if err != nil {
			return err
		}
		if f.Message == nil {
			return fmt.Errorf("node %s has sent no entries", peer.Name)
		}
		s.merge(f.Message)
		s.mu.Lock()
		s.peerVersions[peer.Name] = f.Message.Versions
		s.synced = true
		remaining := len(s.entries.NewerThan(f.Message.Versions)) + len(f.Message.Entries)
		s.mu.Unlock()
		if remaining > 0 {
			continue
		}
		if !f.Message.Damaged && len(f.Message.Versions) > 0 {
			_, _ = s.AcceptLoss() // Run repeats a failed save
		}
		return nil
	}
	return nil // the next sync transfers the rest
}

// Broadcast syncs with all peers, and returns those for which that failed.
func (s *Store) Broadcast(ctx context.Context) (missed []identity.Name) {
	var wg sync.WaitGroup
	var mu sync.Mutex
	slots := make(chan struct{}, maxParallel)
	for _, node := range s.livePeers() {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			if err := s.SyncWith(ctx, node); err != nil {
				mu.Lock()
				missed = append(missed, node.Name)
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	return missed
}

// Run syncs with the peers periodically until ctx ends.
func (s *Store) Run(ctx context.Context) {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	var last time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			s.retrySave()
			node, initial := s.nextPeer()
			if node.Name == "" || !initial && now.Sub(last) < syncInterval {
				continue
			}
			last = now
			if err := s.SyncWith(ctx, node); err != nil {
				s.cfg.Log.Debug("cannot sync the replicated store with a peer", "peer", string(node.Name), "error", err)
			}
		}
	}
}

// nextPeer returns the peer to sync with, and whether the sync is an initial one that must not wait. It also forgets
// peers that are gone.
func (s *Store) nextPeer() (member.Member, bool) {
	others := s.livePeers()
	s.mu.Lock()
	defer s.mu.Unlock()
	alive := make(map[identity.Name]bool, len(others))
	for _, m := range others {
		alive[m.Name] = true
	}
	for node := range s.peerVersions {
		if !alive[node] {
			delete(s.peerVersions, node)
		}
	}
	if len(others) == 0 {
		return member.Member{}, false
	}
	unsynced := slices.DeleteFunc(slices.Clone(others), func(m member.Member) bool {
		_, known := s.peerVersions[m.Name]
		return known
	})
	if len(s.peerVersions) < initialSyncPeers && len(unsynced) > 0 {
		return unsynced[rand.IntN(len(unsynced))], true
	}
	return others[rand.IntN(len(others))], false
}

func (s *Store) livePeers() []member.Member {
	return slices.DeleteFunc(s.cfg.Cluster.Peers(), func(m member.Member) bool { return m.State != member.Alive })
}
