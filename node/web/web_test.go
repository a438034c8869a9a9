package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

var discardLog = slog.New(slog.DiscardHandler)

// echo responds with its name and the request that it saw.
func echo(name string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = fmt.Fprintf(w, "%s %s://%s%s from %s %s", name, r.URL.Scheme, r.Host, r.URL.Path, r.RemoteAddr, body)
	})
}

var services = Services{XMPP: echo("xmpp"), Bridge: echo("bridge"), Conference: echo("conference"), Health: func() error { return nil }}

var testFiles = fstest.MapFS{
	"index.html":         {Data: []byte("<!doctype html><title>page</title>")},
	"assets/main-abc.js": {Data: []byte("main()")},
	"assets/main.css":    {Data: []byte("body{}")},
	"icon.svg":           {Data: []byte("<svg/>")},
}

func testHandler(t *testing.T, cfg Config) http.Handler {
	t.Helper()
	cfg.Log = discardLog
	if cfg.Domain == "" {
		cfg.Domain = "meet.example.org"
	}
	return newPublicHandler(cfg, services, newPage(testFiles))
}

// request sends one request from an untrusted address, with headers of the form "Name: value".
func request(h http.Handler, method, target string, body io.Reader, headers ...string) *httptest.ResponseRecorder {
	return requestFrom(h, "198.51.100.7:1234", method, target, body, headers...)
}

