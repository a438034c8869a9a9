package web

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// The player of recordings and the watch page of broadcasts are further documents of the built page. They get their own
// path to the page's assets, because Config.Folder replaces /assets.
const (
	playerFile   = "recording.html"
	watchFile    = "watch.html"
	playerFolder = "/static"
)

// player serves these documents. A link's token or key is in the fragment, which the node never sees.
type player struct {
	page    *page
	origins []config.Origin
	nodes   Homing // may be nil
}

func (p player) serveRecording(w http.ResponseWriter, r *http.Request) {
	holders := p.holderSources()
	p.serveDocument(w, r, playerFile, "", holders, holders)
}

// serveWatch lets the watch page send its offer to any node, and log in at those that config.js names.
func (p player) serveWatch(w http.ResponseWriter, r *http.Request) {
	room := binding.Room("", url.PathEscape(r.URL.Query().Get("room")))
	var nearest Nearest
	if place := findPlacement(p.page.bindings, r, r.PathValue(tenantParam), room); place != nil {
		nearest = place.Nearest
	} else if p.nodes != nil {
		nearest = nearestFor(p.nodes, r, queriedRoom(r))
	}
	sources := p.holderSources() + nearest.connectSources()
	p.serveDocument(w, r, watchFile, room, sources, "")
}

// serveDocument passes the room, if there is one, on to config.js.
func (p player) serveDocument(w http.ResponseWriter, r *http.Request, name, room, connectSources, mediaSources string) {
	text, err := fs.ReadFile(p.page.files, name)
	if err != nil {
		http.Error(w, "this binary was built without the web page", http.StatusServiceUnavailable)
		return
	}
	if room != "" {
		text = withRoomInConfig(text, room)
	}
	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Cache-Control", "no-cache")
	p.page.setSecurityHeaders(header, r.Host, connectSources, mediaSources)
	dropMultiRange(r)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(text))
}

// holderSources returns the origins of the cluster's nodes, each preceded by a space. A node outside a room's regions
// redirects the requests for its recordings to one inside.
func (p player) holderSources() string {
	if p.nodes == nil {
		return ""
	}
	var all strings.Builder
	for _, o := range p.origins {
		all.WriteString(" " + o.String())
	}
	for _, node := range p.nodes.URLs() {
		origin := originOf(node)
		isValidSource := origin != "" && !strings.Contains(origin, "[") // CSP has no syntax for IPv6 addresses
		if isValidSource && !slices.ContainsFunc(p.origins, func(o config.Origin) bool { return o.Matches(origin) }) {
			all.WriteString(" " + origin)
		}
	}
	return all.String()
}

// serveAsset serves a file of the page by its path below playerFolder.
func (p player) serveAsset(w http.ResponseWriter, r *http.Request) {
	inner := r.Clone(r.Context())
	inner.URL.Path = strings.TrimPrefix(r.URL.Path, playerFolder)
	inner.URL.RawPath = ""
	if !p.page.hasFile(inner.URL.Path) {
		http.NotFound(w, r)
		return
	}
	p.page.serveFile(w, inner)
}
