package web

import (
	"net"
	"net/netip"
	"slices"
	"strings"
)

// specialUseSuffixes are domains that nobody can register. Only the browser's own network decides what they resolve to
// (RFC 6761, 6762, 8375).
var specialUseSuffixes = []string{"localhost", "local", "internal", "home.arpa"}

// isOwnHost reports whether a page under host must be the node's own: host is the domain or a name below it, an IP
// address, or a name of the local network. Any other name may belong to an attacker who resolves it to this node, so
// that visitors' browsers open WebSockets inside their network (DNS rebinding). If no domain is configured, every name
// is accepted.
func isOwnHost(host, domain string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil || domain == "localhost" || !strings.Contains(host, ".") {
		return true
	}
	for _, suffix := range slices.Concat(specialUseSuffixes, []string{strings.ToLower(domain)}) {
		if host == suffix || strings.HasSuffix(host, "."+suffix) {
			return true
		}
	}
	return false
}
