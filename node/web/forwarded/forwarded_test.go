package forwarded

import (
	"net/http"
	"testing"
)

func FuzzForwarded(f *testing.F) {
	f.Add("for=1.2.3.4;proto=https;host=p.example, for=\"[2001:db8::1]:47\";by=x")
	f.Add(`host="a\"b;c,d"`)
	f.Add(`;;,,=,"`)
	f.Fuzz(func(t *testing.T, text string) {
		seen := Middleware{}.resolve(hop{scheme: "http", host: "h.example", client: "127.0.0.1:1"}, http.Header{"Forwarded": {text}})
		if seen.scheme != "http" && seen.scheme != "https" || !ValidHost(seen.host) {
			t.Errorf("%q gives %+v", text, seen)
		}
		if _, ok := ParseAddr(seen.client); !ok {
			t.Errorf("%q gives client %q", text, seen.client)
		}
	})
}
