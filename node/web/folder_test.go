package web

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

var bundle = strings.Repeat("app();", 1000)

// testFolder returns a folder that is laid out like a jitsi-meet build.
func testFolder(t *testing.T) string {
	t.Helper()
	root := filepath.Join(t.TempDir(), "web")
	for name, text := range map[string]string{
		"index.html":               `<!--#include virtual="base.html" --><script><!--#include virtual="/config.js" --></script><!--#include virtual="/interface_config.js"-->`,
		"base.html":                `<base href="/" />`,
		"config.js":                "private",
		"interface_config.js":      `[<!--# echo var="subdir" default="" -->|<!--# echo var="subdomain" default="none" -->]`,
		"manifest.json":            "{}",
		"LICENSE":                  "private",
		"libs/app.bundle.min.js":   bundle,
		"libs/external_api.min.js": "api",
		"libs/olm.wasm":            "wasm",
		"libs/.secret.js":          "private",
		"css/all.css":              "css",
		"lang/main-de.json":        "de",
		"sounds/a b.opus":          "opus",
		"static/close.html":        `<!--#include virtual="/base.html" -->close`,
		"prosody/key.txt":          "private",
		".git/config.json":         "private",
		"../outside.js":            "private",
	} {
		path := filepath.Join(root, name)
		testfile.WriteAll(t, path, text)
	}
	if err := os.Symlink("../../outside.js", filepath.Join(root, "libs/link.js")); err != nil {
		t.Fatal(err)
	}
	return root
}

func TestFolderMayBeFramedByEmbedOrigins(t *testing.T) {
	diagnostics := new(forwarded.Diagnostics)
	h := testHandler(t, Config{Folder: testFolder(t), Embed: parseOrigins(t, "https://portal.example"), Diagnostics: diagnostics})
	w := request(h, "GET", "/room", nil, "Sec-Fetch-Dest: iframe", "Sec-Fetch-Site: cross-site", "Referer: https://blog.example/")
	if policy := w.Header().Get("Content-Security-Policy"); policy != "frame-ancestors 'self' https://portal.example" {
		t.Errorf("policy %q", policy)
	}
	if got := diagnostics.RejectedFrame(); got.URL != "https://blog.example" {
		t.Errorf("recorded %+v", got)
	}
}

func TestFolderPage(t *testing.T) {
	h := testHandler(t, Config{Folder: testFolder(t), Client: config.Client{Extra: map[string]any{"subject": "</script>"}}})
	for _, c := range []struct{ path, prefix, config, base, variables string }{
		{"/", "", "/config.js", "/", "[|none]"},
		{"/Standup", "", "/config.js", "/", "[|none]"},
		{"/LICENSE", "", "/config.js", "/", "[|none]"},
		{"/index.html", "", "/config.js", "/", "[|none]"},
		{"/team/standup", "", "/team/config.js", "/team/", "[team/|team.]"},
		{"/team/", "", "/team/config.js", "/team/", "[team/|team.]"},
		{"/standup", "/meet", "/config.js", "/meet/", "[meet/|none]"},
		{"/team/standup", "/meet", "/team/config.js", "/meet/team/", "[meet/team/|team.]"},
		{"/a'%22%3Cb/x", "", "/a'%22%3Cb/config.js", "/a&#39;%22%3Cb/", "[a&#39;%22%3Cb/|a&#39;%22%3Cb.]"},
	} {
		get := func(path string) (string, http.Header) {
			w := requestFrom(h, "127.0.0.1:1", "GET", path, nil, "X-Forwarded-Prefix: "+c.prefix)
			return w.Body.String(), w.Header()
		}
		page, header := get(c.path)
		script, _ := get(c.config)
		if want := `<base href="` + c.base + `" /><script>` + script + `</script>` + c.variables; page != want || strings.Count(page, "</script>") != 1 {
			t.Errorf("%s%s: %s, want %s", c.prefix, c.path, page, want)
		}
		if header.Get("Content-Security-Policy") != "frame-ancestors 'self'" || header.Get("Content-Type") != "text/html; charset=utf-8" || header.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %v", c.path, header)
		}
	}
}

