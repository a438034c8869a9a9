package config

import (
	"slices"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

// scope says whose a setting is.
type scope int

const (
	scopeNode    scope = iota // no other node inherits it
	scopeCluster              // a node's own value replaces the cluster's
	scopeAccess               // the cluster's; a node's own value applies in addition
)

// localSection is the key of the file below which cluster settings apply to this node alone.
const localSection = "local"

// IsAccessRule reports whether a key restricts who may do what.
func IsAccessRule(key string) bool {
	s, _ := find(portable.Setting(key))
	return s.scope == scopeAccess
}

// isSplit reports whether each key of the section is a cluster setting of its own.
func (s setting) isSplit() bool {
	return s.name == "login" || s.name == "client" || s.name == "telephone"
}

// isCleared reports whether values turn off a cluster setting that has no word of its own for that.
func (s setting) isCleared(values []string) bool {
	takesOff := slices.Contains([]string{"login", "regions", "embed", "origins", "telephone", "speech-url"}, s.name)
	return len(values) == 0 || takesOff && len(values) == 1 && values[0] == "off"
}

// Inherit returns c with the cluster settings of o, except the domain; see [Config.Adopt].
func (c *Config) Inherit(o *Config) Config {
	next := *c
	next.Login = o.Login
	next.Regions = o.Regions
	next.Modules = o.Modules
	next.Origins = o.Origins
	next.Embed = o.Embed
	next.Calls = o.Calls
	next.Client = o.Client
	next.Webhook = o.Webhook
	next.Recordings = o.Recordings
	next.StreamHosts = o.StreamHosts
	next.Offices = o.Offices
	next.MetricsByRegion = o.MetricsByRegion
	next.Gather = o.Gather
	next.MaxViewers = o.MaxViewers
	next.StoredRooms = o.StoredRooms
	next.PublicURL = o.PublicURL
	next.Audit = o.Audit
	next.Telephone = o.Telephone
	next.Speech = o.Speech
	if c.TLSCert == "" {
		next.ACME = o.ACME
		next.ACMEOptions = o.ACMEOptions
	}
	return next
}
