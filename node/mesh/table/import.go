package table

import (
	"encoding/json"
	"errors"
	"fmt"
)

// Import writes the records of a kind from another cluster's table, whatever the budget.
// If adapt is not nil, it returns what to store.
func (t *Table) Import(from *Table, kind string, adapt func(json.RawMessage) (json.RawMessage, error)) (err error) {
	source := Kind[json.RawMessage]{table: from, name: kind}
	values := map[string][]byte{}
	for key, value := range source.All() {
		if adapt != nil {
			value, err = adapt(value)
		}
		if err != nil {
			return fmt.Errorf("import a record of kind %s: %w", kind, err)
		}
		values[key] = value
	}
	return (&Kind[json.RawMessage]{table: t, name: kind, priority: Withdrawal}).write(values)
}

// HasAllOfPeer reports whether a [Table.SyncWith] that returned err has fetched all that the peer has.
func HasAllOfPeer(err error) bool { return err == nil || errors.Is(err, errPeerPartial) }
