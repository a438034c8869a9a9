package web

import (
	"net/http"
	"slices"
)

// One address may serve a few meetings, each at the rate that its room allows.
const captionerRate, captionerBurst = 100, 300

// captionerRoutes dispatches /[tenant/]closedcaption[/seq] to the endpoint for captioners' software. A room or a tenant may have that name too.
type captionerRoutes struct {
	endpoint http.Handler // may be nil
	limiter  clientLimiter
}

// serve reports whether the request is for the endpoint, and if so answers it.
func (c captionerRoutes) serve(w http.ResponseWriter, r *http.Request, parts []string) bool {
	at := slices.Index(parts, "closedcaption")
	if c.endpoint == nil || at < 0 || at > 1 || r.Method != http.MethodPost && !r.URL.Query().Has("signature") {
		return false
	}
	if rest := parts[at+1:]; len(rest) > 0 && !slices.Equal(rest, []string{"seq"}) {
		return false
	}
	if at == 1 {
		r.SetPathValue(tenantParam, parts[0])
	}
	if allowSDP(w, r, c.limiter) {
		c.endpoint.ServeHTTP(w, r)
	}
	return true
}
