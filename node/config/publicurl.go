package config

import (
	"net/netip"
	"net/url"
	"regexp"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/module"
)

// pathPrefix needs no escaping in a link.
var pathPrefix = regexp.MustCompile(`^(/[\w~-][\w.~-]*)*$`)

// parsePublicURL returns an origin and a path without a final slash, or "" for off. It does not repeat the text, which may hold a password.
func parsePublicURL(text string) (string, error) {
	if module.MeansOff(text) {
		return "", nil
	}
	problem := invalid("it is not the URL of a start page", "a URL such as https://meet.example.org or https://example.org:8443/meet")
	u, err := url.Parse(text)
	if err != nil || len(text) > 2*maxDomainLength {
		return "", problem
	}
	prefix := strings.TrimRight(u.Path, "/")
	u.Path = ""
	u.RawPath = ""
	u.Host = strings.TrimSuffix(u.Host, ":")
	o, ok := splitOrigin(u.String())
	_, notIP := netip.ParseAddr(u.Hostname())
	if !ok || !pathPrefix.MatchString(prefix) || notIP != nil && !isHostname(strings.TrimSuffix(o.host, ".")) {
		return "", problem
	}
	return o.String() + prefix, nil
}
