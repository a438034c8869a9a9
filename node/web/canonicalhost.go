package web

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// canonicalHostRedirect redirects a browser from a node's own origin to the cluster's domain. An OpenID Connect
// provider accepts only that domain in its redirect URI.
type canonicalHostRedirect struct {
	domain string
	origin string
	homing Homing // nil if the node knows no other nodes
	next   http.Handler
}

// redirectedParam marks a URL that has been redirected. It prevents a loop behind a proxy that forwards a node's name
// in place of the host that the browser used.
const redirectedParam = "led=1"

func (c canonicalHostRedirect) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !isNodeOrigin(r, c.domain, c.homing) || strings.HasSuffix(r.URL.RawQuery, redirectedParam) || strings.HasSuffix(r.URL.Path, "/callback") {
		c.next.ServeHTTP(w, r)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Location", c.origin+r.Header.Get(forwarded.PrefixHeader)+r.URL.EscapedPath()+"?"+r.URL.RawQuery+"&"+redirectedParam)
	w.WriteHeader(http.StatusSeeOther)
}

// canonicalOrigin returns the origin of the cluster's domain.
func canonicalOrigin(cfg Config) string {
	switch public, err := url.Parse(cfg.PublicURL); {
	case err == nil && public.Host != "":
		return public.Scheme + "://" + public.Host
	case cfg.HTTPSPort == 0 || cfg.HTTPSPort == 443:
		return "https://" + cfg.Domain
	}
	return "https://" + cfg.Domain + ":" + strconv.Itoa(int(cfg.HTTPSPort))
}

// inviteURL returns the base of invitation links for a request to a node's own origin, and "" for any other request.
// A link with the name of a node would stop working when that node is gone.
func inviteURL(r *http.Request, cfg Config, homing Homing) string {
	host := forwarded.Hostname(r.Host)
	// Somebody who reaches a node by its IP address may not be able to resolve the domain.
	if !isCertifiableName(host) || !isNodeOrigin(r, cfg.Domain, homing) {
		return ""
	}
	// A name below the domain has the domain's scheme and port, whatever is between the browser and the node.
	if cfg.PublicURL == "" && strings.HasSuffix(strings.ToLower(host), "."+strings.ToLower(cfg.Domain)) {
		return r.URL.Scheme + "://" + cfg.Domain + strings.TrimPrefix(r.Host, host)
	}
	return canonicalOrigin(cfg)
}

// isNodeOrigin reports whether the request was made to a node's own origin, in a cluster that browsers can also reach
// by its domain.
func isNodeOrigin(r *http.Request, domain string, homing Homing) bool {
	if homing == nil || !isCertifiableName(domain) || strings.EqualFold(forwarded.Hostname(r.Host), domain) {
		return false
	}
	origin := r.URL.Scheme + "://" + r.Host
	return slices.ContainsFunc(homing.URLs(), func(node string) bool { return hasOrigin(node, origin) })
}
