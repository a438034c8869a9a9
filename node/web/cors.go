package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// maxBodyBytes bounds the body of a conference request or an RTT report.
const maxBodyBytes = 16 << 10

// corsPolicy is the CORS middleware: it admits requests by their Origin header and answers preflight requests.
type corsPolicy struct {
	domain      string
	diagnostics *forwarded.Diagnostics
	log         *slog.Logger
	origins     []config.Origin
	nodes       Homing // may be nil
}

// enforce passes requests of some methods, separated by ", ", to next and rejects those from origins that are not allowed.
func (p corsPolicy) enforce(methods string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !p.admit(w, r) {
			return
		}
		header := w.Header()
		switch {
		case slices.Contains(strings.Split(methods, ", "), r.Method):
			next.ServeHTTP(w, r)
		case r.Method == http.MethodOptions:
			header.Set("Access-Control-Allow-Methods", methods)
			header.Set("Access-Control-Allow-Headers", "Content-Type, Authorization")
			header.Set("Access-Control-Max-Age", "86400")
			w.WriteHeader(http.StatusNoContent)
		default:
			header.Set("Allow", methods+", OPTIONS")
			http.Error(w, "want "+methods, http.StatusMethodNotAllowed)
		}
	})
}

// admit reports whether the request's origin is allowed, and answers the request if it is not.
func (p corsPolicy) admit(w http.ResponseWriter, r *http.Request) bool {
	header := w.Header()
	header.Add("Vary", "Origin")
	header.Set("Cache-Control", "no-store")
	if origins := r.Header.Values("Origin"); len(origins) > 0 {
		if len(origins) > 1 || !p.allows(r, origins[0]) {
			http.Error(w, "this origin is not allowed (--origins)", http.StatusForbidden)
			return false
		}
		header.Set("Access-Control-Allow-Origin", origins[0])
	}
	return true
}

// allows reports whether origin is allowed. A same-origin request is allowed only under a host name that is safe from
// DNS rebinding.
func (p corsPolicy) allows(r *http.Request, origin string) (allowed bool) {
	if u, err := url.Parse(origin); err == nil && (u.Scheme == "http" || u.Scheme == "https") && strings.EqualFold(u.Host, r.Host) {
		if isOwnHost(r.Host, p.domain) {
			return true
		}
		defer func() {
			if !allowed && p.diagnostics.RecordRejectedOrigin(time.Now(), r.RemoteAddr, origin) {
				p.log.Warn("rejected an origin whose name resolves to this node; if the name is yours, add it to --origins", "origin", origin)
			}
		}()
	}
	for _, o := range p.origins {
		if o.Matches(origin) {
			return true
		}
	}
	if p.nodes == nil {
		return false
	}
	return slices.ContainsFunc(p.nodes.URLs(), func(node string) bool { return hasOrigin(node, origin) })
}

// hasOrigin parses only a URL that may match, because a request is compared with those of all nodes.
func hasOrigin(nodeURL, origin string) bool {
	return strings.EqualFold(strings.TrimSuffix(nodeURL, "/"), origin) && originOf(nodeURL) != ""
}

// allowRead lets allowed origins read the response, so that their pages can measure the RTT. It rejects nothing.
func (p corsPolicy) allowRead(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Add("Vary", "Origin")
		if origin := r.Header.Get("Origin"); origin != "" && p.allows(r, origin) {
			w.Header().Set("Access-Control-Allow-Origin", origin)
		}
		next.ServeHTTP(w, r)
	})
}

// requireJSON passes a request on only if its body is valid JSON of at most maxBodyBytes.
func requireJSON(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := readBody(r.Body)
		switch {
		case errors.Is(err, errTooLarge):
			http.Error(w, err.Error(), http.StatusRequestEntityTooLarge)
			return
		case err != nil, !json.Valid(body):
			http.Error(w, "want one JSON value", http.StatusBadRequest)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		r.ContentLength = int64(len(body))
		next.ServeHTTP(w, r)
	})
}

func readBody(r io.Reader) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(r, maxBodyBytes+1))
	if err == nil && len(body) > maxBodyBytes {
		err = errTooLarge
	}
	return body, err
}
