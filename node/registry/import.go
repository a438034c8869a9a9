package registry

import (
	"encoding/json"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// Import adds the rooms that the node had before it joined this cluster. One whose name is taken arrives displaced.
func (g *Registry) Import(from *table.Table) error {
	g.writing.Lock()
	defer g.writing.Unlock()
	if err := g.cfg.Table.Import(from, formerSpec.Name, nil); err != nil {
		return err
	}
	return g.cfg.Table.Import(from, "room", func(value json.RawMessage) (json.RawMessage, error) {
		var r stored.Room
		if err := json.Unmarshal(value, &r); err != nil {
			return nil, err
		}
		if holder, taken := g.Named(time.Now(), r.Name); taken {
			r.Claimed = max(r.Claimed, holder.Claimed+1)
		}
		return json.Marshal(r)
	})
}
