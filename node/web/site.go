package web

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/internal/proxy"
)

// site finds out what a path means: something that the node serves, a file of the page, or the page itself with a room. All of it is
// also below a first part of the path, which is a tenant's as in Jitsi, or that of another site whose proxy passes paths on as they are.
// The page therefore takes everything from beside itself.
type site struct {
	served *http.ServeMux // without the page
	files  *page
	page   http.Handler
}

func (s site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	parts := strings.FieldsFunc(r.URL.EscapedPath(), func(c rune) bool { return c == '/' })
	switch {
	case s.has(r):
		s.serve(w, r)
	case len(parts) > 1 && s.below(w, r, parts[0]):
	case missing(parts, r.URL.Path), len(parts) > 1 && missing(parts[1:], r.URL.Path):
		http.Error(w, "there is no "+r.URL.Path+" at this node", http.StatusNotFound)
	case len(parts) > 2 && s.files.nowhere(w, r):
	case len(parts) > 2:
		http.Error(w, "a meeting is at /name or /tenant/name", http.StatusNotFound)
	default:
		s.page.ServeHTTP(w, r)
	}
}

// has reports whether there is more than the page at a path.
func (s site) has(r *http.Request) bool {
	_, pattern := s.served.Handler(r)
	return pattern != "" || s.files.has(r.URL.Path)
}

func (s site) serve(w http.ResponseWriter, r *http.Request) {
	if _, pattern := s.served.Handler(r); pattern != "" {
		s.served.ServeHTTP(w, r)
		return
	}
	read(http.HandlerFunc(s.files.file)).ServeHTTP(w, r)
}

// tenant is the name under which a request has the first part of its path, when that was a tenant's.
const tenant = "tenant"

// below serves what is there without the first part of the path, and reports whether there is something.
func (s site) below(w http.ResponseWriter, r *http.Request, first string) bool {
	_, rest, _ := strings.Cut(strings.TrimLeft(r.URL.EscapedPath(), "/"), "/")
	path, err := url.PathUnescape("/" + strings.TrimLeft(rest, "/"))
	if err != nil {
		return false
	}
	u := *r.URL
	u.Path, u.RawPath = path, ""
	inner := r.WithContext(r.Context())
	inner.URL = &u
	if !s.has(inner) {
		return false
	}
	inner.Header = r.Header.Clone()
	inner.Header.Set(proxy.PrefixHeader, r.Header.Get(proxy.PrefixHeader)+"/"+first)
	inner.SetPathValue(tenant, first)
	s.serve(w, inner)
	return true
}

// Files and folders of Jitsi's web server, and what browsers, crawlers and monitors ask every server for. Whoever asks for one of them is
// not helped by a page, and a room by such a name could not be opened elsewhere.
var (
	missingFiles = []string{
		"external_api.js", "external_api.min.js", "interface_config.js", "http-bind", "favicon.ico", "robots.txt", "manifest.json", "pwa-worker.js",
	}
	missingFolders = []string{"libs", "css", "static", "images", "fonts", "lang", "sounds", "assets", ".well-known", "api", "about", "debug"}
)

// missing reports whether the parts of a path are those of a file or a folder, and not of a room.
func missing(parts []string, path string) bool {
	if len(parts) == 0 {
		return false
	}
	folder := len(parts) > 1 || strings.HasSuffix(path, "/")
	return folder && slices.Contains(missingFolders, parts[0]) || !folder && slices.Contains(missingFiles, parts[0])
}
