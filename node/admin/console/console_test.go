package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestFilesAreServedUnderAStrictPolicy(t *testing.T) {
	for path, file := range map[string]string{"/console/": "dist/index.html", "/console/console.js": "dist/console.js"} {
		w := httptest.NewRecorder()
		Handler().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if w.Code != http.StatusOK || w.Body.String() != testfile.Text(t, file) {
			t.Errorf("%s: got %d %.40q, want %s", path, w.Code, w.Body, file)
		}
		for name, want := range map[string]string{
			"Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; " +
				"form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
			"Cross-Origin-Opener-Policy": "same-origin",
			"Referrer-Policy":            "no-referrer",
		} {
			if got := w.Result().Header.Get(name); got != want {
				t.Errorf("%s: %s is %q, want %q", path, name, got, want)
			}
		}
	}
}

func TestOnlyOpeningThePageInATabIsALink(t *testing.T) {
	for request, want := range map[string]bool{
		"GET / navigate document":                   true,
		"GET /console navigate document":            true,
		"GET /console/ navigate document":           true,
		"GET /console/console.js navigate document": false,
		"GET /api/v1/rooms navigate document":       false,
		"POST /console/ navigate document":          false,
		"GET /console/ cors document":               false,
		"GET /console/ navigate iframe":             false,
	} {
		fields := strings.Fields(request)
		r := httptest.NewRequestWithContext(t.Context(), fields[0], fields[1], nil)
		r.Header = http.Header{"Sec-Fetch-Mode": {fields[2]}, "Sec-Fetch-Dest": {fields[3]}}
		if got := IsLink(r); got != want {
			t.Errorf("%s: got %t, want %t", request, got, want)
		}
	}
}
