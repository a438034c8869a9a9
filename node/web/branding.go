package web

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"html"
	"net/http"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
)

// branding is "branding" in config.js. The logo's URL is relative to the page's folder.
type branding struct {
	Title      string `json:"title,omitempty"`
	Logo       string `json:"logo,omitempty"`
	Accent     string `json:"accent,omitempty"`
	Background string `json:"background,omitempty"`
	Imprint    string `json:"imprint,omitempty"`
	Privacy    string `json:"privacy,omitempty"`
}

func brandingOf(c config.Client, logo string) branding {
	return branding{Title: c.Title, Logo: logo, Accent: c.Accent, Background: c.Background, Imprint: c.Imprint, Privacy: c.Privacy}
}

// logoPath contains a hash of the contents, like the paths of all assets, because browsers cache them forever.
func logoPath(logo config.Image) string {
	if logo.Contents == nil {
		return ""
	}
	sum := sha256.Sum256(logo.Contents)
	return "assets/logo-" + hex.EncodeToString(sum[:8])
}

// withBranding returns a copy of the page with the organisation's title and logo.
func (p *page) withBranding(c config.Client) *page {
	branded := *p
	branded.logo, branded.logoPath = c.Logo, logoPath(c.Logo)
	if c.Title != "" && p.index != nil {
		branded.index = bytes.Replace(p.index, []byte("<title>Atoll</title>"), []byte("<title>"+html.EscapeString(c.Title)+"</title>"), 1)
		branded.etag = computeETag(branded.index)
	}
	return &branded
}

// serveLogo serves the logo. An SVG file that is opened directly is a document, so the CSP lets it run nothing and load
// only what it embeds.
func serveLogo(w http.ResponseWriter, r *http.Request, logo config.Image) {
	header := w.Header()
	header.Set("Content-Type", logo.Type)
	header.Set("Content-Security-Policy", "default-src 'none'; img-src data:; font-src data:; style-src 'unsafe-inline'; sandbox")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cache-Control", "public, max-age=31536000, immutable")
	dropMultiRange(r)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(logo.Contents))
}

// marshalWithOverrides returns the client configuration as JSON, with each of the overrides merged over it in turn.
func marshalWithOverrides(cfg configJS, overrides ...map[string]any) ([]byte, error) {
	text, err := json.MarshalIndent(cfg, "", "  ")
	if err != nil || !slices.ContainsFunc(overrides, func(m map[string]any) bool { return len(m) > 0 }) {
		return text, err
	}
	var all map[string]any
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, err
	}
	for _, m := range overrides {
		merge(all, m)
	}
	return json.MarshalIndent(all, "", "  ")
}

// merge copies overrides into dst recursively. It does not modify overrides.
func merge(dst, overrides map[string]any) {
	for key, value := range overrides {
		section, ok := value.(map[string]any)
		if !ok {
			dst[key] = value
			continue
		}
		nested, ok := dst[key].(map[string]any)
		if !ok {
			nested = make(map[string]any, len(section))
			dst[key] = nested
		}
		merge(nested, section)
	}
}
