package web

import (
	"context"
	"net/http"
	"strings"

	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Site says where a request to [Services].Routes was made.
type Site struct {
	URL    string // the start of links for other people, without a tenant or a trailing slash
	Tenant string // the label of the request's tenant, or ""
	Prefix string // what precedes /api/ in the request's path as the client sent it
}

type siteKey struct{}

// SiteOf returns the site of a request to [Services].Routes.
func SiteOf(r *http.Request) Site {
	site, _ := r.Context().Value(siteKey{}).(Site)
	return site
}

// apiRoutes applies CORS to [Services].Routes, and tells them their [Site].
type apiRoutes struct {
	cfg    Config
	cors   corsPolicy
	homing Homing
	next   http.Handler
}

func (a apiRoutes) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !a.cors.admit(w, r) {
		return
	}
	header := w.Header()
	if r.Method == http.MethodOptions {
		header.Set("Access-Control-Allow-Methods", "GET, POST, PATCH, DELETE")
		header.Set("Access-Control-Allow-Headers", "Content-Type, Authorization, If-Match")
		header.Set("Access-Control-Max-Age", "86400")
		w.WriteHeader(http.StatusNoContent)
		return
	}
	header.Set("Access-Control-Expose-Headers", "Location, ETag, Retry-After, Content-Disposition")
	tenant := r.PathValue(tenantParam)
	site := Site{URL: inviteURL(r, a.cfg, a.homing), Tenant: mapper.Tenant(tenant), Prefix: r.Header.Get(forwarded.PrefixHeader)}
	if site.URL == "" {
		site.URL = r.URL.Scheme + "://" + r.Host + strings.TrimSuffix(site.Prefix, "/"+tenant)
	}
	a.next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), siteKey{}, site)))
}
