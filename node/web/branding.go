package web

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"html"
	"net/http"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
)

// branding is what the page is told of the organisation. The logo's address is relative to the folder of the page.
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

// logoPath changes with the contents, as those of all assets do: browsers keep them.
func logoPath(logo config.Image) string {
	if logo.Contents == nil {
		return ""
	}
	sum := sha256.Sum256(logo.Contents)
	return "assets/logo-" + hex.EncodeToString(sum[:8])
}

// branded returns the page with the organisation's title and logo.
func (p *page) branded(c config.Client) *page {
	one := *p
	one.logo, one.logoPath = c.Logo, logoPath(c.Logo)
	if c.Title != "" && p.index != nil {
		one.index = bytes.Replace(p.index, []byte("<title>Atoll</title>"), []byte("<title>"+html.EscapeString(c.Title)+"</title>"), 1)
		one.tag = tagOf(one.index)
	}
	return &one
}

// picture serves the logo. Opened by itself an SVG file is a page, which may run nothing and load only what it embeds.
func picture(w http.ResponseWriter, r *http.Request, logo config.Image) {
	header := w.Header()
	header.Set("Content-Type", logo.Type)
	header.Set("Content-Security-Policy", "default-src 'none'; img-src data:; font-src data:; style-src 'unsafe-inline'; sandbox")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cache-Control", "public, max-age=31536000, immutable")
	oneRange(r)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(logo.Contents))
}

// withMore writes the configuration of clients with what the organisation adds.
func withMore(answer configJS, more map[string]any) ([]byte, error) {
	text, err := json.MarshalIndent(answer, "", "  ")
	if err != nil || len(more) == 0 {
		return text, err
	}
	var all map[string]any
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, err
	}
	merge(all, more)
	return json.MarshalIndent(all, "", "  ")
}

// merge puts what more says into all, and leaves more as it is.
func merge(all, more map[string]any) {
	for key, value := range more {
		inside, both := all[key].(map[string]any)
		if section, ok := value.(map[string]any); ok && both {
			merge(inside, section)
			continue
		}
		all[key] = value
	}
}
