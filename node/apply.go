package node

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"

	"github.com/atoll-mesh/atoll/node/cert/tlscert"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/web"
)

// liveSettings returns the settings that can change, in the order of their update, access rules first.
func (n *Node) liveSettings() []feature.Setting {
	page := func(c *config.Config) any { return []any{c.Origins, c.Embed, c.Client, c.PublicURL} }
	return slices.Concat([]feature.Setting{
		{Name: "login", Values: func(c *config.Config) any { return c.Login }, Apply: n.applyLogin},
		{Name: "regions", Values: func(c *config.Config) any { return c.Regions }, Apply: n.applyRegions},
		{Name: "offices", Values: func(c *config.Config) any { return c.Offices }, Apply: n.applyOffices},
		{Name: "page", Values: page, Apply: n.applyPage},
	}, n.features.Settings(), []feature.Setting{
		{Name: "rooms", Values: func(c *config.Config) any { return c.Modules }},
		{Name: "acme", Values: func(c *config.Config) any { return acmeOptions(c) }, Apply: n.applyACME},
	})
}

// apply puts the cluster settings of next into effect, without waiting for the network. A part that fails keeps its settings, is named in the
// error, and is tried again at the next call. Calls must not overlap, and must lie between wiring and Stop. The node keeps the slices and maps
// of next.
func (n *Node) apply(next *config.Config) error {
	n.latest.Store(new(*next))
	n.setTrail(next)
	parts := n.liveSettings()
	if n.applied == nil {
		for _, p := range parts {
			n.applied = append(n.applied, p.Values(&n.cfg))
		}
	}
	var errs []error
	hasChanged := false
	for i, p := range parts {
		values := p.Values(next)
		if reflect.DeepEqual(values, n.applied[i]) {
			continue
		}
		if p.Apply != nil {
			if err := p.Apply(next); err != nil {
				errs = append(errs, fmt.Errorf("apply %s: %w", p.Name, err))
				continue
			}
		}
		n.applied[i] = values
		hasChanged = true
	}
	if hasChanged { // last, because a rule to record needs the store
		n.refresh()
	}
	return errors.Join(errs...)
}

// current returns the latest settings, for those that are read at each use and so are not among liveSettings.
func (n *Node) current() *config.Config { return cmp.Or(n.latest.Load(), &n.cfg) }

// validate finds the problems that package config cannot, such as a key file that holds no key. It uses no network and changes nothing.
func validate(next *config.Config) error {
	settings := next.Login
	settings.Accounts = "" // the cluster's accounts stay in effect whatever the file holds
	return login.New(next.Domain, nil, slog.New(slog.DiscardHandler)).Set(settings)
}

// applyLogin also re-evaluates the rights of the current participants.
func (n *Node) applyLogin(next *config.Config) error {
	if err := n.access.Set(next.Login); err != nil {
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

// applyRegions ends the meetings that the rules exclude from this node.
func (n *Node) applyRegions(next *config.Config) error {
	if n.mesh == nil {
		registry := binding.NewRegistry(n.name, n.cfg.Region, nil)
		registry.Configure(next.Regions.Rules, next.Regions.Own)
		n.cluster.SetStandalonePolicy(registry.Policy())
		n.rooms.EnforceBindings()
	} else if err := n.mesh.SetBindings(next.Regions.Rules, next.Regions.Own); err != nil {
		n.log.Warn("cannot announce the region bindings to peers", "error", err)
	}
	return nil
}

// applyPage does not affect open connections and pages.
func (n *Node) applyPage(next *config.Config) error {
	n.public.update(func(cfg *web.Config) {
		cfg.Origins = next.Origins
		cfg.Embed = next.Embed
		cfg.Client = next.Client
		cfg.PublicURL = next.PublicURL
	})
	return nil
}

// refresh tells the rooms and the page the rules for rooms, and what the features offer.
func (n *Node) refresh() {
	n.rooms.Reconfigure(n.current().Modules)
	n.public.update(func(*web.Config) {})
}

func (n *Node) applyACME(next *config.Config) error {
	n.acme.SetOptions(acmeOptions(next))
	if n.mesh != nil {
		if err := n.mesh.SetAuthority(tlscert.DirectoryHash(n.cfg.Domain, next.ACME)); err != nil {
			n.log.Warn("cannot announce the certificate authority to peers", "error", err)
		}
	}
	return nil
}
