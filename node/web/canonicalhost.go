package web

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/internal/proxy"
)

// canonicalHostRedirect redirects a browser from a node's own origin, which the page may have moved to, to the
// cluster's domain. An OpenID Connect provider accepts only that domain in its redirect URI. The page finds its node
// again after login.
type canonicalHostRedirect struct {
	domain    string
	httpsPort uint16 // 0 if a proxy terminates TLS
	homing    Homing // nil if the node knows no other nodes
	next      http.Handler
}

// redirectedParam marks a URL that has been redirected. It prevents a loop behind a proxy that forwards a node's name
// in place of the host that the browser used.
const redirectedParam = "led=1"

func (c canonicalHostRedirect) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !isCertifiableName(c.domain) || strings.EqualFold(proxy.Hostname(r.Host), c.domain) || strings.HasSuffix(r.URL.RawQuery, redirectedParam) || strings.HasSuffix(r.URL.Path, "/callback") || !c.isNodeOrigin(r) {
		c.next.ServeHTTP(w, r)
		return
	}
	location := "https://" + c.domain
	if c.httpsPort != 0 && c.httpsPort != 443 {
		location += ":" + strconv.Itoa(int(c.httpsPort))
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Location", location+r.Header.Get(proxy.PrefixHeader)+r.URL.EscapedPath()+"?"+r.URL.RawQuery+"&"+redirectedParam)
	w.WriteHeader(http.StatusSeeOther)
}

// isNodeOrigin reports whether the request was made to a node's own origin.
func (c canonicalHostRedirect) isNodeOrigin(r *http.Request) bool {
	return c.homing != nil && slices.ContainsFunc(c.homing.URLs(), func(node string) bool { return strings.EqualFold(originOf(node), r.URL.Scheme+"://"+r.Host) })
}
