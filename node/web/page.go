package web

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io"
	"io/fs"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
)

// built is the page as `make page` leaves it. It stands in the repository, so that `go install` gives a node with its page.
//
//go:embed all:client/dist
var built embed.FS

func builtPage() *page {
	dist, err := fs.Sub(built, "client/dist")
	if err != nil {
		panic("web: " + err.Error()) // the path is valid
	}
	return newPage(dist)
}

// HasPage reports whether the program holds the page: without it browsers get an error.
func HasPage() bool { return builtPage().index != nil }

// page serves the built page: its files, and index.html for whatever is the start page or a room.
type page struct {
	files fs.FS
	index []byte // nil: not built
	tag   string // entity tag of index

	logo     config.Image
	logoPath string // "": there is none

	bindings Bindings // may be nil
	homing   Homing   // nil: there is nothing to measure
	sockets  string   // origins that it may open sockets to, each after a space
}

// among returns the page as one that may open sockets to some origins.
func (p *page) among(origins []config.Origin) *page {
	one := *p
	for _, o := range origins {
		if rest, named := strings.CutPrefix(o.String(), "http"); named { // "*" is not
			one.sockets += " ws" + rest
		}
	}
	return &one
}

// with returns the page as one that may measure what is near.
func (p *page) with(homing Homing) *page {
	measuring := *p
	measuring.homing = homing
	return &measuring
}

func newPage(files fs.FS) *page {
	index, err := fs.ReadFile(files, "index.html")
	if err != nil {
		return &page{files: files}
	}
	return &page{files: files, index: index, tag: tagOf(index)}
}

func tagOf(index []byte) string {
	sum := sha256.Sum256(index)
	return `"` + hex.EncodeToString(sum[:8]) + `"`
}

// ServeHTTP answers with the page itself.
func (p *page) ServeHTTP(w http.ResponseWriter, r *http.Request) { p.forRoom(r).serve(w, r) }

func (p *page) serve(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Cache-Control", "no-cache")
	protect(header, r.Host, p.sockets+p.measures(r))
	if p.index == nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, "<!doctype html><title>Atoll</title><p>This binary holds no page. Build it with <code>make build</code>.\n")
		return
	}
	index, tag := p.index, p.tag
	if up := above(r.URL.Path); up > 0 {
		index = p.below(up)
		tag = strings.TrimSuffix(tag, `"`) + "-" + strconv.Itoa(up) + `"`
	}
	header.Set("ETag", tag)
	oneRange(r)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(index))
}

// nowhere answers a browser with the page where no meeting can be; the page says so, and leads to the start. It reports whether it did.
func (p *page) nowhere(w http.ResponseWriter, r *http.Request) bool {
	if p.index == nil || !strings.Contains(r.Header.Get("Accept"), "text/html") {
		return false
	}
	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Cache-Control", "no-cache")
	header.Set("Vary", "Accept")
	protect(header, r.Host, "")
	w.WriteHeader(http.StatusNotFound)
	_, _ = w.Write(p.below(strings.Count(r.URL.EscapedPath(), "/") - 1))
	return true
}

// below returns the page for a path that is so many folders below the page's files.
func (p *page) below(up int) []byte {
	return bytes.ReplaceAll(p.index, []byte(`"./`), []byte(`"`+strings.Repeat("../", up)))
}

// above returns how many folders the page's files are above its path: one for each slash after the room's name. Whatever a proxy has put
// before the path does not matter to the browser then.
func above(path string) int {
	if room := strings.TrimRight(path, "/"); room != "" {
		return len(path) - len(room)
	}
	return 0
}

// has reports whether the built page has a file at a path.
func (p *page) has(path string) bool {
	name := strings.TrimPrefix(path, "/")
	if name != "" && name == p.logoPath {
		return true
	}
	if !fs.ValidPath(name) || name == "." || name == "index.html" {
		return false
	}
	info, err := fs.Stat(p.files, name)
	return err == nil && info.Mode().IsRegular()
}

// file serves a file that the page has.
func (p *page) file(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(r.URL.Path, "/")
	if name == p.logoPath {
		picture(w, r, p.logo)
		return
	}
	contents, err := fs.ReadFile(p.files, name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	header := w.Header()
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cache-Control", "no-cache")
	if strings.HasPrefix(name, "assets/") {
		header.Set("Cache-Control", "public, max-age=31536000, immutable") // their names change with their contents
	}
	if kind := kinds[path.Ext(name)]; kind != "" {
		header.Set("Content-Type", kind)
	}
	oneRange(r)
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(contents))
}

// oneRange has a request for many parts of a file get all of it: each part has a header of its own, a hundred times as long as what was asked for.
func oneRange(r *http.Request) {
	if strings.Contains(r.Header.Get("Range"), ",") {
		r.Header.Del("Range")
	}
}

// kinds are the content types of what a built page holds; the machine's own table is not asked, for it may be wrong.
var kinds = map[string]string{
	".css":   "text/css; charset=utf-8",
	".html":  "text/html; charset=utf-8",
	".ico":   "image/x-icon",
	".js":    "text/javascript; charset=utf-8",
	".json":  "application/json",
	".mp3":   "audio/mpeg",
	".png":   "image/png",
	".svg":   "image/svg+xml",
	".txt":   "text/plain; charset=utf-8",
	".wasm":  "application/wasm",
	".woff2": "font/woff2",
}

// measures returns the origins that the page may ask for how far they are, and those of their sockets: its session can be resumed there.
func (p *page) measures(r *http.Request) string {
	if p.homing == nil {
		return ""
	}
	return near(p.homing, r).connectSources()
}

// connectSources returns the candidates as sources of a Content-Security-Policy, each after a space.
func (n Nearest) connectSources() string {
	var all strings.Builder
	for _, c := range n.Candidates {
		if c.URL != "" {
			all.WriteString(" " + c.URL + " ws" + strings.TrimPrefix(c.URL, "http"))
		}
		if c.Address != "" {
			all.WriteString(" ws" + strings.TrimPrefix(c.Address, "http"))
		}
	}
	return all.String()
}

// protect sets what a browser must not let the page do: load or run anything of another host, or be shown in frames of
// others. Sockets to the same host are named because not every browser takes them for 'self'; also are the origins to connect to,
// each after a space.
func protect(header http.Header, host, also string) {
	header.Set("Content-Security-Policy", strings.Join([]string{
		"default-src 'self'",
		"connect-src 'self' ws://" + host + " wss://" + host + also,
		"img-src 'self' data: blob:",
		"media-src 'self' blob: mediastream:",
		"worker-src 'self' blob:",
		"object-src 'none'",
		"base-uri 'none'",
		"form-action 'self'",
		"frame-ancestors 'self'",
	}, "; "))
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer") // room names are nobody else's business
	header.Set("Permissions-Policy", "camera=(self), microphone=(self), display-capture=(self), fullscreen=(self), geolocation=()")
}
