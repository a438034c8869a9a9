package web

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// router dispatches a path to an endpoint of the node, a file of the page, or the page itself for a room. Everything is
// also served below one leading path segment. That segment is a tenant, as in Jitsi, or the prefix of another site
// whose proxy forwards paths unchanged. The page therefore uses only relative URLs.
type router struct {
	mux       *http.ServeMux // the endpoints, without the page
	sdp       sdpRoutes
	captioner captionerRoutes
	files     *page
	page      http.Handler
}

func (rt router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	parts := strings.FieldsFunc(r.URL.EscapedPath(), func(c rune) bool { return c == '/' })
	switch {
	case rt.matches(r):
		rt.serve(w, r)
	case len(parts) > 1 && rt.serveTenant(w, r, parts[0]):
	case rt.sdp.serve(w, r, parts), rt.captioner.serve(w, r, parts):
	case strings.Contains(strings.TrimRight(r.URL.EscapedPath(), "/"), "//"):
		redirectToCleanPath(w, r, parts)
	case isReservedPath(parts, r.URL.Path), len(parts) > 1 && isReservedPath(parts[1:], r.URL.Path):
		http.Error(w, "there is no "+r.URL.Path+" at this node", http.StatusNotFound)
	case len(parts) > 2 && rt.files.serveNotFound(w, r):
	case len(parts) > 2:
		http.Error(w, "a meeting is at /name or /tenant/name", http.StatusNotFound)
	default:
		rt.page.ServeHTTP(w, r)
	}
}

// redirectToCleanPath redirects to the path without its empty segments, which the page's relative URLs would count as
// folders. The location is relative, so it keeps a proxy's prefix.
func redirectToCleanPath(w http.ResponseWriter, r *http.Request, parts []string) {
	location := strings.Repeat("../", strings.Count(r.URL.EscapedPath(), "/")-1) + strings.Join(parts, "/")
	if r.URL.RawQuery != "" {
		location += "?" + r.URL.RawQuery
	}
	w.Header().Set("Location", location) // http.Redirect would make it absolute
	w.WriteHeader(http.StatusTemporaryRedirect)
}

// matches reports whether the request is for an endpoint or a file.
func (rt router) matches(r *http.Request) bool {
	_, pattern := rt.mux.Handler(r)
	return pattern != "" || rt.files.hasFile(r.URL.Path)
}

func (rt router) serve(w http.ResponseWriter, r *http.Request) {
	if _, pattern := rt.mux.Handler(r); pattern != "" {
		rt.mux.ServeHTTP(w, r)
		return
	}
	readOnly(http.HandlerFunc(rt.files.serveFile)).ServeHTTP(w, r)
}

// tenantParam is the path value that holds the leading segment of a request below a tenant.
const tenantParam = "tenant"

// serveTenant serves the endpoint or file that matches the path without its first segment, and reports whether there is
// one.
func (rt router) serveTenant(w http.ResponseWriter, r *http.Request, first string) bool {
	_, rest, _ := strings.Cut(strings.TrimLeft(r.URL.EscapedPath(), "/"), "/")
	path, err := url.PathUnescape("/" + strings.TrimLeft(rest, "/"))
	if err != nil {
		return false
	}
	u := *r.URL
	u.Path = path
	u.RawPath = ""
	inner := r.WithContext(r.Context())
	inner.URL = &u
	if !rt.matches(inner) {
		return false
	}
	inner.Header = r.Header.Clone()
	inner.Header.Set(forwarded.PrefixHeader, r.Header.Get(forwarded.PrefixHeader)+"/"+first)
	inner.SetPathValue(tenantParam, first)
	rt.serve(w, inner)
	return true
}

// Files and folders of Jitsi's web server, and those that browsers, crawlers and monitors request from every server.
// The page would not help such a client, and a room with one of these names could not be opened in other deployments.
var (
	reservedFiles = []string{
		"external_api.js", "external_api.min.js", "interface_config.js", "http-bind", "favicon.ico", "robots.txt", "manifest.json", "pwa-worker.js",
	}
	reservedFolders = []string{"libs", "css", "static", "images", "fonts", "lang", "sounds", "assets", ".well-known", "api", "about", "debug"}
)

// isReservedPath reports whether the segments of a path name a reserved file or folder instead of a room.
func isReservedPath(parts []string, path string) bool {
	if len(parts) == 0 {
		return false
	}
	folder := len(parts) > 1 || strings.HasSuffix(path, "/")
	return folder && slices.Contains(reservedFolders, parts[0]) || !folder && slices.Contains(reservedFiles, parts[0])
}

// endpoints are the paths of [Public] that look like rooms and are not reserved anyway.
var endpoints = []string{"xmpp-websocket", "colibri-ws", "config.js", "conference-request/v1"}

var builtIn = sync.OnceValue(embeddedPage)

// IsRoomPath reports whether a link to name or tenant/name, percent-encoded, opens the page for a room.
func IsRoomPath(path string) bool {
	parts := strings.Split(path, "/")
	name := parts[len(parts)-1]
	for _, p := range []string{path, name} { // every endpoint and file is also served below a tenant
		if slices.Contains(endpoints, p) || builtIn().hasFile("/"+p) {
			return false
		}
	}
	return !isReservedPath(parts, path) && !slices.Contains(reservedFiles, name) && parts[0] != "colibri-ws" && !strings.Contains(path, "%2f")
}
