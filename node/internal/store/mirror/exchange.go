package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/internal/store/ledger"
)

const (
	pieceSize   = 8 << 10 // with its frame it fits into one question
	askTimeout  = 5 * time.Second
	maxParallel = 16
)

var errNotHeld = errors.New("the node does not hold it any more")

type frame struct {
	Ledger *summary `json:"ledger,omitempty"`
	Mirror *piece   `json:"mirror,omitempty"`
}

// summary describes a ledger. A node without accounts sends no shards.
type summary struct {
	From   identity.Name `json:"from"`
	Shards []shard       `json:"shards,omitempty"`
}

type shard struct {
	Hash string `json:"hash"`
	Size int    `json:"size"`
}

type piece struct {
	Hash  string `json:"hash"`
	From  int    `json:"from,omitempty"`
	Piece []byte `json:"piece,omitempty"`
}

// Handle answers another node. It returns false for a task that is none of this package's.
func (m *Mirror) Handle(task []byte) ([]byte, bool) {
	var q, a frame
	if err := json.Unmarshal(task, &q); err != nil || q.Ledger == nil && q.Mirror == nil {
		return nil, false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if q.Ledger != nil {
		a.Ledger = m.summary()
		if m.active() && !slices.Equal(q.Ledger.Shards, a.Ledger.Shards) {
			m.pending[q.Ledger.From] = true
		}
	} else {
		a.Mirror = m.piece(q.Mirror.Hash, q.Mirror.From)
	}
	answer, err := json.Marshal(a)
	return answer, err == nil
}

func (m *Mirror) summary() *summary {
	s := &summary{From: m.cfg.Self}
	if m.active() {
		for _, b := range m.shards {
			s.Shards = append(s.Shards, shard{b.hash, len(b.data)})
		}
	}
	return s
}

func (m *Mirror) piece(hash string, from int) *piece {
	for _, b := range append([]blob{m.offered.blob}, m.shards...) {
		if hash == b.hash && from >= 0 && from < len(b.data) {
			return &piece{Hash: hash, Piece: b.data[from:min(from+pieceSize, len(b.data))]}
		}
	}
	return &piece{}
}

// exchange compares ledgers with the nodes that are due, and merges those that differ.
func (m *Mirror) exchange(ctx context.Context, others []identity.Name, random bool) error {
	maps.DeleteFunc(m.legacy, func(node identity.Name, _ bool) bool { return !slices.Contains(others, node) })
	m.mu.Lock()
	if random && len(others) > 0 {
		m.pending[others[rand.IntN(len(others))]] = true
	}
	due := slices.DeleteFunc(slices.Clone(others), func(node identity.Name) bool {
		_, met := m.legacy[node]
		return met && !m.edited && !m.pending[node]
	})
	clear(m.pending)
	m.edited = false
	own := m.summary()
	m.mu.Unlock()

	answers, failures := make([]frame, len(due)), make([]error, len(due))
	var asking sync.WaitGroup
	slots := make(chan struct{}, maxParallel)
	for i, node := range due {
		slots <- struct{}{}
		asking.Go(func() {
			defer func() { <-slots }()
			answers[i], failures[i] = m.ask(ctx, node, frame{Ledger: own})
		})
	}
	asking.Wait()

	var problems []error
	merged := map[string]bool{newBlob([]byte("{}")).hash: true}
	for _, s := range own.Shards {
		merged[s.Hash] = true
	}
	for i, node := range due {
		theirs, err := answers[i].Ledger, failures[i]
		if err == nil {
			m.legacy[node] = theirs == nil
		}
		if err == nil && theirs != nil {
			if err = m.pull(ctx, node, theirs.Shards, merged); !errors.Is(err, errNotHeld) {
				problems = append(problems, err)
			}
		}
		if err != nil {
			m.mu.Lock()
			m.pending[node] = true
			m.mu.Unlock()
		}
	}
	return errors.Join(problems...)
}

// pull merges the shards of a node whose hashes are not in merged, and adds them there. What arrives before an error counts, so a large ledger
// also crosses a slow link.
func (m *Mirror) pull(ctx context.Context, node identity.Name, shards []shard, merged map[string]bool) (err error) {
	other := ledger.Ledger{}
	for _, i := range rand.Perm(len(shards)) {
		s := shards[i]
		if merged[s.Hash] {
			continue
		}
		var fetched blob
		var part ledger.Ledger
		if fetched, err = m.fetch(ctx, node, s.Hash, s.Size, maxShard); err == nil {
			err = json.Unmarshal(fetched.data, &part)
		}
		if err != nil {
			err = fmt.Errorf("fetch the ledger of %s: %w", node, err)
			break
		}
		maps.Copy(other, part)
		merged[s.Hash] = true
	}
	if len(other) > 0 {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.state.Ledger.Merge(other)
		m.commit()
	}
	return err
}

// ask returns an empty frame when the node does not know the question.
func (m *Mirror) ask(ctx context.Context, node identity.Name, question frame) (frame, error) {
	task, err := json.Marshal(question)
	if err != nil {
		return frame{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answer, err := m.cfg.Cluster.Ask(ctx, node, task)
	var a frame
	if err != nil || json.Unmarshal(answer, &a) != nil {
		return frame{}, err
	}
	return a, nil
}

func (m *Mirror) fetch(ctx context.Context, node identity.Name, hash string, size, limit int) (blob, error) {
	if size > limit {
		return blob{}, fmt.Errorf("%d bytes, at most %d", size, limit)
	}
	var data []byte
	for len(data) < size {
		next, err := m.fetchPiece(ctx, node, hash, len(data))
		if err != nil {
			return blob{}, err
		}
		data = append(data, next...)
	}
	b := newBlob(data)
	if b.hash != hash {
		return blob{}, errors.New("the content does not match its hash")
	}
	return b, nil
}

func (m *Mirror) fetchPiece(ctx context.Context, node identity.Name, hash string, from int) ([]byte, error) {
	a, err := m.ask(ctx, node, frame{Mirror: &piece{Hash: hash, From: from}})
	if err != nil {
		return nil, err
	}
	if a.Mirror == nil || len(a.Mirror.Piece) == 0 {
		return nil, errNotHeld
	}
	return a.Mirror.Piece, nil
}
