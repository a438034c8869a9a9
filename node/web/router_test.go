package web

import (
	"encoding/json"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// Other paths get a 404 with one line of text.
func TestRoomPathsServeThePage(t *testing.T) {
	h := testHandler(t, Config{})
	for _, path := range []string{
		"/standup/", "/q1%2fq2", "/q3.review", "/node.js", "/team/room", "/team/room/", "/%D0%A1%D0%BE%D0%B2%D0%B5%D1%82", "/static", "/team/libs",
		"/" + strings.Repeat("%d0%b6", 170), "/a'b", "/100%25",
	} {
		if w := request(h, "GET", path, nil); w.Code != http.StatusOK || !strings.Contains(w.Body.String(), "<title>page") {
			t.Errorf("%.60s: %d %.60q", path, w.Code, w.Body)
		}
	}
	for _, path := range []string{
		"/interface_config.js", "/team/interface_config.js", "/libs/app.bundle.min.js", "/team/libs/x.js", "/static/close.html", "/static/",
		"/favicon.ico", "/.well-known/acme-challenge/x", "/assets/old.js", "/api/v1/rooms", "/a/b/c",
	} {
		w := request(h, "GET", path, nil)
		if kind := w.Header().Get("Content-Type"); w.Code != http.StatusNotFound || !strings.HasPrefix(kind, "text/plain") || strings.Count(w.Body.String(), "\n") != 1 {
			t.Errorf("%s: %d %s %.60q", path, w.Code, kind, w.Body)
		}
	}
}

// Stock Jitsi clients request everything below the tenant's path.
func TestRoutesExistUnderTenantPath(t *testing.T) {
	h := testHandler(t, Config{})
	config := parseConfigJS(t, request(h, "GET", "/Team.One/config.js", nil, "Host: h.example"))
	for key, want := range map[string]any{
		"websocket": "ws://h.example/Team.One/xmpp-websocket", "conferenceRequestUrl": "http://h.example/Team.One/conference-request/v1", "tenant": "team_one",
	} {
		if config[key] != want {
			t.Errorf("%s: %v, want %v", key, config[key], want)
		}
	}
	if muc := config["hosts"].(map[string]any)["muc"]; muc != "conference.team_one.meet.example.org" {
		t.Errorf("muc: %v", muc)
	}
	for path, want := range map[string]string{
		"/team/xmpp-websocket":           "xmpp http://example.com/xmpp-websocket",
		"/team/colibri-ws/node/conf/end": "bridge http://example.com/colibri-ws/node/conf/end",
		"/team/assets/main-abc.js":       "main()",
		"/team/about/health":             "ok",
	} {
		if w := request(h, "GET", path, nil); w.Code != http.StatusOK || !strings.HasPrefix(w.Body.String(), want) {
			t.Errorf("%s: %d %.60q", path, w.Code, w.Body)
		}
	}
	if w := request(h, "POST", "/team/conference-request/v1", strings.NewReader("{}")); w.Code != http.StatusOK {
		t.Errorf("conference request: %d", w.Code)
	}
}

// Relative URLs work whatever prefix a proxy has stripped, and whether or not it reports the prefix.
func TestAssetURLsAreRelativeToPathDepth(t *testing.T) {
	files := fstest.MapFS{"index.html": {Data: []byte(`<script src="./config.js"></script><script src="./assets/a.js"></script>`)}, "assets/a.js": {Data: []byte("a()")}}
	h := newPublicHandler(Config{Domain: "meet.example.org", Log: discardLog}, services, newPage(files))
	tags := map[string]bool{}
	for path, want := range map[string]string{"/": "./", "/standup": "./", "/standup/": "../", "/team/standup": "./", "/team/standup/": "../"} {
		w := request(h, "GET", path, nil)
		if !strings.HasPrefix(w.Body.String(), `<script src="`+want+`config.js"></script><script src="`+want+`assets/a.js">`) {
			t.Errorf("%s: %s", path, w.Body)
		}
		tags[w.Header().Get("ETag")] = true
	}
	if len(tags) != 2 {
		t.Errorf("two pages, tags %v", tags)
	}
	// At a path that cannot be a room, browsers also get the page, which links to the start page.
	for path, want := range map[string]string{"/a/b/c": "../../", "/a/b/c/": "../../../"} {
		w := request(h, "GET", path, nil, "Accept: text/html,*/*;q=0.8")
		if w.Code != http.StatusNotFound || !strings.HasPrefix(w.Body.String(), `<script src="`+want+`config.js"></script><script src="`+want+`assets/a.js">`) {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
}

func TestForwardedPrefix(t *testing.T) {
	h := testHandler(t, Config{})
	for given, want := range map[string]string{
		"/meet":                        "wss://h.example/meet/xmpp-websocket",
		"/meet/":                       "wss://h.example/meet/xmpp-websocket",
		"/outer, /inner":               "wss://h.example/outer/inner/xmpp-websocket",
		"/":                            "wss://h.example/xmpp-websocket",
		"/a b":                         "wss://h.example/xmpp-websocket",
		"/../x":                        "wss://h.example/xmpp-websocket",
		`/"><script>`:                  "wss://h.example/xmpp-websocket",
		"//evil.example":               "wss://h.example/evil.example/xmpp-websocket",
		"/" + strings.Repeat("a", 300): "wss://h.example/xmpp-websocket",
	} {
		got := parseConfigJS(t, requestFrom(h, "127.0.0.1:1", "GET", "http://h.example/config.js", nil, "X-Forwarded-Proto: https", "X-Forwarded-Prefix: "+given))
		if got["websocket"] != want {
			t.Errorf("%.40s: %v, want %s", given, got["websocket"], want)
		}
	}
	got := parseConfigJS(t, request(h, "GET", "http://h.example/config.js", nil, "X-Forwarded-Prefix: /evil"))
	if got["websocket"] != "ws://h.example/xmpp-websocket" {
		t.Errorf("the prefix of an untrusted client is honoured: %v", got["websocket"])
	}
}

func TestForwardedPort(t *testing.T) {
	h := testHandler(t, Config{Proxies: forwarded.Trusted{netip.MustParsePrefix("192.0.2.0/24")}})
	for name, c := range map[string]struct {
		headers []string
		want    string
	}{
		"separate header":              {[]string{"X-Forwarded-Port: 8443"}, "wss://h.example:8443"},
		"port in the host":             {[]string{"X-Forwarded-Host: p.example:9443", "X-Forwarded-Port: 8443"}, "wss://p.example:9443"},
		"default port":                 {[]string{"X-Forwarded-Port: 443"}, "wss://h.example"},
		"proxy behind TLS termination": {[]string{"X-Forwarded-Port: 80"}, "wss://h.example"},
		"invalid":                      {[]string{"X-Forwarded-Port: x"}, "wss://h.example"},
		"IP address":                   {[]string{"X-Forwarded-Host: [2001:db8::1]", "X-Forwarded-Port: 8443"}, "wss://[2001:db8::1]:8443"},
		"lists, two trusted proxies":   {[]string{"X-Forwarded-For: 198.51.100.1, 192.0.2.7", "X-Forwarded-Host: p.example, inner.example", "X-Forwarded-Port: 8443, 81"}, "wss://p.example:8443"},
		"lists, untrusted proxy":       {[]string{"X-Forwarded-For: 198.51.100.1, 198.51.100.2", "X-Forwarded-Host: evil.example, p.example"}, "wss://p.example"},
	} {
		t.Run(name, func(t *testing.T) {
			headers := append([]string{"X-Forwarded-Proto: https"}, c.headers...)
			if got := parseConfigJS(t, requestFrom(h, "192.0.2.9:1", "GET", "http://h.example/config.js", nil, headers...)); got["websocket"] != c.want+"/xmpp-websocket" {
				t.Errorf("%v, want %s", got["websocket"], c.want)
			}
		})
	}
}

// Browsers grant no camera access to a page that was loaded over plain HTTP.
func TestPlainHTTPPagesRedirectToHTTPS(t *testing.T) {
	on, off := testHandler(t, Config{HTTPPort: 80, HTTPSPort: 443}), testHandler(t, Config{HTTPPort: 80})
	other, forwarded := testHandler(t, Config{HTTPPort: 80, HTTPSPort: 8443}), testHandler(t, Config{HTTPPort: 8080, HTTPSPort: 8443})
	for _, c := range []struct {
		h       http.Handler
		target  string
		to      string // empty if there is no redirect
		headers []string
	}{
		{on, "http://meet.example.org:8080/Stand%2fup?jwt=a%20b", "https://meet.example.org/Stand%2fup?jwt=a%20b", nil},
		{on, "http://meet.example.org/", "https://meet.example.org/", nil},
		{on, "http://meet.example.org/team/room/", "https://meet.example.org/team/room/", nil},
		{other, "http://meet.example.org/standup", "https://meet.example.org:8443/standup", nil},
		{forwarded, "http://meet.example.org/standup", "https://meet.example.org/standup", nil},
		{forwarded, "http://meet.example.org:8080/standup", "https://meet.example.org:8443/standup", nil},
		{off, "http://meet.example.org/standup", "", nil},
		{on, "https://meet.example.org/standup", "", nil},
		{on, "http://localhost:8080/standup", "", nil},
		{on, "http://a.localhost/standup", "", nil},
		{on, "http://192.0.2.1:8080/standup", "", nil},
		{on, "http://[2001:db8::1]/standup", "", nil},
		{on, "http://meet.example.org/standup", "", []string{"X-Forwarded-For: 192.0.2.1"}},
		{on, "http://meet.example.org/standup", "", []string{"Forwarded: for=192.0.2.1"}},
		{on, "http://meet.example.org/about/health", "", nil},
		{on, "http://meet.example.org/xmpp-websocket", "", nil},
		{on, "http://meet.example.org/team/xmpp-websocket", "", nil},
		{on, "http://meet.example.org/colibri-ws/a/b/c", "", nil},
		{on, "http://meet.example.org/config.js", "", nil},
		{on, "http://meet.example.org/.well-known/acme-challenge/x", "", nil},
	} {
		w := request(c.h, "GET", c.target, nil, c.headers...)
		if to := w.Header().Get("Location"); to != c.to || (w.Code/100 == 3) != (c.to != "") {
			t.Errorf("%s %q: %d to %q, want %q", c.target, c.headers, w.Code, to, c.to)
		}
	}
}

func TestMisconfiguredProxyIsDiagnosed(t *testing.T) {
	diagnostics := new(forwarded.Diagnostics)
	h := testHandler(t, Config{HTTPSPort: 443, Diagnostics: diagnostics})
	const loopThreshold = 10
	for range loopThreshold - 1 {
		requestFrom(h, "10.0.0.5:1", "GET", "http://meet.example.org/standup", nil)
		request(h, "GET", "http://meet.example.org/standup", nil)
	}
	if s := diagnostics.RedirectLoop(); !s.At.IsZero() {
		t.Errorf("ordinary page loads count as a loop: %+v", s)
	}
	requestFrom(h, "10.0.0.5:2", "GET", "http://meet.example.org/standup", nil)
	if s := diagnostics.RedirectLoop(); s.URL != "https://meet.example.org/standup" || s.From.String() != "10.0.0.5" {
		t.Errorf("loop: %+v", s)
	}
	for remote, want := range map[string]string{"198.51.100.7:1": "invalid IP", "127.0.0.1:1": "invalid IP", "172.18.0.2:1": "172.18.0.2"} {
		diagnostics := new(forwarded.Diagnostics)
		requestFrom(testHandler(t, Config{Diagnostics: diagnostics}), remote, "GET", "/standup", nil, "X-Forwarded-Proto: https")
		if got := diagnostics.UntrustedProxy().From.String(); got != want {
			t.Errorf("%s forwards: %s, want %s", remote, got, want)
		}
	}
}

func FuzzPaths(f *testing.F) {
	for _, path := range []string{"/", "/a/b", "/team/config.js", "/a%2fb/config.js", "//x", "/%2e%2e/config.js", "/\"/config.js"} {
		f.Add(path, path)
	}
	files := fstest.MapFS{"index.html": {Data: []byte(`x`)}}
	h := newPublicHandler(Config{Domain: "meet.example.org", Log: discardLog, HTTPSPort: 443}, services, newPage(files))
	f.Fuzz(func(t *testing.T, path, prefix string) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://h.example/", nil)
		if err != nil {
			t.Fatal(err)
		}
		if r.URL, err = r.URL.Parse(path); err != nil || r.URL.Host != "h.example" {
			return
		}
		w := requestWithPrefix(h, r, prefix)
		if text, ok := strings.CutPrefix(w.Body.String(), "var config = "); ok {
			var config struct{ Websocket string }
			if err := json.Unmarshal([]byte(strings.TrimSuffix(text, ";\n")), &config); err != nil || !strings.HasPrefix(config.Websocket, "ws://h.example/") {
				t.Errorf("%q below %q: %s, %v", path, prefix, text, err)
			}
		}
	})
}
