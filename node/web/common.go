package web

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/internal/proxy"
)

// common leads a browser from a node's own address, where the page may have gone to, to the one that all nodes have: a provider of OpenID Connect knows only
// that to lead back to. The page finds its node again afterwards.
type common struct {
	domain string
	port   uint16 // of HTTPS; 0: a proxy has it
	homing Homing // nil: the node knows of no others
	next   http.Handler
}

// led is what is added to an address that a browser was led to: a proxy may say the name of a node in place of the one that the browser used.
const led = "led=1"

func (c common) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !named(c.domain) || strings.EqualFold(proxy.Hostname(r.Host), c.domain) || strings.HasSuffix(r.URL.RawQuery, led) || strings.HasSuffix(r.URL.Path, "/callback") || !c.own(r) {
		c.next.ServeHTTP(w, r)
		return
	}
	to := "https://" + c.domain
	if c.port != 0 && c.port != 443 {
		to += ":" + strconv.Itoa(int(c.port))
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Location", to+r.Header.Get(proxy.PrefixHeader)+r.URL.EscapedPath()+"?"+r.URL.RawQuery+"&"+led)
	w.WriteHeader(http.StatusSeeOther)
}

// own reports whether a browser has come to a node's own address.
func (c common) own(r *http.Request) bool {
	return c.homing != nil && slices.ContainsFunc(c.homing.URLs(), func(node string) bool { return strings.EqualFold(originOf(node), r.URL.Scheme+"://"+r.Host) })
}
