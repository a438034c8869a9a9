package ffmpeg

import (
	"errors"
	"net/url"
	"slices"
	"strings"
	"testing"
)

var allowedHosts = []string{"a.rtmp.youtube.com", "live.example", "key.example:1936", "tls.example:443", "[::1]"}

var destinations = map[string]string{ // "": refused
	"abcd-hidden":                            "rtmps://a.rtmps.youtube.com/live2/abcd-hidden",
	"rtmp://a.rtmp.youtube.com/live2/hidden": "rtmp://a.rtmp.youtube.com/live2/hidden",
	" -hidden\n":                             "rtmps://a.rtmps.youtube.com/live2/-hidden",
	"RTMP://Live.Example/App/Hidden":         "rtmp://live.example/App/Hidden",
	"rtmp://live.example:01935/a/hidden":     "rtmp://live.example/a/hidden",
	"rtmps://live.example:443/a/k?s=1&t=2":   "rtmps://live.example/a/k?s=1&t=2",
	"rtmps://key.example:1936/a/hidden":      "rtmps://key.example:1936/a/hidden",
	"rtmp://Key.Example:01936/a/hidden":      "rtmp://key.example:1936/a/hidden",
	"rtmps://tls.example/a/hidden":           "rtmps://tls.example/a/hidden",
	"rtmp://[0::1]/a/hidden":                 "rtmp://[::1]/a/hidden",

	"": "",
	"rtmp://a.rtmps.youtube.com/live2/hidden":        "",
	"rtmps://a.rtmps.youtube.com:22/live2/hidden":    "",
	"rtmp://live.example":                            "",
	"rtmp://live.example:22/a/hidden":                "",
	"rtmp://live.example:443/a/hidden":               "",
	"rtmp://live.example:/a/hidden":                  "",
	"rtmp://live.example:67471/a/hidden":             "",
	"rtmp://key.example/a/hidden":                    "",
	"rtmp://key.example:1936:1935/a/hidden":          "",
	"rtmp://tls.example/a/hidden":                    "",
	"rtmp://sub.live.example/a/hidden":               "",
	"rtmp://live.example.other.example/a/hidden":     "",
	"rtmp://live.example@other.example/a/hidden":     "",
	"rtmp://ann:hidden@live.example/a/b":             "",
	"rtmp://live.example?listen/a/hidden":            "",
	"rtmp://live.example/a/hidden socks=other:1080":  "",
	"rtmp://live.example/a/hidden\\20socks=other":    "",
	"rtmp://live.example/a/hidden\x00":               "",
	"rtmp://\u212aey.example:1936/a/hidden":          "", // the Kelvin sign, whose lower case is k
	"rtmp://[live.example]/a/hidden":                 "",
	"rtmpt://live.example/a/hidden":                  "",
	"http://live.example/a/hidden":                   "",
	"file:hidden":                                    "",
	"/tmp/hidden":                                    "",
	"live.example/a/hidden":                          "",
	"tee:rtmp://live.example/a/hidden|out.flv":       "",
	"hidden" + strings.Repeat("a", maxStreamIDBytes): "",
}

func TestDestination(t *testing.T) {
	tool := New(Config{Hosts: allowedHosts})
	for id, want := range destinations {
		got, err := tool.Destination(id)
		if got != want || (err != nil) != (want == "") || err != nil && strings.Contains(err.Error(), "hidden") {
			t.Errorf("%.60q: %q, %v; want %q", id, got, err, want)
		}
	}
	if got, err := New(Config{Hosts: []string{"live.example"}}).Destination("key"); err == nil {
		t.Errorf("a bare key goes to %s, which is not allowed", got)
	}
	for _, host := range []string{"a.rtmps.youtube.com", "a.rtmps.youtube.com:443", "a.rtmp.youtube.com:1935"} {
		if _, err := New(Config{Hosts: []string{host}}).Destination("key"); err != nil {
			t.Errorf("a bare key with %s: %v", host, err)
		}
	}
}

// FuzzDestination has another parser read what is accepted.
func FuzzDestination(f *testing.F) {
	for id := range destinations {
		f.Add(id)
	}
	tool := New(Config{Hosts: allowedHosts})
	f.Fuzz(func(t *testing.T, id string) {
		got, err := tool.Destination(id)
		if err != nil {
			return
		}
		u, err := url.Parse(strings.ReplaceAll(got, "%", "%25"))
		if err != nil || u.User != nil || u.Scheme != "rtmp" && u.Scheme != "rtmps" || strings.ContainsAny(got, " \\@#|") {
			t.Fatalf("%q gives %q: %v", id, got, err)
		}
		if !slices.Contains(allowedHosts, u.Host) && (u.Scheme != "rtmps" || !slices.Contains(allowedHosts, u.Host+":443") && u.Host != youTubeHost) {
			t.Errorf("%q goes to %s", id, u.Host)
		}
		if again, err := tool.Destination(got); again != got {
			t.Errorf("%q gives %q, and that %q: %v", id, got, again, err)
		}
	})
}

func TestMalformedAddressIsRefusedEvenIfAllowed(t *testing.T) {
	hosts := []string{"", "h:0", "h:65536", "[192.0.2.1]", "[::1", "1::1]", "[::11:1935", "[fe80::1%a]", "h]", "h{"}
	tool := New(Config{Hosts: append(hosts, "h")})
	for _, host := range hosts {
		_, err := tool.Destination("rtmp://" + host + "/key")
		equal(t, host+" is malformed", errors.Is(err, errStreamID), true)
	}
	for size, want := range map[int]bool{1024: true, 1025: false} {
		_, err := tool.Destination("rtmp://h/azAZ09" + strings.Repeat("k", size-15))
		equal(t, "a long URL is taken", err == nil, want)
	}
}
