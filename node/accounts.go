package node

import (
	"github.com/atoll-mesh/atoll/node/internal/cluster"
	"github.com/atoll-mesh/atoll/node/internal/store/mirror"
)

// openAccounts reads what the node knew of the cluster's accounts when it stopped. If it knew any, a broken accounts file does not stop the start.
func (n *Node) openAccounts() (err error) {
	n.accounts, err = mirror.Open(mirror.Config{
		Self: n.name, Path: n.login.Accounts, Folder: n.folder, Store: n.store, Cluster: cluster.PeerClient{View: n.cluster}, Apply: n.applyAccounts, Log: n.log,
	})
	if err == nil && n.accounts.HasAccounts() {
		n.login.ExpectAccounts()
	}
	return err
}

// followAccounts puts the merged accounts into effect before the first client is served, and keeps them so until the node stops.
func (n *Node) followAccounts() {
	n.files.AddFunc(n.accounts.Reload, func() []string { return []string{n.login.Accounts()} })
	n.accounts.Reload()
	n.spawn(n.accounts.Run)
}

func (n *Node) applyAccounts(text string) {
	changed, err := n.login.SetAccounts(text)
	if err != nil {
		n.log.Warn("the accounts stay as they were", "error", err)
	}
	if changed {
		n.rooms.RefreshRights()
		n.log.Info("changed accounts are in effect")
	}
}
