package node

import (
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/internal/binding"
)

// SetRegions replaces the rules that bind rooms to regions. A meeting that they exclude from this node ends here.
func (n *Node) SetRegions(settings config.Regions) {
	if n.mesh == nil {
		n.cluster.SetStandalonePolicy(binding.NewRegistry(n.name, n.cfg.Region, settings.Rules).Policy())
		n.rooms.EnforceBindings()
		return
	}
	if err := n.mesh.SetBindings(settings.Rules); err != nil {
		n.log.Warn("announce the rules that bind rooms to regions", "error", err)
	}
}

// regions applies the policy to HTTP clients, and reports on it.
type regions struct{ node *Node }

// mayDetour reports whether a draining node may proxy an XMPP stream to another node. The stream is not read, so the room in its URL decides.
func (g regions) mayDetour(r *http.Request, proxy, target identity.Name) bool {
	policy, name := g.node.cluster.Policy(), r.URL.Query().Get("room")
	if name == "" {
		return policy.MayRelay(proxy, target)
	}
	_, tenant := path.Split(r.Header.Get("X-Forwarded-Prefix"))
	area := policy.Area(binding.Room(tenant, name))
	if !area.Bound() { // the prefix may be a proxy's and no tenant
		area = policy.Area(binding.Room("", name))
	}
	return area.Has(proxy) && area.Has(target)
}

// guard refuses the streams that a node proxies against the bindings, as one of an older release does.
func (g regions) guard(streams http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, via, proxied := strings.Cut(strings.Join(r.Header.Values("Via"), ","), detoured)
		via, _, _ = strings.Cut(via, ",")
		if proxy, err := identity.ParseName(via); proxied && err == nil && !g.mayDetour(r, proxy, g.node.name) {
			http.Error(w, "the room is bound to regions that this connection leaves", http.StatusMisdirectedRequest)
			return
		}
		streams.ServeHTTP(w, r)
	})
}

func (g regions) facts() doctor.Regions {
	n := g.node
	policy := n.cluster.Policy()
	var f doctor.Regions
	for _, rule := range policy.Rules() {
		if !slices.ContainsFunc(f.Rules, func(r doctor.Binding) bool { return r.Pattern == rule.Pattern }) {
			f.Rules = append(f.Rules, doctor.Binding{Pattern: rule.Pattern, Regions: policy.AreaOfPattern(rule.Pattern).Regions})
		}
	}
	members := n.cluster.Alive()
	if n.mesh != nil {
		members = n.mesh.Standing()
	}
	for _, m := range members {
		if m.Self {
			f.Digest = m.Bindings
		}
		f.Nodes = append(f.Nodes, doctor.RegionNode{
			Name: string(m.Name), Region: m.Region, Digest: m.Bindings, Legacy: !m.Self && m.Newest < wire.BindingsVersion,
			Gone: m.State == member.Dead || m.State == member.Left, Accepting: m.State == member.Alive && !m.Drain,
		})
	}
	return f
}
