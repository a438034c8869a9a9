package web

import (
	"bytes"
	"cmp"
	"embed"
	"io/fs"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/node/config/webroot"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// folder serves Config.Folder in place of the built-in page.
type folder struct {
	root    webroot.Folder
	routes  router // the endpoints and rooms
	policy  string // only about framing: Jitsi Meet has inline scripts, which the built-in page's policy forbids
	gzipped gzipCache
	log     *slog.Logger
	warning rate.Sometimes
}

// withFolder returns the routes, with the page and its files replaced if Config.Folder is set.
func withFolder(cfg Config, routes router, pages httpsRedirect) http.Handler {
	if cfg.Folder == "" {
		return routes
	}
	f := &folder{root: webroot.Folder(cfg.Folder), policy: frameAncestors(cfg.Embed), log: cfg.Log, warning: rate.Sometimes{Interval: time.Minute}}
	pages.next = monitorFraming(cfg, http.HandlerFunc(f.servePage))
	routes.files = newPage(embed.FS{})
	routes.page = readOnly(pages)
	f.routes = routes
	return f
}

// ServeHTTP serves the folder's files, which also exist below a tenant, and passes on all other requests.
func (f *folder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	tenant, escaped := splitTenant(r)
	name, _ := url.PathUnescape(escaped) // EscapedPath is valid
	file, info, err := f.root.Open(name)
	if err != nil {
		f.routes.ServeHTTP(w, r)
		return
	}
	defer func() { _ = file.Close() }()
	readOnly(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if webroot.IsDocument(name) {
			f.serveDocument(w, r, name, tenant, "")
			return
		}
		f.serveAsset(w, r, name, file, info)
	})).ServeHTTP(w, r)
}

// splitTenant returns the first segment of the path if it is a tenant, and the rest. Both are percent-encoded.
func splitTenant(r *http.Request) (tenant, rest string) {
	whole := strings.TrimLeft(r.URL.EscapedPath(), "/")
	if first, rest, found := strings.Cut(whole, "/"); found && !webroot.IsAssetFolder(first) {
		return first, strings.TrimLeft(rest, "/")
	}
	return "", whole
}

// servePage serves a room. Jitsi Meet reads /name/ as the start page of a tenant.
func (f *folder) servePage(w http.ResponseWriter, r *http.Request) {
	tenant, room := splitTenant(r)
	f.serveDocument(w, r, webroot.Index, tenant, strings.Trim(room, "/"))
}

func (f *folder) serveDocument(w http.ResponseWriter, r *http.Request, name, tenant, room string) {
	text, err := f.root.Render(name, webroot.Request{
		Scheme: r.URL.Scheme, Host: r.Host, Prefix: r.Header.Get(forwarded.PrefixHeader), Tenant: tenant,
		ConfigJS: func() []byte { return f.configJS(r, tenant, room) },
	})
	if err != nil {
		f.warning.Do(func() { f.log.Warn("cannot read a part of the web folder", "error", err) })
	}
	if text == nil {
		http.Error(w, "cannot read the page; the node's log has the cause", http.StatusServiceUnavailable)
		return
	}
	f.setHeaders(w.Header(), name)
	w.Header().Set("Cache-Control", "no-store") // it may include config.js
	r.Header.Del("Range")
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(text))
}

// configJS returns what the client would get from config.js for the room.
func (f *folder) configJS(r *http.Request, tenant, room string) []byte {
	inner := r.Clone(r.Context())
	inner.URL.Path = "/config.js"
	inner.URL.RawPath = ""
	inner.URL.RawQuery = ""
	if room != "" {
		inner.URL.RawQuery = "room=" + url.QueryEscape(binding.Room("", room))
	}
	if tenant != "" {
		inner.Header.Set(forwarded.PrefixHeader, r.Header.Get(forwarded.PrefixHeader)+"/"+tenant)
		inner.SetPathValue(tenantParam, tenant)
	}
	var response bodyRecorder
	f.routes.mux.ServeHTTP(&response, inner)
	return response.Bytes()
}

// bodyRecorder is a response of which only the body is kept.
type bodyRecorder struct{ bytes.Buffer }

func (*bodyRecorder) Header() http.Header { return http.Header{} }
func (*bodyRecorder) WriteHeader(int)     {}

func (f *folder) serveAsset(w http.ResponseWriter, r *http.Request, name string, file *os.File, info fs.FileInfo) {
	header := w.Header()
	f.setHeaders(header, name)
	header.Set("Access-Control-Allow-Origin", "*") // pages of other sites load the library, its workers and its translations
	header.Set("Cache-Control", "no-cache")
	if r.URL.Query().Get("v") != "" { // a release of Jitsi Meet puts its version there
		header.Set("Cache-Control", "public, max-age=31536000")
	}
	header.Add("Vary", "Accept-Encoding")
	dropMultiRange(r)
	if acceptsGzip(r) && r.Header.Get("Range") == "" {
		if gzipped := f.gzipped.get(name, file, info); gzipped != nil {
			header.Set("Content-Encoding", "gzip")
			http.ServeContent(w, r, "", info.ModTime(), bytes.NewReader(gzipped))
			return
		}
	}
	http.ServeContent(w, r, "", info.ModTime(), file)
}

func (f *folder) setHeaders(header http.Header, name string) {
	extension := strings.ToLower(path.Ext(name))
	header.Set("Content-Type", cmp.Or(contentTypes[extension], folderContentTypes[extension], "application/octet-stream"))
	header.Set("Content-Security-Policy", f.policy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "strict-origin") // room names must not leak, but YouTube's player needs the origin
}

// folderContentTypes covers the files of Jitsi Meet that the built-in page does not have.
var folderContentTypes = map[string]string{
	".avif":        "image/avif",
	".gif":         "image/gif",
	".jpeg":        "image/jpeg",
	".jpg":         "image/jpeg",
	".map":         "application/json",
	".mjs":         "text/javascript; charset=utf-8",
	".mp4":         "video/mp4",
	".ogg":         "audio/ogg",
	".opus":        "audio/ogg",
	".otf":         "font/otf",
	".ttf":         "font/ttf",
	".wav":         "audio/wav",
	".webm":        "video/webm",
	".webmanifest": "application/manifest+json",
	".webp":        "image/webp",
	".woff":        "font/woff",
}
