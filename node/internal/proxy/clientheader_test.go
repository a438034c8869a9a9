package proxy

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// TestIntroductions: what another node says of a client counts when it proves it, from whatever address and through whatever proxy it comes.
// Whoever says it without a proof, or too late, is a client like any other.
func TestIntroductions(t *testing.T) {
	key, now := []byte("of the cluster"), time.Now()
	client := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "https://meet.example.org/xmpp-websocket", nil)
	client.RemoteAddr = "203.0.113.5:9"
	introduce := func(key []byte, at time.Time) string {
		onward := http.Header{"X-Forwarded-For": {"192.0.2.66"}, "X-Real-Ip": {"192.0.2.66"}, introduction: {"what the client sent"}}
		SignClient(onward, client, key, at)
		if len(onward) != 1 || len(onward[introduction]) != 1 {
			t.Errorf("what goes on has %v", onward)
		}
		return onward.Get(introduction)
	}
	right := introduce(key, now)
	const node, proxy = "10.0.0.6:1", "127.0.0.1:1"
	for name, c := range map[string]struct {
		key          []byte
		remote       string
		method, path string
		says         string
		believed     bool
	}{
		"right":                 {key, node, "GET", "/xmpp-websocket", right, true},
		"through a proxy":       {key, proxy, "GET", "/xmpp-websocket", right, true},
		"by a clock behind":     {key, node, "GET", "/xmpp-websocket", introduce(key, now.Add(-introductionTime/2)), true},
		"by a clock ahead":      {key, node, "GET", "/xmpp-websocket", introduce(key, now.Add(introductionTime/2)), true},
		"replayed later":        {key, node, "GET", "/xmpp-websocket", introduce(key, now.Add(-introductionTime-time.Second)), false},
		"of the future":         {key, node, "GET", "/xmpp-websocket", introduce(key, now.Add(2*introductionTime)), false},
		"for another path":      {key, node, "GET", "/colibri-ws/a", right, false},
		"for another method":    {key, node, "POST", "/xmpp-websocket", right, false},
		"of another client":     {key, node, "GET", "/xmpp-websocket", strings.Replace(right, "203.0.113.5", "203.0.113.6", 1), false},
		"of another cluster":    {key, node, "GET", "/xmpp-websocket", introduce([]byte("of another"), now), false},
		"without a proof":       {key, node, "GET", "/xmpp-websocket", right[:strings.LastIndexByte(right, ' ')], false},
		"nothing":               {key, node, "GET", "/xmpp-websocket", "", false},
		"to a node without key": {nil, node, "GET", "/xmpp-websocket", introduce(nil, now), false},
	} {
		t.Run(name, func(t *testing.T) {
			signs, seen := new(Diagnostics), ""
			h := Middleware{Key: c.key, Diagnostics: signs, Next: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				seen = r.URL.String() + " from " + r.RemoteAddr
				if r.Host != r.URL.Host || r.Header.Get(introduction) != "" {
					t.Errorf("host %s, header %v", r.Host, r.Header)
				}
			})}
			r := httptest.NewRequest(c.method, "http://h.example"+c.path, nil)
			r.RemoteAddr = c.remote
			r.Header.Set(introduction, c.says)
			if c.remote == proxy {
				r.Header.Set("X-Forwarded-For", "10.0.0.6")
				r.Header.Set("X-Forwarded-Proto", "http")
			}
			want := "http://h.example" + c.path + " from " + c.remote
			if c.believed {
				want = "https://meet.example.org/xmpp-websocket from 203.0.113.5:9"
			}
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			if w.Code != http.StatusOK || seen != want {
				t.Errorf("%d, %s, want %s", w.Code, seen, want)
			}
			if from := signs.UntrustedProxy().From; from.IsValid() {
				t.Errorf("%v is named to the operator as a proxy", from)
			}
		})
	}
}
