package node

import (
	"slices"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/internal/address"
	"github.com/atoll-mesh/atoll/node/internal/discovery"
)

// hasPublicDomain reports whether the operator gave a domain that others can resolve.
func hasPublicDomain(cfg *config.Config) bool {
	return cfg.Given("domain") && cfg.Domain != "localhost"
}

// isExposed reports whether unknown clients are to be expected: the node has a public domain and a public address.
func isExposed(publicDomain bool, candidates []edge.Candidate) bool {
	return publicDomain && slices.ContainsFunc(candidates, func(c edge.Candidate) bool { return address.Public(c.Addr.Addr()) })
}

// nodeURL returns the value of --node-url, or "".
func nodeURL(cfg *config.Config) string {
	if cfg.NodeURL == nil {
		return ""
	}
	return cfg.NodeURL.String()
}

func addressConfig(cfg *config.Config) address.Config {
	return address.Config{
		Advertise: cfg.Advertise,
		Media:     discovery.BindAddress(cfg.Media), TURN: discovery.BindAddress(cfg.TURN),
		HTTPS: discovery.BindAddress(cfg.HTTPS), Mesh: discovery.BindAddress(cfg.Mesh),
	}
}
