package web

import (
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/atoll-mesh/atoll/node/config"
)

func TestPlayerAndAllThatItLoads(t *testing.T) {
	references := regexp.MustCompile(`(?:src|href)="([^"]+)"`)
	logo := config.Image{Type: "image/png", Contents: []byte("logo")}
	for _, folder := range []string{"", testFolder(t)} {
		h := Public(Config{Domain: "meet.example.org", Folder: folder, Client: config.Client{Logo: logo}, Log: discardLog}, services)
		for _, prefix := range []string{"", "/meet"} {
			page := &url.URL{Path: prefix + "/static/recording.html"}
			w := request(h, "GET", page.Path, nil)
			if header := w.Header(); w.Code != http.StatusOK || header.Get("Referrer-Policy") != "no-referrer" ||
				!strings.HasPrefix(header.Get("Content-Security-Policy"), "default-src 'self'") || !strings.Contains(w.Body.String(), "assets/recording-") {
				t.Fatalf("%s with the folder %q: %d %v %s", page, folder, w.Code, header, w.Body)
			}
			for _, match := range append(references.FindAllStringSubmatch(w.Body.String(), -1), []string{"", logoPath(logo)}) {
				path := page.ResolveReference(&url.URL{Path: match[1]}).Path
				got := request(h, "GET", path, nil)
				if got.Code != http.StatusOK || !strings.HasPrefix(path, prefix+"/") || strings.HasPrefix(got.Header().Get("Content-Type"), "text/html") {
					t.Errorf("%s with the folder %q: %d %v", path, folder, got.Code, got.Header())
				}
			}
			for _, path := range []string{"/static/assets/", "/static/assets/missing.js", "/static/assets/%2e%2e/index.html"} {
				if got := request(h, "GET", prefix+path, nil); got.Code == http.StatusOK {
					t.Errorf("%s%s with the folder %q is served", prefix, path, folder)
				}
			}
		}
		if room := request(h, "GET", "/recording.html", nil); strings.Contains(room.Body.String(), "assets/recording-") {
			t.Error("the player takes the name of a room")
		}
	}
}

type knownNodes struct {
	Homing
	urls []string
}

func (n knownNodes) URLs() []string { return n.urls }

func (knownNodes) Nearest(string, netip.Addr, string) Nearest {
	return Nearest{Node: "a", Candidates: []Candidate{{Node: "b", Address: "http://192.0.2.7:8080"}}}
}

func TestPlayerMayFollowRedirectsToOtherNodes(t *testing.T) {
	clustered := services
	clustered.Homing = knownNodes{urls: []string{"https://n1.meet.example.org", "https://edge.example.net:8443/", "http://[fd00::2]:8080"}}
	h := Public(Config{Domain: "meet.example.org", Log: discardLog}, clustered)
	policy := request(h, "GET", "/static/recording.html", nil).Header().Get("Content-Security-Policy")
	for _, directive := range []string{"connect-src", "media-src"} {
		_, sources, _ := strings.Cut(policy, directive)
		if sources, _, _ = strings.Cut(sources, ";"); !strings.HasSuffix(sources, " https://meet.example.org https://*.meet.example.org https://edge.example.net:8443") {
			t.Errorf("%s%s", directive, sources)
		}
	}
}

func TestWatchPage(t *testing.T) {
	clustered := services
	clustered.Homing = knownNodes{urls: []string{"https://edge.example.net:8443/"}}
	built := newPage(fstest.MapFS{"index.html": {Data: []byte("meeting")}, watchFile: {Data: []byte(`<script src="../config.js"></script>`)}})
	h := newPublicHandler(Config{Domain: "meet.example.org", Log: discardLog}, clustered, built)
	for _, prefix := range []string{"", "/team"} {
		w := request(h, "GET", prefix+"/static/watch.html?room=%22%3E%3CCaf%C3%A9", nil)
		if got, want := w.Body.String(), `<script src="../config.js?room=caf%25c3%25a9"></script>`; got != want {
			t.Errorf("%s: got %s, want %s", prefix, got, want)
		}
		_, sources, _ := strings.Cut(w.Header().Get("Content-Security-Policy"), "connect-src")
		sources, _, _ = strings.Cut(sources, ";")
		for _, origin := range []string{"https://*.meet.example.org", "https://edge.example.net:8443", "http://192.0.2.7:8080"} {
			if !slices.Contains(strings.Fields(sources), origin) {
				t.Errorf("%s: connect-src%s lacks %s", prefix, sources, origin)
			}
		}
		for _, room := range []string{"/watch", "/watch.html"} {
			if got := request(h, "GET", prefix+room, nil).Body.String(); got != "meeting" {
				t.Errorf("the room %s%s is %q", prefix, room, got)
			}
		}
	}
}
