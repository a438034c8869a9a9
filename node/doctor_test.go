package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/tools/provider"
)

func TestDoctorProbesLoginServers(t *testing.T) {
	broken := httptest.NewServer(http.NotFoundHandler())
	defer broken.Close()
	n, _ := startNode(t, "--login", fmt.Sprintf(`{"openid": [{"name": "A", "client-id": "a", "issuer": %q}, {"name": "B", "client-id": "b", "issuer": %q}]}`,
		provider.Start(t).URL, broken.URL))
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
		if err := os.WriteFile(accounts, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		n.access.Accounts().Reload()
		got := n.access.Facts(t.Context())
		if !slices.EqualFunc(got, want, func(p doctor.LoginProbe, part string) bool { return strings.Contains(p.Err, part) && p.Remedy != "" }) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
	n.SetLoginPending("login is turned off")
	expect("ann", "login is turned off", "filter: the value is empty", "line 1")
	n.SetLoginPending("")
	expect("# nobody\n", "filter: the value is empty")
}
