package recordings

import (
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/registry"
)

// Origins implements node/record/archive's Origins in the cluster's table. It grows by one record with each secret and each domain.
type Origins struct {
	rooms   *registry.Registry
	records *table.Kind[bool]
}

// OpenOrigins returns the origins in a table.
func OpenOrigins(t *table.Table, rooms *registry.Registry) Origins {
	return Origins{rooms, table.Define(t, table.Spec[bool]{Name: "recording-origin"})}
}

// All returns the origins.
func (o Origins) All() []string { return o.records.Keys() }

// Add waits for a complete table, because one that is written before its first fill would not count as partial during it.
func (o Origins) Add(origins ...string) {
	for _, origin := range origins {
		if _, known := o.records.Get(origin); !known && o.rooms.IsComplete() {
			_ = o.records.Put(origin, true) // the table logs what it cannot save, and the archive repeats the call
		}
	}
}
