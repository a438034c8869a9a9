package accountsync

import (
	"errors"
	"maps"

	"github.com/atoll-mesh/atoll/node/login/ledger"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

// maxHistory bounds the dead lines and tombstones of one name.
const maxHistory = 256

// Records are the accounts in the table: the ledger of each name, under its pseudonym.
type Records = table.Kind[ledger.Ledger]

// NewRecords makes a table merge accounts. It must be called before the table meets a peer.
func NewRecords(t *table.Table) *Records {
	return table.Define(t, table.Spec[ledger.Ledger]{
		Name: "account", Budget: 64 << 20, Priority: table.Operator, Merge: mergeHistories,
	})
}

func mergeHistories(older, newer ledger.Ledger) ledger.Ledger {
	if newer == nil {
		newer = ledger.Ledger{}
	}
	newer.Merge(older)
	newer.Prune(maxHistory)
	return newer
}

// pull merges the table into the ledger. It reports whether the ledger has changed, and returns the records that the table
// lacks. The caller holds mu.
func (m *Mirror) pull() (changed bool, unpublished map[string]ledger.Ledger) {
	merged, unpublished := make(ledger.Ledger, len(m.state.Ledger)), m.state.Ledger.ByName()
	for name, stored := range m.cfg.Records.All() {
		if !maps.Equal(unpublished[name], stored) {
			unpublished[name] = mergeHistories(stored, unpublished[name])
		}
		if maps.Equal(unpublished[name], stored) {
			maps.Copy(merged, stored)
			delete(unpublished, name)
		}
	}
	for _, history := range unpublished {
		history.Prune(maxHistory)
		maps.Copy(merged, history)
	}
	changed = !maps.Equal(merged, m.state.Ledger)
	m.state.Ledger = merged
	return changed, unpublished
}

// publish writes records to the table. The caller holds mu.
func (m *Mirror) publish(records map[string]ledger.Ledger) {
	err := m.cfg.Records.PutAll(records)
	if errors.Is(err, table.ErrNotDurable) { // the table retries that, and fails the doctor meanwhile
		err = nil
	}
	m.publishErr = err
	m.warn("changed accounts are in effect at this node only", err)
}

// follow puts the table's changes into effect.
func (m *Mirror) follow() {
	m.mu.Lock()
	defer m.mu.Unlock()
	changed, unpublished := m.pull()
	if changed {
		m.activate()
	}
	m.publish(unpublished)
}
