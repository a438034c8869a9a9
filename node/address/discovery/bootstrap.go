package discovery

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
)

const (
	// queryTimeout bounds the wait for a peer's answer. At startup, a node without --domain retries for that long.
	queryTimeout  = 3 * time.Second
	lookupTimeout = 2 * time.Second
)

// BootstrapConfig names the sources that a starting node can consult.
type BootstrapConfig struct {
	// QueryCluster queries the seed nodes and the members that the node remembers. It is nil when the mesh is off.
	QueryCluster func(context.Context) (member.Response, error)
	Domain       string
	// PublicDomain is true if the operator gave a domain that others can resolve.
	PublicDomain bool
	Log          *slog.Logger
}

// BootstrapResult is what a starting node learned about its cluster.
type BootstrapResult struct {
	Failure  error           // why no peer has answered
	Answer   member.Response // zero if no peer answered
	HasPeers bool            // the node knows of a peer, even if none answered
	Refusal  error           // set if only nodes without a common protocol version answered
}

// Bootstrap asks the cluster for what a node cannot know by itself: the domain, and the address at which peers see it. The node starts even if no
// peer answers.
func (a *Addresses) Bootstrap(ctx context.Context, cfg BootstrapConfig) BootstrapResult {
	if cfg.QueryCluster == nil {
		a.adoptDomainAddress(ctx, cfg)
		return BootstrapResult{}
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	answer, err := cfg.QueryCluster(ctx)
	if refusal, ok := errors.AsType[member.Refusal](err); ok {
		return BootstrapResult{HasPeers: true, Refusal: refusal}
	}
	switch {
	case errors.Is(err, member.ErrNoSeeds):
		a.adoptDomainAddress(ctx, cfg)
		return BootstrapResult{}
	case err != nil:
		cfg.Log.Warn("no peer answers yet; the node starts without them", "domain", cfg.Domain, "error", err)
		return BootstrapResult{HasPeers: true, Failure: err}
	}
	if found := address.Translated(a.Machine().Usable(), []netip.Addr{answer.ClientAddr}); a.needsPublic() && len(found) > 0 {
		a.setPublic(found)
		cfg.Log.Info("the public address is the one that other nodes see", "address", answer.ClientAddr.String())
	}
	a.preferSeenGossip(answer.ClientAddr)
	return BootstrapResult{Answer: answer, HasPeers: true}
}

// adoptDomainAddress makes the domain's address the public address of the first node of a cluster. That node has no peer to ask, and clients
// connect to that address.
func (a *Addresses) adoptDomainAddress(ctx context.Context, cfg BootstrapConfig) {
	if !a.needsPublic() || !cfg.PublicDomain {
		return
	}
	local := a.Machine().Usable()
	found := address.Translated(local, lookUp(ctx, cfg.Domain, cfg.Log))
	switch {
	case len(found) > 0:
		a.setPublic(found)
		cfg.Log.Warn("this node has only private addresses: taking the domain's own as the public one; give --advertise if it is another", "domain", cfg.Domain, "addresses", fmt.Sprint(found))
	case !slices.ContainsFunc(local, address.Public):
		cfg.Log.Warn("this node has only private addresses, and the domain does not have one public address; give --advertise", "domain", cfg.Domain)
	}
}

func lookUp(ctx context.Context, name string, log *slog.Logger) []netip.Addr {
	if name == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
	if err != nil {
		log.Debug("cannot resolve a name to find the public address", "name", name, "error", err)
	}
	return found
}
