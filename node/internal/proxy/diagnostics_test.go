package proxy

import (
	"strings"
	"testing"
	"time"
)

func TestTrackedRedirectsAreBounded(t *testing.T) {
	var d Diagnostics
	now := time.Now()
	for i := range 3 * mostVisits {
		d.RecordRedirect(now, "198.51.100.7:1234", "https://meet.example.org/"+strings.Repeat("a", i))
	}
	if len(d.visits) != mostVisits {
		t.Errorf("%d redirects are tracked, want %d", len(d.visits), mostVisits)
	}
}
