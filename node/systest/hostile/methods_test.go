package hostile

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// TestMethodsSideBySide has people of a directory, of a provider and of a file in one node, with the same rules.
func TestMethodsSideBySide(t *testing.T) {
	t.Parallel()
	people := ldap.Start(t,
		ldap.Entry{DN: "uid=tom,dc=a", Attributes: map[string][]string{"uid": {"tom"}, "userPassword": {"t"}, "memberOf": {"cn=Teachers,dc=a"}}},
		ldap.Entry{DN: "uid=sue,dc=a", Attributes: map[string][]string{"uid": {"sue"}, "userPassword": {"s"}}},
	)
	people.Anonymous.Store(true)
	school := oidc.Start(t)
	school.Claims = map[string]any{"name": "Pat", "groups": []string{"/teachers"}}
	ann, err := account.New("ann", "secret", nil, "Ann")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	for name, text := range map[string]string{"accounts": ann.String(), "ca": string(people.Certificate), "secret": oidc.Secret} {
		testfile.Write(t, filepath.Join(folder, name), text)
	}
	n := serve(t, "--login", strings.ReplaceAll(fmt.Sprintf(`{
		"accounts": "FOLDER/accounts",
		"directory": {"servers": %q, "ca-file": "FOLDER/ca", "base": "dc=a"},
		"openid": {"name": "School", "issuer": %q, "client-id": %q, "client-secret-file": "FOLDER/secret"},
		"rooms": {"open": "teachers", "moderate": "teachers"}
	}`, people.URL, school.URL, oidc.ClientID), "FOLDER", folder))

	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	var back *url.URL
	browser := &http.Client{Jar: jar, CheckRedirect: func(next *http.Request, _ []*http.Request) error {
		if back = next.URL; back.Fragment != "" {
			return http.ErrUseLastResponse
		}
		return nil
	}}
	answer, err := browser.Get("http://" + n.http + "/api/v1/login/school?room=class")
	if err != nil {
		t.Fatal(err)
	}
	_ = answer.Body.Close()
	if back == nil || back.Path != "/class" {
		t.Fatalf("%s, led to %v", answer.Status, back)
	}
	pat := n.dial("?token="+strings.Trim(strings.TrimPrefix(back.Fragment, "jwt="), `"`), nil)
	pat.login()

	logged := func(name, password string) *client {
		t.Helper()
		c := n.connect()
		c.Send(open)
		if f := string(c.Await("features", named("features")).Bytes()); strings.Contains(f, "SCRAM") || !strings.Contains(f, "PLAIN") {
			t.Errorf("features %s", f)
		}
		if got := c.plain(name, password); got.Local != "success" {
			t.Fatalf("%s: %s", name, got.Bytes())
		}
		c.bind()
		return c
	}
	sue, anna := logged("sue", "s"), logged("ann", "secret")
	for _, early := range []*client{sue, anna} {
		if got := early.knock(at("class", "")); got != "not-allowed" {
			t.Errorf("opens the class: %q", got)
		}
	}
	for name, host := range map[string]*client{"of the provider": pat, "of the directory": logged("TOM", "t")} {
		if got := host.knock(at("class", "")); got != "" {
			t.Errorf("a teacher %s: %q", name, got)
		}
		if !strings.Contains(host.Transcript(), `affiliation="owner"`) {
			t.Errorf("a teacher %s moderates not: %s", name, host.Transcript())
		}
	}
	if got := sue.knock(at("class", "")); got != "" {
		t.Errorf("cannot enter beside a teacher: %q", got)
	}
}
