package node

import (
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/audit/trail"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// openTrail precedes the settings, which record the edits that they find at the start.
func (n *Node) openTrail() {
	n.trail = trail.Open(trail.Config{
		Node: string(n.name), Folder: n.folder, Expiry: n.expiry, Log: n.log,
		MayKeep: func(room string) bool { return n.cluster.Policy().Area(room).Has(n.name) },
	})
	n.keyring.Watch(func() {
		detail := fmt.Sprint("fingerprints ", identity.Fingerprints(n.keyring.Secrets()))
		n.trail.Record(audit.Entry{Actor: audit.Party{Kind: audit.File, ID: n.secrets.Path()}, Action: audit.ChangeSecrets, Detail: detail})
	})
}

func (n *Node) setTrail(next *config.Config) {
	a := next.Audit
	n.trail.Set(trail.Settings{
		On: bool(a.On), Retention: time.Duration(a.Retention), MaxSize: int64(a.MaxSize), Rooms: mapper.Mapper{Domain: n.cfg.Domain}.Rooms(),
	})
}
