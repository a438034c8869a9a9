package node

import (
	"errors"

	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/mesh/founding"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

func (n *Node) openFounding() (err error) {
	_, removed := n.secrets.Held()
	own := n.cfg
	n.founding, err = founding.Open(founding.Config{
		Self: n.name, Joins: len(n.cfg.Join) > 0, HasRotated: len(removed) > 0, Folder: n.folder, Keyring: n.keyring,
		Cluster: n.cluster, Gate: n.gate, Audit: n.trail.Record, Log: n.log,
		SetAside: func(to string, bring bool) error { return accountsync.SetAside(n.folder, to, bring) },
		Import: func(from *table.Table) error {
			return errors.Join(
				n.table.Import(from, "logout", nil),
				n.table.Import(from, "person", nil),
				n.registry.Import(from),
				n.table.Import(from, "recording", nil),
				n.table.Import(from, "recording-label", nil),
				n.table.Import(from, "recording-link", nil),
				n.table.Import(from, "recording-origin", nil),
			)
		},
		HasRooms: func() bool { return n.registry.Len() > 0 },
		CheckDomain: func(domain string) error {
			trial := own
			return trial.Adopt(domain)
		},
		Restart: func() { n.failure.set(ErrRestart) },
	})
	return err
}
