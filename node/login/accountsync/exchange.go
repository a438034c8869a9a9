package accountsync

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
	"github.com/atoll-mesh/atoll/node/login/ledger"
)

const (
	chunkSize      = 8 << 10 // with its envelope a chunk fits into one request
	requestTimeout = 5 * time.Second
	maxParallel    = 16
)

var errNotHeld = errors.New("the peer no longer has the data")

type frame struct {
	Ledger *summary `json:"ledger,omitempty"`
	Mirror *chunk   `json:"mirror,omitempty"`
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

type chunk struct {
	Hash string `json:"hash"`
	From int    `json:"from,omitempty"`
	Data []byte `json:"piece,omitempty"`
}

// Handle responds to a peer's request. It returns false if the request is not for this package.
func (m *Mirror) Handle(request []byte) ([]byte, bool) {
	var q, a frame
	if err := json.Unmarshal(request, &q); err != nil || q.Ledger == nil && q.Mirror == nil {
		return nil, false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if q.Ledger != nil {
		a.Ledger = m.summary()
		if m.active() && !slices.Equal(q.Ledger.Shards, a.Ledger.Shards) && !slices.Equal(q.Ledger.Shards, m.merged[q.Ledger.From]) {
			m.pending[q.Ledger.From] = true
		}
	} else {
		a.Mirror = m.chunk(q.Mirror.Hash, q.Mirror.From)
	}
	response, err := json.Marshal(a)
	return response, err == nil
}

func (m *Mirror) summary() *summary {
	s := &summary{From: m.cfg.Self}
	if !m.active() {
		return s
	}
	if m.shards == nil {
		named := m.state.Ledger.Renamed(func(pseudonym string) string { return m.names[pseudonym] })
		named.Prune(maxDead)
		for _, part := range named.Split(shardCount) {
			encoded, _ := json.Marshal(part) // cannot fail: only strings and numbers
			m.shards = append(m.shards, newBlob(encoded))
		}
	}
	for _, b := range m.shards {
		s.Shards = append(s.Shards, shard{b.hash, len(b.data)})
	}
	return s
}

func (m *Mirror) chunk(hash string, from int) *chunk {
	for _, b := range append([]blob{m.offered.blob}, m.shards...) {
		if hash == b.hash && from >= 0 && from < len(b.data) {
			return &chunk{Hash: hash, Data: b.data[from:min(from+chunkSize, len(b.data))]}
		}
	}
	return &chunk{}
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
	maps.DeleteFunc(m.merged, func(node identity.Name, _ []shard) bool { return !slices.Contains(others, node) })
	m.edited = false
	own := m.summary()
	m.mu.Unlock()

	responses, failures := make([]frame, len(due)), make([]error, len(due))
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxParallel)
	for i, node := range due {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			responses[i], failures[i] = m.ask(ctx, node, frame{Ledger: own})
		})
	}
	wg.Wait()

	var problems []error
	merged := map[string]bool{newBlob([]byte("{}")).hash: true}
	for _, s := range own.Shards {
		merged[s.Hash] = true
	}
	for i, node := range due {
		theirs, err := responses[i].Ledger, failures[i]
		if err == nil {
			m.legacy[node] = theirs == nil
		}
		if err == nil && theirs != nil {
			if err = m.fetchShards(ctx, node, theirs.Shards, merged); !errors.Is(err, errNotHeld) {
				problems = append(problems, err)
			}
		}
		m.mu.Lock()
		if err != nil {
			m.pending[node] = true
		} else if theirs != nil {
			m.merged[node] = theirs.Shards
		}
		m.mu.Unlock()
	}
	return errors.Join(problems...)
}

// fetchShards merges those shards of a peer whose hashes are not in merged, and adds the hashes to merged. Shards that
// arrive before an error are kept, so that a large ledger also crosses a slow link.
func (m *Mirror) fetchShards(ctx context.Context, node identity.Name, shards []shard, merged map[string]bool) (err error) {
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
		known := len(m.names)
		m.state.Ledger.Merge(other.Renamed(m.names.conceal))
		m.edited = m.edited || len(m.names) > known // a name may reveal a removal that the peer has missed
		m.commit()
	}
	return err
}

// ask returns an empty frame if the peer does not know the request.
func (m *Mirror) ask(ctx context.Context, node identity.Name, req frame) (frame, error) {
	request, err := json.Marshal(req)
	if err != nil {
		return frame{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := m.cfg.Cluster.Ask(ctx, node, request)
	var a frame
	if err != nil || json.Unmarshal(response, &a) != nil {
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
		next, err := m.fetchChunk(ctx, node, hash, len(data))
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

func (m *Mirror) fetchChunk(ctx context.Context, node identity.Name, hash string, from int) ([]byte, error) {
	a, err := m.ask(ctx, node, frame{Mirror: &chunk{Hash: hash, From: from}})
	if err != nil {
		return nil, err
	}
	if a.Mirror == nil || len(a.Mirror.Data) == 0 {
		return nil, errNotHeld
	}
	return a.Mirror.Data, nil
}
