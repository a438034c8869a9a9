package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testhttp"
)

func TestDoctorProbesLoginServers(t *testing.T) {
	broken := httptest.NewServer(http.NotFoundHandler())
	defer broken.Close()
	n, _ := startNode(t, "--login", fmt.Sprintf(`{"openid": [{"name": "A", "client-id": "a", "issuer": %q}, {"name": "B", "client-id": "b", "issuer": %q}]}`,
		oidc.Start(t).URL, broken.URL))
	report := n.admin.Doctor(t.Context())
	checks := slices.DeleteFunc(report.Checks, func(c doctor.Check) bool { return c.Area != "login" })
	if len(checks) != 2 || checks[0].Status != doctor.OK || checks[1].Status != doctor.Fail || checks[1].Remedy == "" || report.Status != doctor.Fail {
		t.Errorf("%s: %+v", report.Status, checks)
	}
}

func TestDoctorWarnsOfLoginFileProblems(t *testing.T) {
	accounts := filepath.Join(t.TempDir(), "accounts")
	n, _ := startNode(t, "--login", fmt.Sprintf(`{"accounts": %q, "directory": {"servers": "ldap://localhost", "base": "dc=a", "filter": null}}`, accounts))
	expect := func(text string, want ...string) {
		t.Helper()
		testfile.Write(t, accounts, text)
		n.access.Accounts().Reload()
		got := n.access.Facts(t.Context())
		if !slices.EqualFunc(got, want, func(p login.Probe, part string) bool { return strings.Contains(p.Err, part) && p.Remedy != "" }) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
	expect("ann", "filter: the value is empty", "line 1")
	expect("# nobody\n", "filter: the value is empty")
}

// A reverse proxy terminates TLS and forwards plain HTTP without X-Forwarded-Proto.
func TestDoctorReportsARedirectLoop(t *testing.T) {
	n, socket := startNode(t, "--https", "127.0.0.1:0")
	ask := func(headers ...string) *http.Response {
		request := testhttp.Request(t.Context(), t, http.MethodGet, "http"+strings.TrimSuffix(strings.TrimPrefix(socket, "ws"), "xmpp-websocket")+"standup", nil)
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
