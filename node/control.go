package node

import (
	"context"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/internal/admin"
	"github.com/atoll-mesh/atoll/node/internal/binding"
	"github.com/atoll-mesh/atoll/node/web"
)

// Drain takes the node out of service: it accepts no new clients and moves its participants to peers. It returns when the node is empty or ctx
// ends, with the number of participants left; a node without peers returns at once. [Node.Wait] returns afterwards. A second call waits for the
// first.
func (n *Node) Drain(ctx context.Context) admin.DrainResult { return n.drainer.Drain(ctx) }

// Crowded reports whether many clients are joining at once.
func (n *Node) Crowded() bool { return n.edge.InJoinBurst() }

// Watch calls reload when a file changes and at every [Node.Reload], until the node stops.
func (n *Node) Watch(path string, reload func()) { n.files.Add(reload, path) }

// Reload makes the node read all watched files again. It does not wait.
func (n *Node) Reload() { n.files.Reload() }

// SetOrigins replaces the origins whose pages may open WebSockets. Open connections are not affected.
func (n *Node) SetOrigins(origins []config.Origin) {
	n.public.update(func(cfg *web.Config) { cfg.Origins = origins })
}

// SetEmbed replaces the origins that may frame and command the page. Pages that are open are not affected.
func (n *Node) SetEmbed(origins []config.Origin) {
	n.public.update(func(cfg *web.Config) { cfg.Embed = origins })
}

// SetLogin replaces the login settings, and with them the rights of the current participants. After an error the previous ones stay in effect.
func (n *Node) SetLogin(settings config.Login) error {
	if err := n.access.Set(settings); err != nil {
		return err
	}
	if n.mesh != nil {
		if err := n.mesh.SetLogin(n.login.Active()); err != nil {
			n.log.Warn("cannot announce to peers whether login is on", "error", err)
		}
	}
	n.rooms.RefreshRights()
	n.public.update(func(cfg *web.Config) { cfg.Login = n.access.Methods() })
	return nil
}

// SetLoginPending tells the doctor why the login section of the settings file is not in effect. An empty reason means that it is.
func (n *Node) SetLoginPending(reason string) { n.access.SetPending(reason) }

// SetRegions replaces the rules that bind rooms to regions. A meeting that they exclude from this node ends here.
func (n *Node) SetRegions(settings config.Regions) {
	if n.mesh == nil {
		n.cluster.SetStandalonePolicy(binding.NewRegistry(n.name, n.cfg.Region, settings.Rules).Policy())
		n.rooms.EnforceBindings()
		return
	}
	if err := n.mesh.SetBindings(settings.Rules, settings.Own); err != nil {
		n.log.Warn("cannot announce the region bindings to peers", "error", err)
	}
}
