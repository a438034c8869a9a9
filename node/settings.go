package node

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/discovery"
	"github.com/atoll-mesh/atoll/node/cert/acme"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/mesh/founding"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/web/listeners"
)

// CheckData returns the reason why a node would refuse to start with its data folder, or nil.
func CheckData(cfg config.Config) error {
	needed := []string{"node.key", config.StateFile, "notes.json", table.File, table.WitnessFile, founding.File, accountsync.StateFile}
	if cfg.Secret.IsZero() {
		needed = append(needed, "secret")
	}
	if needsCertificate(&cfg) && cfg.TLSCert == "" {
		needed = append(needed, "selfsigned.pem")
	}
	return data.Check(cfg.Data, needed...)
}

func needsCertificate(cfg *config.Config) bool {
	return !cfg.HTTPS.Off || !cfg.XMPP.Off || !cfg.SIP.TLS.Off
}

// hasPublicDomain reports whether the node has a domain that others can resolve.
func hasPublicDomain(cfg *config.Config) bool {
	return cfg.Domain != "localhost"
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

// publicHTTPSPort returns the port at which browsers reach the HTTPS listener, or 0 if it is off. The port of --node-url takes precedence,
// because it may be forwarded to the bound one.
func publicHTTPSPort(cfg *config.Config, bound uint16) uint16 {
	switch u := cfg.NodeURL; {
	case bound == 0 || u == nil || u.Scheme != "https":
		return bound
	case u.Port() == "":
		return 443
	default:
		port, _ := strconv.ParseUint(u.Port(), 10, 16) // package config has validated it
		return uint16(port)
	}
}

// publicMediaPort returns the port at which clients reach the media socket.
func publicMediaPort(cfg *config.Config, bound uint16) uint16 {
	if len(cfg.Advertise) > 0 && cfg.Advertise[0].Port() != 0 {
		return cfg.Advertise[0].Port()
	}
	return bound
}

// defaultLocation fills in the region and the location that the operator has not set.
func defaultLocation(cfg *config.Config, where country.Place) {
	if cfg.Region == "" {
		cfg.Region = strings.ToLower(where.Country)
	}
	if cfg.Location == nil && where.Located {
		cfg.Location = &config.Location{Lat: where.Location.Lat, Lon: where.Location.Lon}
	}
}

func codecNames() []string {
	names := make([]string, len(codecs))
	for i, c := range codecs {
		names[i] = string(c)
	}
	return names
}

func acmeOptions(cfg *config.Config) acme.Options {
	o := cfg.ACMEOptions
	return acme.Options{Directory: cfg.ACME, Email: o.Email, Profile: o.Profile, Binding: acme.Binding{KeyID: o.EABID, Key: o.EABKey}, Roots: o.Roots}
}

func (n *Node) linkOrigin(cfg *config.Config) string {
	return linkOrigin(cfg, n.listeners.Addr(listeners.HTTP).Port(), n.listeners.Addr(listeners.HTTPS).Port())
}

// linkOrigin returns how links begin that no browser has asked for. It names the cluster if it can, because a link outlives nodes.
func linkOrigin(cfg *config.Config, httpPort, httpsPort uint16) string {
	origin := func(scheme, host string, port, defaultPort uint16) string {
		if port == 0 || port == defaultPort {
			return scheme + "://" + host
		}
		return scheme + "://" + net.JoinHostPort(host, strconv.Itoa(int(port)))
	}
	httpsPort = publicHTTPSPort(cfg, httpsPort)
	switch local := cfg.Domain == "localhost"; {
	case cfg.PublicURL != "":
		return cfg.PublicURL
	case local && cfg.NodeURL != nil:
		return nodeURL(cfg)
	case local && httpsPort == 0:
		return origin("http", cfg.Domain, httpPort, 80)
	default: // without a port, a reverse proxy terminates TLS
		return origin("https", cfg.Domain, httpsPort, 443)
	}
}
