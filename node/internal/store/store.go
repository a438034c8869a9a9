// Package store keeps the notes that all nodes of a cluster have (cascade/lww): in the data folder, so that they outlive a start of all
// nodes at once, and between the nodes.
//
// # The wire
//
// Two nodes exchange notes by the questions of cascade/member, which are sealed with a key of the cluster's secret. The task and the answer are
//
//	{"board": {"seen": {NAME: STAMP, ...}, "notes": {NAME: NOTE, ...}}}
//
// where seen is what the sender has and notes are what the other one lacks, as far as the sender knows. They go on until neither lacks anything. A node of
// before there were notes answers with something else, and counts as one that has none.
//
// A node that wrote a note tells all others at once ([Store.Broadcast]). Besides, every node asks one other every ten seconds, and more often until it
// has heard of a few: so a newcomer has everything within seconds, and so have both sides of a partition that heals.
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
)

const (
	file = "notes.json" // in the data folder

	beat      = time.Second
	often     = 10 * time.Second   // between questions
	newcomer  = 3                  // nodes that one asks as soon as it can
	askTime   = 5 * time.Second    // for a node to answer
	askedOnce = 16                 // nodes that are told at the same time
	rounds    = lww.MaxEntries + 2 // of one exchange: each brings something
)

// Folder is where notes are kept.
type Folder interface {
	Read(name string) ([]byte, error)
	Write(name string, contents []byte) error
}

// Cluster is who else is there.
type Cluster interface {
	// Others returns the living nodes besides this one.
	Others() []identity.Name
	// Ask has another node do a task ([Store.Handle]) and returns its answer.
	Ask(ctx context.Context, node identity.Name, task []byte) ([]byte, error)
}

// Config says whose notes they are.
type Config struct {
	Self    identity.Name
	Folder  Folder
	Cluster Cluster
	// OnChange is called when notes have changed, before the node that brought them gets an answer. It may read notes.
	OnChange func()
	Log      *slog.Logger
}

// Store has the notes of a node. Its methods may be called at once from several goroutines.
type Store struct {
	cfg Config

	mu     sync.Mutex // guards
	board  lww.Map
	theirs map[identity.Name]map[string]lww.Version // what others had when they were last heard
	heard  bool

	saving  sync.Mutex // guards
	unsaved bool
}

// Open reads the notes of the last start. A file that is broken is replaced by what the others have.
func Open(cfg Config) (*Store, error) {
	k := &Store{cfg: cfg, board: lww.Map{}, theirs: map[identity.Name]map[string]lww.Version{}}
	contents, err := cfg.Folder.Read(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return k, nil
	case err != nil:
		return nil, fmt.Errorf("read notes: %w", err)
	}
	var kept lww.Map
	if err := json.Unmarshal(contents, &kept); err != nil {
		cfg.Log.Warn("the notes in the data folder are broken; the other nodes have them too", "file", file, "error", err)
		if err := cfg.Folder.Write(file+".broken", contents); err != nil {
			cfg.Log.Warn("no copy of the broken notes is kept", "error", err)
		}
	}
	k.board.Merge(kept)
	return k, nil
}

// Read fills in a value from a note, and reports whether there is one.
func (k *Store) Read(name string, into any) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.board.Read(name, into)
}

// Author returns the node that wrote a note.
func (k *Store) Author(name string) identity.Name {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.board[name].By
}

// Write replaces a note here. The others learn of it by Tell, or in time.
func (k *Store) Write(name string, value any) error {
	k.mu.Lock()
	err := k.board.Write(time.Now(), k.cfg.Self, name, value)
	k.mu.Unlock()
	if err == nil {
		k.changed()
	}
	return err
}

func (k *Store) changed() {
	k.cfg.OnChange()
	k.saving.Lock()
	defer k.saving.Unlock()
	k.save()
}

// retrySave writes the notes that an earlier write has failed to keep.
func (k *Store) retrySave() {
	k.saving.Lock()
	defer k.saving.Unlock()
	if k.unsaved {
		k.save()
	}
}

func (k *Store) save() {
	k.mu.Lock()
	contents, err := json.Marshal(k.board)
	k.mu.Unlock()
	if err == nil {
		err = k.cfg.Folder.Write(file, contents)
	}
	if err != nil && !k.unsaved {
		k.cfg.Log.Warn("notes cannot be kept; a start of all nodes at once would lose them", "error", err)
	}
	k.unsaved = err != nil
}

