package forwarded

import (
	"strings"
	"testing"
	"time"
)

func TestTrackedRedirectsAreBounded(t *testing.T) {
	var d Diagnostics
	now := time.Now()
	for i := range 3 * maxRedirects {
		d.RecordRedirect(now, "198.51.100.7:1234", "https://meet.example.org/"+strings.Repeat("a", i))
	}
	if len(d.redirects) != maxRedirects {
		t.Errorf("%d redirects are tracked, want %d", len(d.redirects), maxRedirects)
	}
}
