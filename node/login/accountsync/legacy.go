package accountsync

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config/plain"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/ledger"
)

const (
	entryName = "accounts"
	// maxPeers bounds the number of absent legacy nodes whose files are remembered.
	maxPeers = 8
)

// fileEntry is the store entry that describes the newest file for nodes without a ledger.
type fileEntry struct {
	Changed time.Time `json:"changed"`
	Size    int       `json:"size"`
	Hash    string    `json:"hash"`
	Merged  bool      `json:"merged,omitempty"` // a node with a ledger wrote it
}

// offer is the file that the entry describes.
type offer struct {
	blob
	text  string
	lines []ledger.Line
}

func newOffer(b blob) (offer, error) {
	text, err := plain.Text(b.data)
	if err != nil {
		return offer{}, err
	}
	lines, err := account.Lines(text)
	return offer{b, text, lines}, err
}

// inherit remembers the first file of an upgraded node, if it is the one that the cluster shared at the time.
func (m *Mirror) inherit(first version) {
	var n fileEntry
	if m.cfg.Store.Read(entryName, &n) && n.Hash == first.Hash {
		m.state.Peers[""] = first
	}
}

// serveLegacy merges the edits of nodes without a ledger, and offers them the result.
func (m *Mirror) serveLegacy(ctx context.Context, others []identity.Name) error {
	peers := slices.DeleteFunc(slices.Clone(others), func(node identity.Name) bool { return !m.legacy[node] })
	if len(peers) == 0 {
		return nil
	}
	var n fileEntry
	author := m.cfg.Store.Author(entryName)
	m.cfg.Store.Read(entryName, &n)
	if author != m.cfg.Store.Author(entryName) {
		return nil
	}
	current, held := m.fetchOffer(ctx, n, author, others)
	holders := m.holders(ctx, peers, n)

	m.mu.Lock()
	if held {
		m.mergeOffer(current, n, author, holders)
		m.forgetPeers(others)
	}
	// Ledgers are exchanged first; otherwise a lagging node would replace this entry with an outdated one.
	wait := m.edited || m.pending[author] && n.Merged
	settled := held && maps.Equal(accountsOf(current.lines), m.accounts) || n.Hash == "" && len(m.accounts) == 0
	if wait || settled {
		m.mu.Unlock()
		return nil
	}
	next, err := m.makeOffer(current, held)
	m.mu.Unlock()
	if err != nil {
		return err
	}
	if err := m.cfg.Store.Write(entryName, fileEntry{Changed: dateAfter(n, held), Size: len(next.data), Hash: next.hash, Merged: true}); err != nil {
		return err
	}
	m.cfg.Store.Broadcast(ctx)
	return nil
}

// fetchOffer returns the file that an entry describes, if a live node holds it.
func (m *Mirror) fetchOffer(ctx context.Context, n fileEntry, author identity.Name, others []identity.Name) (offer, bool) {
	m.mu.Lock()
	known := m.offered
	m.mu.Unlock()
	if n.Hash == "" || known.hash == n.Hash {
		return known, n.Hash != ""
	}
	for _, node := range append([]identity.Name{author}, others...) {
		if b, err := m.fetch(ctx, node, n.Hash, n.Size, maxLegacyFile); err == nil {
			o, err := newOffer(b)
			return o, err == nil
		}
	}
	return offer{}, false
}

// holders returns the peers that have adopted the entry's file since they were last asked.
func (m *Mirror) holders(ctx context.Context, peers []identity.Name, n fileEntry) []identity.Name {
	return slices.DeleteFunc(slices.Clone(peers), func(node identity.Name) bool {
		m.mu.Lock()
		known := m.state.Peers[node].Hash == n.Hash
		m.mu.Unlock()
		if known || n.Size <= 0 {
			return true
		}
		_, err := m.fetchChunk(ctx, node, n.Hash, n.Size-1)
		return err != nil
	})
}

// mergeOffer merges the changes of an entry's author, and remembers which peers hold its file. The caller holds mu.
func (m *Mirror) mergeOffer(o offer, n fileEntry, author identity.Name, holders []identity.Name) {
	m.offered = o
	last, known := m.state.Peers[author]
	if !n.Merged && last.Hash != n.Hash {
		if !known {
			last = m.state.Peers[""]
		}
		delete(m.state.Peers, "")
		edit, now := newEdit(last, o.text, m.names.concealLines(o.lines)), time.Now()
		edit.Remote = true
		if edit.First && n.Changed.Before(now) {
			now = n.Changed // its accounts are at least that old
		}
		m.report(m.state.Ledger.Apply(edit, now), "peer", string(author))
		holders, m.edited = append(holders, author), true
	}
	for _, node := range holders {
		m.state.Peers[node] = version{Hash: n.Hash, Keys: ledger.Keys(o.lines)}
	}
	if len(holders) > 0 {
		m.commit()
	}
}

func (m *Mirror) forgetPeers(others []identity.Name) {
	for node := range m.state.Peers {
		if len(m.state.Peers) > maxPeers && !slices.Contains(others, node) {
			delete(m.state.Peers, node)
		}
	}
}

// makeOffer writes the merged accounts into the file that the peers have, which keeps their comments. The caller holds mu.
func (m *Mirror) makeOffer(current offer, held bool) (offer, error) {
	if !held {
		current.text = m.file.text
	}
	text := account.Rewrite(current.text, m.accounts)
	if len(text) > maxLegacyFile {
		return offer{}, fmt.Errorf("the merged accounts have more than %d bytes, which nodes of the first release refuse", maxLegacyFile)
	}
	next, err := newOffer(newBlob([]byte(text)))
	if err == nil {
		m.offered = next
	}
	return next, err
}

// dateAfter returns the time for the entry that replaces n. Peers adopt its file unless their own is newer.
func dateAfter(n fileEntry, held bool) time.Time {
	// Peers notice a new file by its time alone, so two nodes must not choose the same.
	step := time.Microsecond + rand.N(10*time.Microsecond)
	switch {
	case n.Hash == "":
		return time.Unix(1, 0).Add(step).UTC()
	case !held && !n.Merged: // its author is unreachable, and will offer the file again if it is still the newer one
		return n.Changed.Add(step - time.Second)
	}
	return n.Changed.Add(step)
}