func requestFrom(h http.Handler, remote, method, target string, body io.Reader, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, target, body)
	r.RemoteAddr = remote
	for _, line := range headers {
		name, value, _ := strings.Cut(line, ": ")
		if name == "Host" {
			r.Host = value
			continue
		}
		r.Header.Add(name, value)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// requestWithPrefix sends a request like a proxy on loopback that has stripped prefix.
func requestWithPrefix(h http.Handler, r *http.Request, prefix string) *httptest.ResponseRecorder {
	r.RemoteAddr = "127.0.0.1:1"
	r.Header.Set(forwarded.PrefixHeader, prefix)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func TestPaths(t *testing.T) {
	h := testHandler(t, Config{})
	cases := []struct {
		method, path string
		status       int
		begin, kind  string
	}{
		{"GET", "/", 200, "<!doctype html><title>page", "text/html; charset=utf-8"},
		{"GET", "/demo", 200, "<!doctype html><title>page", "text/html; charset=utf-8"},
		{"GET", "/Room%20with.dots", 200, "<!doctype html><title>page", "text/html; charset=utf-8"},
		{"GET", "/demo?jwt=x", 200, "<!doctype html><title>page", "text/html; charset=utf-8"},
		{"HEAD", "/demo", 200, "", "text/html; charset=utf-8"},
		{"GET", "/index.html", 200, "<!doctype html><title>page", "text/html; charset=utf-8"},
		{"GET", "/assets/main-abc.js", 200, "main()", "text/javascript; charset=utf-8"},
		{"GET", "/assets/main.css", 200, "body{}", "text/css; charset=utf-8"},
		{"GET", "/icon.svg", 200, "<svg/>", "image/svg+xml"},
		{"GET", "/assets/none.js", 404, "", ""},
		{"GET", "/assets/", 404, "", ""},
		{"GET", "/a/b/c", 404, "", ""},
		{"POST", "/demo", 405, "", ""},
		{"GET", "/config.js", 200, "var config = {", "text/javascript; charset=utf-8"},
		{"POST", "/config.js", 405, "", ""},
		{"GET", "/about/health", 200, "ok", "text/plain; charset=utf-8"},
		{"GET", "/xmpp-websocket?room=demo", 200, "xmpp http://example.com/xmpp-websocket", ""},
		{"POST", "/xmpp-websocket", 405, "", ""},
		{"GET", "/colibri-ws/node/conf/endpoint?pwd=x", 200, "bridge http://example.com/colibri-ws/node/conf/endpoint", ""},
		{"GET", "/conference-request/v1", 405, "", ""},
		{"GET", "/metrics", 200, "<!doctype html><title>page", ""}, // a room: the public routes have no metrics
		{"GET", "/api/v1/rooms", 404, "", ""},
		{"GET", "/debug/pprof/", 404, "", ""},
	}
	for _, c := range cases {
		t.Run(c.method+" "+c.path, func(t *testing.T) {
			w := request(h, c.method, c.path, nil)
			if w.Code != c.status || !strings.HasPrefix(w.Body.String(), c.begin) {
				t.Errorf("%d %.60q, want %d %q", w.Code, w.Body, c.status, c.begin)
			}
			if c.kind != "" && w.Header().Get("Content-Type") != c.kind {
				t.Errorf("type %q, want %q", w.Header().Get("Content-Type"), c.kind)
			}
		})
	}
}

func TestHealthFails(t *testing.T) {
	s := services
	s.Health = func() error { return errors.New("disk of node7 is full") }
	w := request(newPublicHandler(Config{Log: discardLog}, s, newPage(testFiles)), "GET", "/about/health", nil)
	if w.Code != http.StatusServiceUnavailable || strings.Contains(w.Body.String(), "node7") {
		t.Errorf("%d %q", w.Code, w.Body)
	}
}

func TestSecurityHeaders(t *testing.T) {
	header := request(testHandler(t, Config{}), "GET", "/demo", nil, "Host: meet.example.org:8443").Header()
	policy := header.Get("Content-Security-Policy")
	for _, want := range []string{"default-src 'self'", "script-src 'self' 'wasm-unsafe-eval';", "connect-src 'self' ws://meet.example.org:8443 wss://meet.example.org:8443 wss://meet.example.org wss://*.meet.example.org;", "frame-ancestors 'self'"} {
		if !strings.Contains(policy, want) {
			t.Errorf("policy %q has no %q", policy, want)
		}
	}
	for _, never := range []string{"'unsafe", " *", "*;", "* ", "http:", "https:"} {
		if strings.Contains(policy, never) {
			t.Errorf("policy %q has %q", policy, never)
		}
	}
	for name, want := range map[string]string{"X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer", "Cache-Control": "no-cache"} {
		if got := header.Get(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	if got := request(testHandler(t, Config{}), "GET", "/assets/main-abc.js", nil).Header().Get("Cache-Control"); !strings.Contains(got, "immutable") {
		t.Errorf("assets: Cache-Control %q", got)
	}
}

// Each range of the response would have its own header.
func TestMultiRangeRequestGetsWholeFile(t *testing.T) {
	h := testHandler(t, Config{})
	for _, path := range []string{"/demo", "/assets/main-abc.js"} {
		whole := request(h, "GET", path, nil)
		if w := request(h, "GET", path, nil, "Range: bytes=0-0"+strings.Repeat(",0-0", 1000)); w.Code != http.StatusOK || w.Body.Len() != whole.Body.Len() {
			t.Errorf("%s: %d with %d bytes, the whole has %d", path, w.Code, w.Body.Len(), whole.Body.Len())
		}
		if w := request(h, "GET", path, nil, "Range: bytes=0-0"); w.Code != http.StatusPartialContent || w.Body.Len() != 1 {
			t.Errorf("%s: %d with %d bytes, want the one requested byte", path, w.Code, w.Body.Len())
		}
	}
}

func TestPageETag(t *testing.T) {
	h := testHandler(t, Config{})
	tag := request(h, "GET", "/demo", nil).Header().Get("ETag")
	if w := request(h, "GET", "/other", nil, "If-None-Match: "+tag); tag == "" || w.Code != http.StatusNotModified {
		t.Errorf("tag %q: %d", tag, w.Code)
	}
}

func TestBinaryWithoutPageAnswers503(t *testing.T) {
	h := newPublicHandler(Config{Domain: "localhost", Log: discardLog}, services, newPage(fstest.MapFS{}))
	if w := request(h, "GET", "/demo", nil); w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "make build") {
		t.Errorf("%d %q", w.Code, w.Body)
	}
	if w := request(h, "GET", "/config.js", nil); w.Code != http.StatusOK {
		t.Errorf("config.js: %d", w.Code)
	}
}

func TestInvalidHostIsRejected(t *testing.T) {
	for _, host := range []string{"", "a b", "x;script-src *", "x,y", "x'y", "x\"y", "x/y", "a@b", "<x>", "::", "x:y:z", "1::2", "[1.2.3.4]:80", "[x]", "x[::1]", strings.Repeat("a", 300)} {
		if w := request(testHandler(t, Config{}), "GET", "/config.js", nil, "Host: "+host); w.Code != http.StatusBadRequest {
			t.Errorf("host %q: %d %s", host, w.Code, w.Body)
		}
	}
}

// parseConfigJS returns the JSON value of config.js.
func parseConfigJS(t *testing.T, w *httptest.ResponseRecorder) map[string]any {
	t.Helper()
	text, ok := strings.CutPrefix(w.Body.String(), "var config = ")
	text, end := strings.CutSuffix(text, ";\n")
	var all map[string]any
	if err := json.Unmarshal([]byte(text), &all); err != nil || !ok || !end {
		t.Fatalf("config.js %q: %v", w.Body, err)
	}
	return all
}

func TestClientConfig(t *testing.T) {
	h := testHandler(t, Config{Region: "eu", Codecs: []string{"VP8", "VP9", "H264", "AV1"}})
	got := parseConfigJS(t, request(h, "GET", "/config.js?room=demo", nil, "Host: localhost:8080"))
	want := map[string]any{
		"hosts":                 map[string]any{"domain": "meet.example.org", "muc": "conference.meet.example.org", "focus": "focus.meet.example.org"},
		"websocket":             "ws://localhost:8080/xmpp-websocket",
		"websocketKeepAliveUrl": "http://localhost:8080/xmpp-websocket",
		"bosh":                  "http://localhost:8080/http-bind",
		"testing":               map[string]any{"mobileXmppWsThreshold": 100.},
		"enableWebsocketResume": true, "enableIceRestart": true,
		"xmppPing":             map[string]any{"interval": 1200., "timeout": 3000., "threshold": 1.},
		"conferenceRequestUrl": "http://localhost:8080/conference-request/v1",
		"p2p":                  map[string]any{"enabled": false, "stunServers": []any{}},
		"bridgeChannel":        map[string]any{"preferSctp": false},
		"videoQuality":         map[string]any{"codecPreferenceOrder": []any{"VP8", "VP9", "H264", "AV1"}},
		"flags":                map[string]any{"ssrcRewritingEnabled": true},
		"useTurnUdp":           true,
		"hiddenDomain":         "recorder.meet.example.org",
		"lobby":                map[string]any{"enableChat": false},
		"deploymentInfo":       map[string]any{"region": "eu"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestConfigURLsUseOriginalSchemeAndHost(t *testing.T) {
	const untrusted, trusted, loopback, loopback6 = "198.51.100.7:1", "192.0.2.9:1", "127.0.0.1:1", "[::1]:1"
	cases := map[string]struct {
		remote, target string
		headers        []string
		want           string
	}{
		"plain HTTP":                   {untrusted, "http://h.example:8080/config.js", nil, "ws://h.example:8080"},
		"TLS":                          {untrusted, "https://h.example/config.js", nil, "wss://h.example"},
		"v6":                           {untrusted, "http://[2001:db8::1]:8080/config.js", nil, "ws://[2001:db8::1]:8080"},
		"an untrusted client forwards": {untrusted, "http://h.example/config.js", []string{"X-Forwarded-Proto: https", "X-Forwarded-Host: evil.example", "Forwarded: proto=https;host=evil.example"}, "ws://h.example"},
		"loopback forwards":            {loopback, "http://h.example/config.js", []string{"X-Forwarded-Proto: https", "X-Forwarded-Host: p.example"}, "wss://p.example"},
		"loopback forwards by v6":      {loopback6, "http://h.example/config.js", []string{"X-Forwarded-Proto: HTTPS"}, "wss://h.example"},
		"a trusted proxy":              {trusted, "http://h.example/config.js", []string{"Forwarded: for=1.2.3.4;proto=https;host=p.example"}, "wss://p.example"},
		"RFC 7239 takes precedence":    {loopback, "http://h.example/config.js", []string{"Forwarded: proto=https;host=\"p.example:8443\"", "X-Forwarded-Host: x.example"}, "wss://p.example:8443"},
		"the last of two X- hosts":     {loopback, "http://h.example/config.js", []string{"X-Forwarded-Host: evil.example, p.example"}, "ws://p.example"},
		"back through trusted ones":    {loopback, "http://h.example/config.js", []string{"Forwarded: for=1.2.3.4;proto=https;host=p.example, for=192.0.2.9;proto=http;host=inner.example"}, "wss://p.example"},
		"not behind an untrusted one":  {loopback, "http://h.example/config.js", []string{"Forwarded: for=1.2.3.4;proto=https;host=evil.example, for=1.2.3.5;proto=http;host=p.example"}, "ws://p.example"},
		"an invalid host":              {loopback, "http://h.example/config.js", []string{"X-Forwarded-Host: x;y", "X-Forwarded-Proto: gopher"}, "ws://h.example"},
	}
	h := testHandler(t, Config{Proxies: forwarded.Trusted{netip.MustParsePrefix("192.0.2.0/24")}})
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			got := parseConfigJS(t, requestFrom(h, c.remote, "GET", c.target, nil, c.headers...))
			if got["websocket"] != c.want+"/xmpp-websocket" {
				t.Errorf("websocket %v, want %s", got["websocket"], c.want)
			}
		})
	}
}

func TestHandlersSeeOriginalRequest(t *testing.T) {
	h := testHandler(t, Config{})
	w := requestFrom(h, "127.0.0.1:9", "GET", "http://inner/xmpp-websocket", nil, "X-Forwarded-For: 9.9.9.9, 203.0.113.5", "X-Forwarded-Proto: https", "X-Forwarded-Host: p.example")
	if want := "xmpp https://p.example/xmpp-websocket from 203.0.113.5:0"; !strings.HasPrefix(w.Body.String(), want) {
		t.Errorf("%q, want %q", w.Body, want)
	}
	if w := request(h, "GET", "http://h.example/xmpp-websocket", nil, "X-Forwarded-For: 203.0.113.5"); !strings.Contains(w.Body.String(), "from 198.51.100.7:1234") {
		t.Errorf("an untrusted client chose its address: %q", w.Body)
	}
}

func TestCORSOrigins(t *testing.T) {
	listed, err := config.ParseOrigin("https://portal.example")
	if err != nil {
		t.Fatal(err)
	}
	own, given := testHandler(t, Config{}), testHandler(t, Config{Origins: []config.Origin{listed}})
	cases := []struct {
		h       http.Handler
		headers []string
		status  int
	}{
		{own, nil, 200},
		{own, []string{"Origin: https://meet.example.org"}, 200},
		{own, []string{"Origin: https://n1.meet.example.org"}, 200},
		{own, []string{"Host: 192.0.2.1:8080", "Origin: http://192.0.2.1:8080"}, 200},
		{own, []string{"Host: 192.0.2.1:8080", "Origin: http://192.0.2.1"}, 403},
		{own, []string{"Host: evil.example", "Origin: http://evil.example"}, 403}, // DNS rebinding
		{own, []string{"Host: evilmeet.example.org", "Origin: http://evilmeet.example.org"}, 403},
		{own, []string{"Host: n1.meet.example.org:8443", "Origin: https://n1.meet.example.org:8443"}, 200},
		{own, []string{"Host: meeting:8080", "Origin: http://meeting:8080"}, 200},
		{own, []string{"Host: Atoll.local", "Origin: http://atoll.local"}, 200},
		{own, []string{"Host: [2001:db8::1]:8080", "Origin: http://[2001:db8::1]:8080"}, 200},
		{given, []string{"Host: portal.example", "Origin: https://portal.example"}, 200},
		{own, []string{"Origin: https://evil.example"}, 403},
		{own, []string{"Origin: https://portal.example"}, 403},
		{own, []string{"Origin: null"}, 403},
		{own, []string{"Origin: "}, 403},
		{own, []string{"Origin: https://meet.example.org", "Origin: https://evil.example"}, 403},
		{given, []string{"Origin: https://portal.example"}, 200},
		{given, []string{"Host: meet.example.org", "Origin: https://meet.example.org"}, 200},
		{given, []string{"Origin: https://n1.meet.example.org"}, 403},
	}
	diagnostics := new(forwarded.Diagnostics)
	request(testHandler(t, Config{Diagnostics: diagnostics}), "GET", "/xmpp-websocket", nil, "Host: conf.example.org", "Origin: https://conf.example.org")
	if got := diagnostics.RejectedOrigin(); got.URL != "https://conf.example.org" || got.At.IsZero() {
		t.Errorf("recorded rejected origin: %+v", got)
	}
	request(testHandler(t, Config{Diagnostics: diagnostics}), "GET", "/config.js", nil, "X-Forwarded-Proto: https")
	if !diagnostics.LastTLS().IsZero() {
		t.Error("X-Forwarded-Proto of an untrusted client is recorded")
	}
	request(testHandler(t, Config{Diagnostics: diagnostics, Proxies: forwarded.Trusted{netip.MustParsePrefix("0.0.0.0/0")}}), "GET", "/config.js", nil, "X-Forwarded-Proto: https")
	if diagnostics.LastTLS().IsZero() {
		t.Error("TLS termination by a trusted proxy is not recorded")
	}
	for _, c := range cases {
		for _, path := range []string{"/xmpp-websocket", "/colibri-ws/n/c/e"} {
			w := request(c.h, "GET", path, nil, c.headers...)
			if w.Code != c.status {
				t.Errorf("%s %q: %d, want %d", path, c.headers, w.Code, c.status)
			}
			if allowed := w.Header().Get("Access-Control-Allow-Origin"); (allowed != "") != (c.status == 200 && len(c.headers) > 0) || allowed == "*" {
				t.Errorf("%s %q: allowed origin %q", path, c.headers, allowed)
			}
		}
	}
}

func TestConferenceRequest(t *testing.T) {
	h := testHandler(t, Config{})
	cases := map[string]struct {
		body, origin string
		status       int
		want         string
	}{
		"good":           {`{"room":"demo"}`, "", 200, `{"room":"demo"}`},
		"own origin":     {`{"room":"demo"}`, "https://meet.example.org", 200, `{"room":"demo"}`},
		"foreign origin": {`{"room":"demo"}`, "https://evil.example", 403, ""},
		"not JSON":       {`room=demo`, "", 400, ""},
		"two values":     {`{} {}`, "", 400, ""},
		"nothing":        {``, "", 400, ""},
		"largest":        {`"` + strings.Repeat("a", maxBodyBytes-2) + `"`, "", 200, "aaa"},
		"too large":      {`"` + strings.Repeat("a", maxBodyBytes-1) + `"`, "", 413, ""},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			headers := []string{"Content-Type: application/json"}
			if c.origin != "" {
				headers = append(headers, "Origin: "+c.origin)
			}
			w := request(h, "POST", "/conference-request/v1?room=demo", strings.NewReader(c.body), headers...)
			if w.Code != c.status || !strings.Contains(w.Body.String(), c.want) {
				t.Errorf("%d %.80q, want %d", w.Code, w.Body, c.status)
			}
			if w.Code == http.StatusOK && w.Header().Get("Access-Control-Allow-Origin") != c.origin {
				t.Errorf("allowed origin %q", w.Header().Get("Access-Control-Allow-Origin"))
			}
		})
	}
	w := request(h, "OPTIONS", "/conference-request/v1", nil, "Origin: https://n1.meet.example.org", "Access-Control-Request-Method: POST")
	if w.Code != http.StatusNoContent || w.Header().Get("Access-Control-Allow-Methods") != "POST" || !strings.Contains(w.Header().Get("Access-Control-Allow-Headers"), "Content-Type") {
		t.Errorf("preflight: %d %v", w.Code, w.Header())
	}
	if w := request(h, "OPTIONS", "/conference-request/v1", nil, "Origin: https://evil.example"); w.Code != http.StatusForbidden {
		t.Errorf("preflight from a foreign origin: %d", w.Code)
	}
}

// Jitsi Meet substitutes the room for {room} and its settings for {state}. Our page appends ?room= instead.
func TestProvidersInConfigJS(t *testing.T) {
	login := &Login{OpenID: []OpenID{{"School", "/api/v1/login/school"}, {"Other", "/api/v1/login/other"}}}
	h := testHandler(t, Config{Login: login})
	for range 2 { // one response must not affect the next
		config := parseConfigJS(t, requestFrom(h, "127.0.0.1:1", "GET", "http://h.example/team/config.js", nil, "X-Forwarded-Proto: https", "X-Forwarded-Prefix: /meet"))
		const base = "https://h.example/meet/team/api/v1/login/"
		if config["tokenAuthUrl"] != base+"school?room={room}&state={state}" {
			t.Errorf("tokenAuthUrl: %v", config["tokenAuthUrl"])
		}
		want := map[string]any{"passwords": false, "openid": []any{map[string]any{"name": "School", "url": base + "school"}, map[string]any{"name": "Other", "url": base + "other"}}}
		if d := cmp.Diff(want, config["login"]); d != "" {
			t.Error(d)
		}
	}
	if config := parseConfigJS(t, request(testHandler(t, Config{Login: &Login{Passwords: true}}), "GET", "/config.js", nil)); config["tokenAuthUrl"] != nil {
		t.Errorf("tokenAuthUrl without a provider: %v", config["tokenAuthUrl"])
	}
}