func TestFolderFiles(t *testing.T) {
	h := testHandler(t, Config{Folder: testFolder(t)})
	for _, tenant := range []string{"", "/team"} {
		for path, want := range map[string]string{
			"/external_api.js":          "text/javascript; charset=utf-8 api",
			"/libs/external_api.min.js": "text/javascript; charset=utf-8 api",
			"/libs/olm.wasm":            "application/wasm wasm",
			"/css/all.css":              "text/css; charset=utf-8 css",
			"/lang/main-de.json":        "application/json de",
			"/sounds/a%20b.opus":        "audio/ogg opus",
			"/manifest.json":            "application/json {}",
			"/static/close.html":        `text/html; charset=utf-8 <base href="` + tenant + `/" />close`,
			"/about/health":             "text/plain; charset=utf-8 ok\n",
		} {
			w := request(h, "GET", tenant+path, nil)
			if got := w.Header().Get("Content-Type") + " " + w.Body.String(); w.Code != http.StatusOK || got != want {
				t.Errorf("%s%s: %d %q, want %q", tenant, path, w.Code, got, want)
			}
		}
		for _, path := range []string{"/libs/", "/libs/missing.js", "/libs/manifest.json", "/libs/.secret.js", "/libs/link.js", "/assets/main-abc.js"} {
			if w := request(h, "GET", tenant+path, nil); w.Code != http.StatusNotFound {
				t.Errorf("%s%s: %d", tenant, path, w.Code)
			}
		}
		for _, path := range []string{
			"/config.js", "/%63onfig.js", "/libs/../config.js", "/libs/%2e%2e/%2e%2e/outside.js", "/libs%2f..%2f..%2foutside.js", "/../outside.js",
			"/prosody/key.txt", "/.git/config.json", "/libs/%2esecret.js", "/libs/%00.js",
		} {
			if w := request(h, "GET", tenant+path, nil); strings.Contains(w.Body.String(), "private") {
				t.Errorf("%s%s is public", tenant, path)
			}
		}
	}
	if w := request(h, "POST", "/css/all.css", nil); w.Code != http.StatusMethodNotAllowed {
		t.Errorf("POST: %d", w.Code)
	}
	for path, want := range map[string]string{"/css/all.css": "no-cache", "/css/all.css?v=7": "public, max-age=31536000"} {
		if header := request(h, "GET", path, nil).Header(); header.Get("Cache-Control") != want || header.Get("Access-Control-Allow-Origin") != "*" {
			t.Errorf("%s: %v", path, header)
		}
	}
}

func TestFolderChangesWhileServed(t *testing.T) {
	root := testFolder(t)
	h := testHandler(t, Config{Folder: root})
	for _, want := range []string{bundle, bundle + "upgraded();"} {
		testfile.Write(t, filepath.Join(root, "libs/app.bundle.min.js"), want)
		w := request(h, "GET", "/libs/app.bundle.min.js", nil, "Accept-Encoding: gzip")
		reader, err := gzip.NewReader(w.Body)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(reader); err != nil || string(got) != want || w.Header().Get("Content-Encoding") != "gzip" {
			t.Errorf("%d bytes, %v, %v; want %d bytes", len(got), err, w.Header(), len(want))
		}
	}
	for _, c := range []struct {
		removed string
		code    int
	}{{"base.html", http.StatusOK}, {"index.html", http.StatusServiceUnavailable}} {
		if err := os.Remove(filepath.Join(root, c.removed)); err != nil {
			t.Fatal(err)
		}
		if w := request(h, "GET", "/standup", nil); w.Code != c.code || strings.Contains(w.Body.String(), root) {
			t.Errorf("without %s: %d %s", c.removed, w.Code, w.Body)
		}
	}
}

func TestFolderPageIsRedirectedToHTTPS(t *testing.T) {
	h := testHandler(t, Config{Folder: testFolder(t), HTTPPort: 80, HTTPSPort: 443})
	if to := request(h, "GET", "/standup", nil, "Host: meet.example.org").Header().Get("Location"); to != "https://meet.example.org/standup" {
		t.Errorf("redirected to %q", to)
	}
}

// boundRoom binds one room to another node.
type boundRoom string

func (boundRoom) Active() bool { return true }

func (b boundRoom) Place(room string, _ netip.Addr, _ string) *Placement {
	if room != string(b) {
		return nil
	}
	return &Placement{Regions: []string{"eu"}, Origin: "https://eu.example.org"}
}

func TestFolderPageOfBoundRoom(t *testing.T) {
	withBindings := services
	withBindings.Bindings = boundRoom("[team]board")
	h := Public(Config{Domain: "meet.example.org", Folder: testFolder(t), Log: discardLog}, withBindings)
	for path, want := range map[string]bool{"/team/Board": true, "/team/other": false, "/board": false} {
		if page := request(h, "GET", path, nil).Body.String(); strings.Contains(page, "wss://eu.example.org/team/xmpp-websocket") != want {
			t.Errorf("%s: %s", path, page)
		}
	}
}
