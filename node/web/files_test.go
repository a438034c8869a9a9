package web

import (
	"compress/gzip"
	"io"
	"testing"
)

func TestFilesAreCompressed(t *testing.T) {
	h := testHandler(t, Config{})
	for accept, compressed := range map[string]bool{
		"gzip, deflate, br, zstd": true, "br;q=1.0, GZIP;q=0.5": true,
		"": false, "identity": false, "br": false, "gzip;q=0": false, "gzip; q=0.000, br;q=1": false,
	} {
		for _, path := range []string{"/assets/main-abc.js", "/team/assets/main-abc.js"} {
			w := request(h, "GET", path, nil, "Accept-Encoding: "+accept)
			var body io.Reader = w.Body
			if compressed {
				var err error
				if body, err = gzip.NewReader(body); err != nil {
					t.Fatalf("%s with %q: %v", path, accept, err)
				}
			}
			got, err := io.ReadAll(body)
			if err != nil || string(got) != "main()" || compressed != (w.Header().Get("Content-Encoding") == "gzip") ||
				w.Header().Get("Vary") != "Accept-Encoding" || w.Header().Get("Content-Type") != "text/javascript; charset=utf-8" {
				t.Errorf("%s with %q: %q, %v, %v", path, accept, got, err, w.Header())
			}
		}
	}
	if w := request(h, "GET", "/assets/main-abc.js", nil, "Accept-Encoding: gzip", "Range: bytes=1-3"); w.Body.String() != "ain" {
		t.Errorf("range: %q", w.Body)
	}
}
