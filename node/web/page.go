package web

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
)

// embedded is the output of `make page`. It is committed, so that `go install` builds a node with its page.
//
//go:embed all:client/dist
var embedded embed.FS

func embeddedPage() *page {
	dist, err := fs.Sub(embedded, "client/dist")
	if err != nil {
		panic("web: " + err.Error()) // the path is valid
	}
	return newPage(dist)
}

// Notices returns the licence notices of the software that the page contains.
func Notices() string {
	text, _ := embedded.ReadFile("client/dist/licences.txt") // absent if the page is not built
	return string(text)
}

// HasPage reports whether the binary embeds the page. Without it, browsers get an error.
func HasPage() bool { return embeddedPage().index != nil }

// page serves the built page: its files, and index.html for the start page and for rooms.
type page struct {
	files   fs.FS
	gzipped map[string]func() []byte // by file name
	index   []byte                   // nil if the page is not built
	etag    string                   // of index

	branding      branding
	operatorFiles operatorFiles

	bindings       Bindings // may be nil
	homing         Homing   // nil if there are no nodes to measure
	connectSources string   // extra CSP connect-src origins, each preceded by a space
	embed          []config.Origin
}

// withOrigins returns a copy of the page that may open WebSockets to origins.
func (p *page) withOrigins(origins []config.Origin) *page {
	copied := *p
	for _, o := range origins {
		if rest, ok := strings.CutPrefix(o.String(), "http"); ok { // skips "*"
			copied.connectSources += " ws" + rest
		}
	}
	return &copied
}

// withHoming returns a copy of the page that may measure the RTT to nearby nodes.
func (p *page) withHoming(homing Homing) *page {
	copied := *p
	copied.homing = homing
	return &copied
}

func newPage(files fs.FS) *page {
	index, err := fs.ReadFile(files, "index.html")
	if err != nil {
		return &page{files: files}
	}
	return &page{files: files, gzipped: gzipLazily(files), index: index, etag: computeETag(index)}
}

func computeETag(index []byte) string {
	sum := sha256.Sum256(index)
	return `"` + hex.EncodeToString(sum[:8]) + `"`
}

// ServeHTTP serves index.html.
func (p *page) ServeHTTP(w http.ResponseWriter, r *http.Request) { p.forRoom(r).serve(w, r) }

func (p *page) serve(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Cache-Control", "no-cache")
	p.setSecurityHeaders(header, r.Host, p.connectSources, "")
	if p.index == nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, "<!doctype html><title>Atoll</title><p>This binary was built without the web page. Build it with <code>make build</code>.\n")
		return
	}
	index, tag := p.index, p.etag
	if depth := pathDepth(r.URL.Path); depth > 0 {
		index = p.indexAtDepth(depth)
		tag = strings.TrimSuffix(tag, `"`) + "-" + strconv.Itoa(depth) + `"`
	}
	header.Set("ETag", tag)
	dropMultiRange(r)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(index))
}

// serveNotFound answers a browser's request for a path that cannot be a room with the page and status 404. The page
// explains that and links to the start page. serveNotFound reports whether it responded.
func (p *page) serveNotFound(w http.ResponseWriter, r *http.Request) bool {
	if p.index == nil || !strings.Contains(r.Header.Get("Accept"), "text/html") {
		return false
	}
	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Cache-Control", "no-cache")
	header.Set("Vary", "Accept")
	p.setSecurityHeaders(header, r.Host, "", "")
	w.WriteHeader(http.StatusNotFound)
	_, _ = w.Write(p.indexAtDepth(strings.Count(r.URL.EscapedPath(), "/") - 1))
	return true
}

// indexAtDepth returns index.html for a path that is depth folders below the page's files.
func (p *page) indexAtDepth(depth int) []byte {
	return bytes.ReplaceAll(p.index, []byte(`"./`), []byte(`"`+strings.Repeat("../", depth)))
}

// pathDepth returns how many folders a path is below the page's files: one for each slash after the room's name. With
// relative URLs, a proxy's path prefix does not matter to the browser.
func pathDepth(path string) int {
	if room := strings.TrimRight(path, "/"); room != "" {
		return len(path) - len(room)
	}
	return 0
}

// connectSources returns the nodes as Content-Security-Policy sources, each preceded by a space.
func (n Nearest) connectSources() string {
	var all strings.Builder
	for _, c := range n.Candidates {
		if c.URL != "" {
			all.WriteString(" " + c.URL + " ws" + strings.TrimPrefix(c.URL, "http"))
		}
		if c.Address != "" {
			all.WriteString(" " + c.Address + " ws" + strings.TrimPrefix(c.Address, "http"))
		}
	}
	for _, c := range slices.Concat(n.Further, n.Remote) {
		if origin := cmp.Or(c.URL, c.Address); origin != "" {
			all.WriteString(" " + origin + " ws" + strings.TrimPrefix(origin, "http"))
		}
	}
	return all.String()
}

// setSecurityHeaders forbids the page to load or run anything from another host, and sites other than those of p.embed
// to frame it. The CSP names WebSockets to the same host explicitly, because not every browser counts them as 'self'.
// connectSources and mediaSources are further origins, each preceded by a space.
func (p *page) setSecurityHeaders(header http.Header, host, connectSources, mediaSources string) {
	header.Set("Content-Security-Policy", strings.Join([]string{
		"default-src 'self'",
		"script-src 'self' 'wasm-unsafe-eval'", // for noise suppression; this does not allow eval
		"connect-src 'self' ws://" + host + " wss://" + host + connectSources,
		"img-src 'self' data: blob:",
		"media-src 'self' blob: mediastream:" + mediaSources,
		"worker-src 'self' blob:",
		"object-src 'none'",
		"base-uri 'none'",
		"form-action 'self'",
		frameAncestors(p.embed),
	}, "; "))
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer") // room names and tokens must not leak
	header.Set("Permissions-Policy", "camera=(self), microphone=(self), display-capture=(self), fullscreen=(self), geolocation=()")
}
