package forwarded

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// A validly signed header is honoured from any address and through any proxy. With a missing or wrong signature, or too
// late, the sender is treated as an ordinary client.
func TestSignedClientHeader(t *testing.T) {
	key, now := []byte("of the cluster"), time.Now()
	client := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "https://meet.example.org/xmpp-websocket", nil)
	client.RemoteAddr = "203.0.113.5:9"
	sign := func(key []byte, at time.Time) string {
		outgoing := http.Header{"X-Forwarded-For": {"192.0.2.66"}, "X-Real-Ip": {"192.0.2.66"}, clientHeader: {"what the client sent"}}
		SignClient(outgoing, client, key, at)
		if len(outgoing) != 1 || len(outgoing[clientHeader]) != 1 {
			t.Errorf("outgoing headers: %v", outgoing)
		}
		return outgoing.Get(clientHeader)
	}
	valid := sign(key, now)
	const node, proxy = "10.0.0.6:1", "127.0.0.1:1"
	for name, c := range map[string]struct {
		key          []byte
		remote       string
		method, path string
		header       string
		honoured     bool
	}{
		"valid":                 {key, node, "GET", "/xmpp-websocket", valid, true},
		"through a proxy":       {key, proxy, "GET", "/xmpp-websocket", valid, true},
		"clock behind":          {key, node, "GET", "/xmpp-websocket", sign(key, now.Add(-maxClockSkew/2)), true},
		"clock ahead":           {key, node, "GET", "/xmpp-websocket", sign(key, now.Add(maxClockSkew/2)), true},
		"replayed later":        {key, node, "GET", "/xmpp-websocket", sign(key, now.Add(-maxClockSkew-time.Second)), false},
		"from the future":       {key, node, "GET", "/xmpp-websocket", sign(key, now.Add(2*maxClockSkew)), false},
		"for another path":      {key, node, "GET", "/colibri-ws/a", valid, false},
		"for another method":    {key, node, "POST", "/xmpp-websocket", valid, false},
		"altered client":        {key, node, "GET", "/xmpp-websocket", strings.Replace(valid, "203.0.113.5", "203.0.113.6", 1), false},
		"another cluster's key": {key, node, "GET", "/xmpp-websocket", sign([]byte("of another"), now), false},
		"unsigned":              {key, node, "GET", "/xmpp-websocket", valid[:strings.LastIndexByte(valid, ' ')], false},
		"nothing":               {key, node, "GET", "/xmpp-websocket", "", false},
		"node without a key":    {nil, node, "GET", "/xmpp-websocket", sign(nil, now), false},
	} {
		t.Run(name, func(t *testing.T) {
			diagnostics, seen := new(Diagnostics), ""
			h := Middleware{Keys: identity.FixedKeys([]byte("the primary"), c.key), Diagnostics: diagnostics, Next: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				seen = r.URL.String() + " from " + r.RemoteAddr
				if r.Host != r.URL.Host || r.Header.Get(clientHeader) != "" {
					t.Errorf("host %s, header %v", r.Host, r.Header)
				}
			})}
			r := httptest.NewRequest(c.method, "http://h.example"+c.path, nil)
			r.RemoteAddr = c.remote
			r.Header.Set(clientHeader, c.header)
			if c.remote == proxy {
				r.Header.Set("X-Forwarded-For", "10.0.0.6")
				r.Header.Set("X-Forwarded-Proto", "http")
			}
			want := "http://h.example" + c.path + " from " + c.remote
			if c.honoured {
				want = "https://meet.example.org/xmpp-websocket from 203.0.113.5:9"
			}
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			if w.Code != http.StatusOK || seen != want {
				t.Errorf("%d, %s, want %s", w.Code, seen, want)
			}
			if from := diagnostics.UntrustedProxy().From; from.IsValid() {
				t.Errorf("%v is recorded as an untrusted proxy", from)
			}
		})
	}
}
