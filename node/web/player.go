package web

import (
	"bytes"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
)

// The player of recordings is the second document of the built page. It gets its own path to the page's assets, because
// Config.Folder replaces /assets.
const (
	playerFile   = "recording.html"
	playerFolder = "/static"
)

// player serves the player's document. The link's token is in the fragment, so the document is the same for all.
type player struct {
	page    *page
	origins []config.Origin
	nodes   Homing // may be nil
}

func (p player) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	text, err := fs.ReadFile(p.page.files, playerFile)
	if err != nil {
		http.Error(w, "this binary was built without the web page", http.StatusServiceUnavailable)
		return
	}
	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Cache-Control", "no-cache")
	holders := p.holderSources()
	p.page.setSecurityHeaders(header, r.Host, holders, holders)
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
		if origin != "" && !slices.ContainsFunc(p.origins, func(o config.Origin) bool { return o.Matches(origin) }) {
			all.WriteString(" " + origin)
		}
	}
	return all.String()
}

// serveAsset serves a file of the page by its path below playerFolder.
func (p player) serveAsset(w http.ResponseWriter, r *http.Request) {
	inner := r.Clone(r.Context())
	inner.URL.Path, inner.URL.RawPath = strings.TrimPrefix(r.URL.Path, playerFolder), ""
	if !p.page.hasFile(inner.URL.Path) {
		http.NotFound(w, r)
		return
	}
	p.page.serveFile(w, inner)
}
