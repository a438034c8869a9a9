package config

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/module"
)

const (
	localhost = "localhost"
	// maxDomainLength leaves room for "conference." and for a node's name within the 253 characters of a DNS name.
	maxDomainLength = 230
)

// Adopt sets the domain of the cluster that the node joins, and the defaults that depend on it. It returns a Problem if
// the operator configured a different domain.
func (c *Config) Adopt(domain string) error {
	domain, err := ParseDomain(domain)
	switch {
	case err != nil:
		return fmt.Errorf("the cluster's domain: %w", err)
	case domain == c.Domain:
		return nil
	case c.Given("domain"):
		return Problem{Where: c.where("domain"), What: fmt.Sprintf("%s is not the cluster's domain", c.Domain), Want: domain}
	}
	c.Domain = domain
	if !c.Given("https") && domain != localhost {
		c.HTTPS = Addr{Port: 443}
	}
	return nil
}

// ParseDomain returns a DNS name in lower case, without a trailing dot.
func ParseDomain(text string) (string, error) {
	name := strings.ToLower(strings.TrimSuffix(text, "."))
	if _, err := netip.ParseAddr(name); err == nil {
		return "", invalid(fmt.Sprintf("%q is an IP address", text), "a DNS name; a node without one needs no --domain and is still reachable by its address")
	}
	if module.MeansAll(text) || module.MeansOff(text) {
		return "", invalid("it is not a switch", "a DNS name such as meet.example.org, or no --domain")
	}
	if strings.Contains(name, "://") {
		return "", invalid(fmt.Sprintf("%q is a URL", text), "a DNS name such as meet.example.org")
	}
	if len(name) > maxDomainLength {
		return "", invalid(fmt.Sprintf("the name has %d characters", len(name)), fmt.Sprintf("at most %d", maxDomainLength))
	}
	if !isHostname(name) {
		return "", invalid(fmt.Sprintf("%q is not a valid DNS name", text), "a name such as meet.example.org; international names in their xn-- form")
	}
	return name, nil
}

// isHostname reports whether s is a host name: labels of letters, digits and hyphens (RFC 1123 2.1). The last label
// must not be all digits, so that a malformed IPv4 address is refused.
func isHostname(s string) bool {
	if s == "" || len(s) > 253 {
		return false
	}
	labels := strings.Split(s, ".")
	for _, label := range labels {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
		for i := range len(label) {
			c := label[i]
			if (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '-' {
				return false
			}
		}
	}
	return strings.Trim(labels[len(labels)-1], "0123456789") != ""
}
