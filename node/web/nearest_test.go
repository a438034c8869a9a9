package web

import (
	"encoding/json"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// fakeHoming is a cluster of three nodes that records its calls.
type fakeHoming struct {
	queried []netip.Addr
	learned map[string]time.Duration
}

func (f *fakeHoming) Nearest(_ string, client netip.Addr, _ string) Nearest {
	f.queried = append(f.queried, client)
	return Nearest{Node: "a", Region: "eu", Candidates: []Candidate{
		{"b", "us", "https://b.example.org:8443", "", false}, {"a", "eu", "http://a.example.org", "", false}, {"c", "ap", "https://evil';script-src", "http://192.0.2.3:8080", false},
	}}
}

func (f *fakeHoming) Learn(client netip.Addr, node string, rtt time.Duration) {
	if f.learned == nil {
		f.learned = map[string]time.Duration{}
	}
	f.learned[client.String()+" "+node] = rtt
}

func (f *fakeHoming) URLs() []string {
	return []string{"https://b.example.org:8443", "http://a.example.org", "junk", ""}
}

func homingHandler(f Homing) http.Handler {
	with := services
	with.Homing = f
	return newPublicHandler(Config{Domain: "meet.example.org", Log: discardLog, Region: "eu"}, with, newPage(testFiles))
}

func TestNearest(t *testing.T) {
	f := &fakeHoming{}
	h := homingHandler(f)
	w := request(h, "GET", "/api/v1/nearest", nil)
	var got Nearest
	if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || w.Code != 200 {
		t.Fatal(w.Code, w.Body, err)
	}
	want := Nearest{Node: "a", Region: "eu", Candidates: []Candidate{{"b", "us", "https://b.example.org:8443", "", false}, {"a", "eu", "http://a.example.org", "", false}, {"c", "ap", "", "http://192.0.2.3:8080", false}}}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if w.Header().Get("Cache-Control") != "no-store" || w.Header().Get("Content-Type") != "application/json" || w.Header().Get("Access-Control-Allow-Origin") != "" {
		t.Errorf("%v", w.Header())
	}
	requestFrom(h, "127.0.0.1:5", "GET", "/api/v1/nearest", nil, "X-Forwarded-For: 203.0.113.9")
	if direct, behind := netip.MustParseAddr("198.51.100.7"), netip.MustParseAddr("203.0.113.9"); !slices.Equal(f.queried, []netip.Addr{direct, behind}) {
		t.Errorf("queried for %v", f.queried)
	}
	if w := request(h, "PUT", "/api/v1/nearest", nil); w.Code != 405 {
		t.Errorf("PUT: %d", w.Code)
	}
	if w := request(homingHandler(nil), "GET", "/api/v1/nearest", nil); w.Code != 404 {
		t.Errorf("without other nodes: %d", w.Code)
	}
}

func TestNearestIsInConfigJS(t *testing.T) {
	w := request(homingHandler(&fakeHoming{}), "GET", "/config.js", nil)
	if body := w.Body.String(); !strings.Contains(body, `"nearest": {`) || !strings.Contains(body, "https://b.example.org:8443") || strings.Contains(body, "evil") {
		t.Errorf("%s", body)
	}
	if body := request(testHandler(t, Config{}), "GET", "/config.js", nil).Body.String(); strings.Contains(body, "nearest") {
		t.Errorf("without an alternative node: %s", body)
	}
}

// The page may connect to the nodes that it measures or loads files from, and open WebSockets to the domain and its nodes, and to nothing
// else.
func TestCSPAllowsCandidateNodes(t *testing.T) {
	policy := request(homingHandler(&fakeHoming{}), "GET", "/demo", nil, "Host: a.example.org").Header().Get("Content-Security-Policy")
	want := "connect-src 'self' ws://a.example.org wss://a.example.org wss://meet.example.org wss://*.meet.example.org https://b.example.org:8443 wss://b.example.org:8443 http://a.example.org ws://a.example.org http://192.0.2.3:8080 ws://192.0.2.3:8080;"
	if !strings.Contains(policy, want) || strings.Contains(policy, "evil") {
		t.Errorf("%s\nwant %s", policy, want)
	}
}

type largeHoming struct{ fakeHoming }

func (*largeHoming) Nearest(string, netip.Addr, string) Nearest {
	return Nearest{Node: "a", Candidates: []Candidate{{Node: "b", URL: "https://b.example.org"}}, Ports: map[string]uint16{"d": 8444}, Further: []Candidate{
		{Node: "d", URL: "https://d.example.org"}, {Node: "e", URL: "https://evil';script-src", Address: "https://192.0.2.5"},
	}}
}

func TestPageMayOpenSocketsAtFurtherNodes(t *testing.T) {
	h := homingHandler(&largeHoming{})
	policy := request(h, "GET", "https://a.example.org:8443/demo", nil, "Host: a.example.org:8443").Header().Get("Content-Security-Policy")
	want := " https://d.example.org:8444 wss://d.example.org:8444 https://192.0.2.5 wss://192.0.2.5;"
	if !strings.Contains(policy, want) {
		t.Errorf("%s\nwant %s", policy, want)
	}
	if config := request(h, "GET", "/config.js", nil).Body.String(); !strings.Contains(config, "https://192.0.2.5") || strings.Contains(config, "evil") {
		t.Errorf("config.js: %s", config)
	}
}

func TestHealthCORS(t *testing.T) {
	h := homingHandler(&fakeHoming{})
	for origin, allowed := range map[string]bool{
		"https://b.example.org:8443": true, "http://a.example.org": true, "https://meet.example.org": true, "https://x.meet.example.org": true,
		"https://evil.example": false, "https://b.example.org": false, "junk": false, "null": false, "": false,
	} {
		w := request(h, "GET", "/about/health", nil, "Origin: "+origin)
		got := w.Header().Get("Access-Control-Allow-Origin")
		if w.Code != 200 || allowed != (got != "") || allowed && got != origin || w.Header().Get("Vary") != "Origin" {
			t.Errorf("%q: %d %v", origin, w.Code, w.Header())
		}
	}
}

func TestRTTReport(t *testing.T) {
	const own = "Origin: https://meet.example.org"
	good := `{"trips":[{"node":"b","rtt_ms":12.5},{"node":"c","rtt_ms":-1},{"node":"d","rtt_ms":1e300}]}`
	for name, c := range map[string]struct {
		body    string
		headers []string
		status  int
	}{
		"good":           {good, []string{own}, 204},
		"foreign origin": {good, []string{"Origin: https://evil.example"}, 403},
		"no origin":      {good, nil, 403},
		"two origins":    {good, []string{own, own}, 403},
		"not JSON":       {"trips", []string{own}, 400},
		"other JSON":     {`{"trips":[{"node":1}]}`, []string{own}, 400},
		"nine":           {`{"trips":[` + strings.Repeat(`{},`, 8) + `{}]}`, []string{own}, 400},
		"too large":      {`{"x":"` + strings.Repeat("x", 17<<10) + `"}`, []string{own}, 400},
	} {
		t.Run(name, func(t *testing.T) {
			f := &fakeHoming{}
			w := request(homingHandler(f), "POST", "/api/v1/nearest", strings.NewReader(c.body), c.headers...)
			want := map[string]time.Duration(nil)
			if c.status == 204 {
				want = map[string]time.Duration{"198.51.100.7 b": 12500 * time.Microsecond}
			}
			if d := cmp.Diff(want, f.learned); w.Code != c.status || d != "" {
				t.Errorf("%d %s, learned %v", w.Code, w.Body, f.learned)
			}
		})
	}
}

func TestClientLimiter(t *testing.T) {
	now := time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)
	p := Config{}.newLimiter("", clientRate, clientBurst, 1)
	count := func(addr string) (n int) {
		for range 100 {
			if p.allow(now, netip.MustParseAddr(addr)) {
				n++
			}
		}
		return n
	}
	for _, c := range []struct {
		addr string
		want int
	}{
		{"192.0.2.1", 20}, {"192.0.2.1", 0}, {"192.0.2.2", 20}, {"2001:db8::1", 20}, {"2001:db8::2", 0}, {"2001:db8:0:1::", 20}, {"127.0.0.1", 100},
	} {
		if n := count(c.addr); n != c.want {
			t.Errorf("%s: %d at once, want %d", c.addr, n, c.want)
		}
	}
	now = now.Add(3 * time.Second)
	if n := count("192.0.2.1"); n != 6 {
		t.Errorf("3 s later: %d", n)
	}
	for i := range maxTrackedClients + 100 {
		p.allow(now, netip.AddrFrom4([4]byte{10, byte(i >> 16), byte(i >> 8), byte(i)}))
	}
	if n := count("192.0.2.77"); n != 0 {
		t.Errorf("an untracked client made %d requests although the shared bucket is empty", n)
	}
}

func TestNearestIsRateLimited(t *testing.T) {
	h := homingHandler(&fakeHoming{})
	last := 0
	for range 25 {
		last = request(h, "GET", "/api/v1/nearest", nil).Code
	}
	if last != http.StatusTooManyRequests {
		t.Errorf("the 25th request: %d", last)
	}
}

func TestPageMayConnectToRemoteNodes(t *testing.T) {
	got := Nearest{Remote: []Candidate{{URL: "https://far.test"}, {URL: "no origin"}}}.sanitized().connectSources()
	if got != " https://far.test wss://far.test" {
		t.Error(got)
	}
}
