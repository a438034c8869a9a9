package web

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

func parseOrigins(t *testing.T, texts ...string) (origins []config.Origin) {
	t.Helper()
	for _, text := range texts {
		origin, err := config.ParseOrigin(text)
		if err != nil {
			t.Fatal(err)
		}
		origins = append(origins, origin)
	}
	return origins
}

func TestOnlyEmbedOriginsMayFrame(t *testing.T) {
	named := parseOrigins(t, "https://Portal.example:443/", "http://*.intra.example:8080")
	for _, c := range []struct {
		cfg       Config
		directive string
		listed    any
	}{
		{Config{}, "frame-ancestors 'self'", nil},
		{Config{Origins: named}, "frame-ancestors 'self'", nil},
		{Config{Embed: named}, "frame-ancestors 'self' https://portal.example http://*.intra.example:8080", []any{"https://portal.example", "http://*.intra.example:8080"}},
	} {
		h := testHandler(t, c.cfg)
		for _, path := range []string{"/", "/room", "/team/room", "/a/b/c"} {
			policy := request(h, "GET", path, nil, "Accept: text/html").Header().Get("Content-Security-Policy")
			if !strings.HasSuffix(policy, "; "+c.directive) {
				t.Errorf("%s: policy %q, want %q", path, policy, c.directive)
			}
		}
		if diff := cmp.Diff(c.listed, parseConfigJS(t, request(h, "GET", "/config.js", nil))["embed"]); diff != "" {
			t.Errorf("embed in config.js: %s", diff)
		}
	}
	if w := request(testHandler(t, Config{Embed: named}), "GET", "/xmpp-websocket", nil, "Origin: https://portal.example"); w.Code != http.StatusForbidden {
		t.Errorf("WebSocket from an origin that may only embed: %d", w.Code)
	}
}

func TestRefusedFrameIsReported(t *testing.T) {
	const frame, foreign = "Sec-Fetch-Dest: iframe", "Sec-Fetch-Site: cross-site"
	named := parseOrigins(t, "https://portal.example")
	for name, c := range map[string]struct {
		embed   []config.Origin
		headers []string
		refused bool
		origin  string
	}{
		"another site":             {named, []string{frame, foreign, "Referer: https://Blog.example:8443/post?secret"}, true, "https://blog.example:8443"},
		"a sibling domain":         {named, []string{frame, "Sec-Fetch-Site: same-site", "Referer: https://www.example.org/"}, true, "https://www.example.org"},
		"no referrer, none named":  {nil, []string{frame, foreign}, true, ""},
		"a pattern as referrer":    {nil, []string{frame, foreign, "Referer: https://*.example/"}, true, ""},
		"a command as referrer":    {nil, []string{frame, foreign, "Referer: https://a;$(b)/"}, true, ""},
		"no referrer, some named":  {named, []string{frame, foreign}, false, ""},
		"a named site":             {named, []string{frame, foreign, "Referer: https://portal.example/"}, false, ""},
		"a link":                   {named, []string{"Sec-Fetch-Dest: document", foreign, "Referer: https://blog.example/"}, false, ""},
		"a reload inside a frame":  {nil, []string{frame, "Sec-Fetch-Site: same-origin"}, false, ""},
		"the desktop app of Jitsi": {nil, []string{frame, foreign, "User-Agent: Chrome/150.0 Electron/41.0.0"}, false, ""},
	} {
		var log bytes.Buffer
		diagnostics := new(forwarded.Diagnostics)
		cfg := Config{Domain: "meet.example.org", Embed: c.embed, Diagnostics: diagnostics, Log: slog.New(slog.NewTextHandler(&log, nil))}
		h := newPublicHandler(cfg, services, newPage(testFiles))
		request(h, "GET", "/room", nil, c.headers...)
		got := diagnostics.RejectedFrame()
		if got.At.IsZero() == c.refused || got.URL != c.origin {
			t.Errorf("%s: recorded %+v", name, got)
		}
		if text := log.String(); strings.Contains(text, "--embed") != c.refused || !strings.Contains(text, c.origin) || strings.Contains(text, "secret") {
			t.Errorf("%s: logged %q", name, text)
		}
	}
}

func TestScriptIsServedAtJitsisPaths(t *testing.T) {
	h := newPublicHandler(Config{Domain: "meet.example.org", Log: discardLog}, services, newPage(fstest.MapFS{"external_api.js": {Data: []byte("api()")}}))
	for _, path := range []string{
		"/external_api.js", "/external_api.min.js", "/libs/external_api.min.js", "/libs/external_api.js", "/team/external_api.js?release=1", "/team/libs/external_api.min.js",
	} {
		if w := request(h, "GET", path, nil); w.Body.String() != "api()" || !strings.HasPrefix(w.Header().Get("Content-Type"), "text/javascript") {
			t.Errorf("%s: %d %q", path, w.Code, w.Body)
		}
	}
}

func TestRepeatedSlashesAreRemoved(t *testing.T) {
	h := testHandler(t, Config{})
	for path, want := range map[string]string{
		"//Standup": "/Standup", "///Standup/?jwt=a.b": "/Standup?jwt=a.b", "/team//a%2Fb": "/team/a%2Fb", "//team/room": "/team/room", "//external_api.js": "/external_api.js",
		"//evil.example/room": "/evil.example/room", "//https:/evil.example": "/https:/evil.example",
	} {
		w := request(h, "GET", "https://h.example"+path, nil)
		for _, base := range []string{"https://h.example", "https://h.example/prefix"} {
			page, _ := url.Parse(base + path)
			if got, err := page.Parse(w.Header().Get("Location")); err != nil || w.Code != http.StatusTemporaryRedirect || got.String() != base+want {
				t.Errorf("%s: %d to %v (%v), want %s", page, w.Code, got, err, base+want)
			}
		}
	}
}