// Synced reports whether another node has said what it knows since the start.
func (k *Store) Synced() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.heard
}

// frame is a message of one keeper to another.
type frame struct {
	Board *message `json:"board"`
}

type message struct {
	Seen  map[string]lww.Version `json:"seen"`
	Notes lww.Map                `json:"notes,omitempty"`
}

// Handle answers another node. It returns false for a task that is none of this package's.
func (k *Store) Handle(task []byte) ([]byte, bool) {
	var f frame
	if err := json.Unmarshal(task, &f); err != nil || f.Board == nil {
		return nil, false
	}
	k.take(f.Board.Notes)
	k.mu.Lock()
	defer k.mu.Unlock()
	answer, err := json.Marshal(frame{&message{Seen: k.board.Versions(), Notes: k.board.NewerThan(f.Board.Seen)}})
	return answer, err == nil
}

func (k *Store) take(some lww.Map) {
	k.mu.Lock()
	taken := k.board.Merge(some)
	k.mu.Unlock()
	if len(taken) > 0 {
		k.changed()
	}
}

var errOld = errors.New("its release keeps no notes")

// SyncWith makes the notes of another node and of this one equal.
func (k *Store) SyncWith(ctx context.Context, node identity.Name) error {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	for range rounds {
		k.mu.Lock()
		ours := message{Seen: k.board.Versions()}
		if seen, known := k.theirs[node]; known {
			ours.Notes = k.board.NewerThan(seen)
		}
		k.mu.Unlock()
		task, err := json.Marshal(frame{&ours})
		if err != nil {
			return err
		}
		answer, err := k.cfg.Cluster.Ask(ctx, node, task)
		if err != nil {
			return err
		}
		var f frame
		old := json.Unmarshal(answer, &f) != nil || f.Board == nil
		if old {
			f.Board = &message{}
		}
		k.take(f.Board.Notes)
		k.mu.Lock()
		k.theirs[node], k.heard = f.Board.Seen, true
		lacks := len(k.board.NewerThan(f.Board.Seen)) + len(f.Board.Notes)
		k.mu.Unlock()
		switch {
		case old:
			return errOld
		case lacks == 0:
			return nil
		}
	}
	return nil // the rest comes next time
}

// Broadcast brings all others up to date, and returns those that did not take it.
func (k *Store) Broadcast(ctx context.Context) (missed []identity.Name) {
	var telling sync.WaitGroup
	var mu sync.Mutex
	slots := make(chan struct{}, askedOnce)
	for _, node := range k.cfg.Cluster.Others() {
		slots <- struct{}{}
		telling.Go(func() {
			defer func() { <-slots }()
			if err := k.SyncWith(ctx, node); err != nil {
				mu.Lock()
				missed = append(missed, node)
				mu.Unlock()
			}
		})
	}
	telling.Wait()
	return missed
}

// Run asks the others until ctx ends.
func (k *Store) Run(ctx context.Context) {
	ticker := time.NewTicker(beat)
	defer ticker.Stop()
	var last time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			k.retrySave()
			node, first := k.next()
			if node == "" || !first && now.Sub(last) < often {
				continue
			}
			last = now
			if err := k.SyncWith(ctx, node); err != nil {
				k.cfg.Log.Debug("a node does not say what it knows", "peer", string(node), "error", err)
			}
		}
	}
}

// next returns whom to ask, and whether that is for the first time and soon. Who is gone is forgotten.
func (k *Store) next() (identity.Name, bool) {
	others := k.cfg.Cluster.Others()
	k.mu.Lock()
	defer k.mu.Unlock()
	for node := range k.theirs {
		if !slices.Contains(others, node) {
			delete(k.theirs, node)
		}
	}
	if len(others) == 0 {
		return "", false
	}
	strangers := slices.DeleteFunc(slices.Clone(others), func(node identity.Name) bool { _, known := k.theirs[node]; return known })
	if len(k.theirs) < newcomer && len(strangers) > 0 {
		return strangers[rand.IntN(len(strangers))], true
	}
	return others[rand.IntN(len(others))], false
}
