package node

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

// settingsPollInterval lets an edit reach the cluster within two seconds. The settings file can afford a short wait for its writer, because
// package config recognizes a truncated one.
const settingsPollInterval = 250 * time.Millisecond

// ErrRestart is returned by [Node.Wait] when a node that has served nobody yet has learned its domain, or when a node
// changes its cluster. The caller should stop it and start it again.
var ErrRestart = errors.New("the node starts again to join its cluster")

// openSettings loads what the node remembers of the cluster's settings.
func (n *Node) openSettings(hasRun bool) (err error) {
	n.gate.Set("settings", settings.ErrUnknown)
	n.settings, err = settings.Open(settings.Config{
		Self: n.name, Own: n.cfg, Folder: n.folder, HasRun: hasRun, Cluster: peerStores{n.cluster, n}, Log: n.log,
		Edits:   table.Define(n.table, table.Spec[revision.Edit]{Name: settings.EditKind, Budget: 32 << 20, Priority: table.Operator}),
		Reports: table.Define(n.table, table.Spec[settings.Report]{Name: settings.ReportKind}),
		Audit:   n.trail.Record, Validate: validate, OnReadiness: n.followReadiness, Restart: func() { n.failure.set(ErrRestart) },
		Commitment: n.founding,
		Apply: func(next *config.Config) error {
			if level := n.logLevel.Load(); level != nil {
				level.Set(next.Log)
			}
			merged := n.cfg.Inherit(next)
			return n.apply(&merged)
		},
	})
	return err
}

// watchSettings reloads the node's own settings when their files change, until ctx ends.
func (n *Node) watchSettings(ctx context.Context) {
	n.files.AddFunc(n.settings.Reload, n.settings.NamedFiles)
	if n.cfg.File == "" && len(n.settings.NamedFiles()) == 0 {
		return
	}
	n.settingsFile.Add(n.settings.Reload, n.cfg.File)
	n.settings.Reload() // a file may have changed while the node started
	n.settingsFile.Run(ctx.Done())
}

// followReadiness is called when the node has got its cluster's settings, or can no longer use them.
func (n *Node) followReadiness() {
	n.features.OnReadiness()
	n.gate.Set("settings", n.settings.Ready())
}

// announceReadiness keeps a node that serves nobody out of DNS and hand-overs, by the flag that every release heeds.
func (n *Node) announceReadiness() {
	if n.mesh == nil || n.drainer.Started() || n.cluster.Draining() == (n.gate.Err() != nil) {
		return
	}
	if err := n.mesh.SetDraining(n.gate.Err() != nil); err != nil {
		n.log.Warn("cannot announce to peers whether this node serves", "error", err)
	}
}

// awaitsDomain reports whether the node may still learn a domain, and then restart.
func (n *Node) awaitsDomain() bool {
	return n.cfg.Domain == "localhost" && n.settings != nil && errors.Is(n.settings.Ready(), settings.ErrUnknown)
}

// health returns why the node cannot serve, or nil.
func (n *Node) health() error { return errors.Join(n.gate.Err(), n.failure.get()) }

// shownSettings returns all settings that are in effect here, without secrets.
func (n *Node) shownSettings() map[string]config.Shown {
	all := n.settings.Shown()
	maps.Copy(all, n.cfg.ShowNode(n.current()))
	return all
}

// peerStores is the cluster as package settings needs it.
type peerStores struct {
	*cluster.View
	n *Node
}

func (p peerStores) QueryAll(ctx context.Context) ([]member.Response, error) {
	return p.Seeds().QueryAll(ctx)
}

func (p peerStores) SyncWith(ctx context.Context, peer member.Member) error {
	if err := p.n.store.SyncWith(ctx, peer); err != nil {
		return err
	}
	return p.n.table.SyncWith(ctx, peer)
}
