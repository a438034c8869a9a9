package node

import (
	"net/http"
	"strings"
	"testing"
)

// A reverse proxy terminates TLS and forwards plain HTTP without X-Forwarded-Proto.
func TestDoctorReportsARedirectLoop(t *testing.T) {
	n, socket := startNode(t, "--https", "127.0.0.1:0")
	ask := func(headers ...string) *http.Response {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http"+strings.TrimSuffix(strings.TrimPrefix(socket, "ws"), "xmpp-websocket")+"standup", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Host = "meet.example.org"
		for _, name := range headers {
			request.Header.Set(name, "https")
		}
		response, err := http.DefaultTransport.RoundTrip(request) // does not follow redirects
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		return response
	}
	reported := func() bool {
		for _, c := range n.admin.Doctor(t.Context()).Checks {
			if strings.Contains(c.Text, "redirect loop") && strings.Contains(c.Text, "https://meet.example.org") {
				return true
			}
		}
		return false
	}
	for range 20 {
		if r := ask("X-Forwarded-Proto"); r.StatusCode != http.StatusOK {
			t.Fatalf("a page with X-Forwarded-Proto: %s", r.Status)
		}
	}
	if reported() {
		t.Error("a loop is reported although there is none")
	}
	for range 20 {
		if r := ask(); r.StatusCode != http.StatusTemporaryRedirect || !strings.HasPrefix(r.Header.Get("Location"), "https://meet.example.org/") {
			t.Fatalf("a page over plain HTTP: %s to %s", r.Status, r.Header.Get("Location"))
		}
	}
	if !reported() {
		t.Error("the loop is not reported")
	}
	http.DefaultTransport.(*http.Transport).CloseIdleConnections()
}
