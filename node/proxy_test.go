package node

import (
	"net/http"
	"strings"
	"testing"
)

// TestDoctorNamesARedirectLoop: a proxy does TLS, asks in clear and does not say for whom.
func TestDoctorNamesARedirectLoop(t *testing.T) {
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
		response, err := http.DefaultTransport.RoundTrip(request) // follows nothing
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		return response
	}
	named := func() bool {
		for _, c := range n.admin.Doctor(t.Context()).Checks {
			if strings.Contains(c.Text, "redirect loop") && strings.Contains(c.Text, "https://meet.example.org") {
				return true
			}
		}
		return false
	}
	for range 20 {
		if r := ask("X-Forwarded-Proto"); r.StatusCode != http.StatusOK {
			t.Fatalf("a page through a proxy that says so: %s", r.Status)
		}
	}
	if named() {
		t.Error("a loop is named where there is none")
	}
	for range 20 {
		if r := ask(); r.StatusCode != http.StatusTemporaryRedirect || !strings.HasPrefix(r.Header.Get("Location"), "https://meet.example.org/") {
			t.Fatalf("a page in clear: %s to %s", r.Status, r.Header.Get("Location"))
		}
	}
	if !named() {
		t.Error("the loop is not named")
	}
	http.DefaultTransport.(*http.Transport).CloseIdleConnections()
}
