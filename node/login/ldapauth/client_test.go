package ldapauth

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/testconn"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const (
	base   = "dc=example,dc=org"
	reader = "cn=reader," + base
)

var people = []ldap.Entry{
	{DN: reader, Attributes: map[string][]string{"userPassword": {"look"}}},
	{DN: "uid=anna,ou=people," + base, Attributes: map[string][]string{
		"uid": {"Anna"}, "cn": {"Anna Ng"}, "displayName": {"Anna"}, "mail": {"anna@example.org"}, "userPassword": {"sésame"},
		"memberOf": {"CN=Domain Users,OU=groups," + base, "cn=elsewhere,dc=other", "ou=no cn," + base},
	}},
	{DN: "uid=b\\,o*b,ou=people," + base, Attributes: map[string][]string{"uid": {"b,o*b"}, "cn": {"Bob"}, "userPassword": {"bob"}}},
	{DN: "uid=twin,ou=people," + base, Attributes: map[string][]string{"uid": {"twin"}, "userPassword": {"one"}}},
	{DN: "cn=twin,ou=machines," + base, Attributes: map[string][]string{"uid": {"twin"}, "userPassword": {"two"}}},
	{DN: "cn=Sales\\, EMEA,ou=groups," + base, Attributes: map[string][]string{"cn": {"Sales, EMEA"}, "member": {"uid=anna,ou=people," + base}}},
	{DN: "cn=staff,ou=groups," + base, Attributes: map[string][]string{"cn": {"staff"}, "memberUid": {"Anna"}}},
}

// openSection returns the client of a directory section, in which SERVER, CA and PASSWORD are placeholders for the
// server's.
func openSection(t *testing.T, server *ldap.Server, section string) (*Client, *bytes.Buffer) {
	t.Helper()
	section = strings.NewReplacer("SERVER", server.URL, "CA", "/etc/atoll/directory-ca.pem", "PASSWORD", "/etc/atoll/directory-password").Replace(section)
	return openSettings(t, "login:\n  directory: "+section+"\n", server.Certificate)
}

// openSettings returns the client of a settings file, with a temporary folder for /etc/atoll.
func openSettings(t *testing.T, settings string, ca []byte) (*Client, *bytes.Buffer) {
	t.Helper()
	folder := t.TempDir()
	file := filepath.Join(folder, "atoll.yaml")
	for name, text := range map[string]string{"directory-ca.pem": string(ca), "directory-password": "look\n", "atoll.yaml": strings.ReplaceAll(settings, "/etc/atoll", folder)} {
		testfile.Write(t, filepath.Join(folder, name), text)
	}
	c, err := config.Load([]string{"--config", file, "--data", folder}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	d, err := Open(*c.Login.Directory, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	return d, &log
}

func noThrottle(string) error { return nil }

const serviceSection = "{servers: SERVER, ca-file: CA, base: '" + base + "', bind: '" + reader + "', password-file: PASSWORD}"

func TestSearchAndBind(t *testing.T) {
	server := ldap.Start(t, people...)
	d, log := openSection(t, server, serviceSection)
	anna := &rights.Person{Method: "directory", ID: "Anna", Name: "Anna", Email: "anna@example.org", Groups: []string{"Domain Users", "Sales EMEA", "staff"}}
	for _, c := range []struct {
		name, password string
		want           *rights.Person
	}{
		{"anna", "sésame", anna},
		{" ANNA ", "sésame", anna},
		{"anna", "wrong", nil},
		{"nobody", "sésame", nil},
		{"an*", "sésame", nil},
		{"anna)(uid=*", "sésame", nil},
		{"b,o*b", "bob", &rights.Person{Method: "directory", ID: "b,o*b", Name: "Bob"}},
		{"twin", "one", nil},
	} {
		got, err := d.Check(t.Context(), c.name, c.password, noThrottle)
		if d := cmp.Diff(c.want, got); d != "" || err != nil {
			t.Errorf("%s, %s: %v\n%s", c.name, c.password, err, d)
		}
	}
	if !strings.Contains(log.String(), "two entries") {
		t.Errorf("log: %s", log)
	}
	if asked := server.Requests(); asked[0] != "starttls" {
		t.Errorf("request before StartTLS: %q", asked[0])
	}
}

// LDAP servers accept an empty password as an anonymous bind.
func TestEmptyPasswordIsNeverSent(t *testing.T) {
	server := ldap.Start(t, people...)
	for _, section := range []string{serviceSection, "{servers: SERVER, ca-file: CA, base: '" + base + "', bind: 'uid={name},ou=people," + base + "'}"} {
		d, _ := openSection(t, server, section)
		if p, err := d.Check(t.Context(), "anna", "", noThrottle); p != nil || err != nil {
			t.Errorf("%v, %v", p, err)
		}
	}
	if asked := server.Requests(); len(asked) > 0 {
		t.Errorf("asked %q", asked)
	}
}

func TestBindAsUser(t *testing.T) {
	server := ldap.Start(t, people...)
	d, _ := openSection(t, server, "{servers: SERVER, ca-file: CA, base: '"+base+"', bind: 'uid={name},ou=people,"+base+"'}")
	for name, password := range map[string]string{"anna": "sésame", "b,o*b": "bob", "twin": "one"} {
		if p, err := d.Check(t.Context(), name, password, noThrottle); p == nil || err != nil {
			t.Errorf("%s: %v, %v", name, p, err)
		}
		if p, err := d.Check(t.Context(), name, "wrong", noThrottle); p != nil || err != nil {
			t.Errorf("%s with a wrong password: %v, %v", name, p, err)
		}
	}
	if slices.Contains(server.Requests(), "bind "+reader) {
		t.Error("the service account was used")
	}
}

// The throttle stops an attempt before the password is tried, with the same key for every spelling.
func TestThrottleRunsBeforeBind(t *testing.T) {
	server := ldap.Start(t, people...)
	d, _ := openSection(t, server, serviceSection)
	errThrottled := errors.New("enough")
	for _, name := range []string{"anna", "Anna"} {
		_, err := d.Check(t.Context(), name, "sésame", func(entry string) error {
			if entry != people[1].DN {
				t.Errorf("throttle key %q", entry)
			}
			return errThrottled
		})
		if !errors.Is(err, errThrottled) {
			t.Error(err)
		}
	}
	if slices.Contains(server.Requests(), "bind "+people[1].DN) {
		t.Error("the password was tried")
	}
}

func TestFailover(t *testing.T) {
	gone, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = gone.Close()
	silent := testconn.Listen(t) // accepts connections and never responds
	server := ldap.Start(t, people...)
	list := "'ldap://" + gone.Addr().String() + ", ldap://" + silent.Addr().String() + ", SERVER'"
	d, log := openSection(t, server, strings.Replace(serviceSection, "SERVER", list, 1))
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	for range 2 {
		if p, err := d.Check(ctx, "anna", "sésame", noThrottle); p == nil || err != nil {
			t.Fatalf("%v, %v", p, err)
		}
	}
	if at := d.preferred.Load(); at != 2 || log.Len() > 0 {
		t.Errorf("begins with server %d next; log: %s", at, log)
	}

	d, log = openSection(t, server, strings.Replace(serviceSection, "SERVER", "ldap://"+gone.Addr().String(), 1))
	for range 2 {
		if _, err := d.Check(t.Context(), "anna", "sésame", noThrottle); !errors.Is(err, Unavailable) {
			t.Error(err)
		}
	}
	if n := strings.Count(log.String(), "nobody can log in"); n != 1 || strings.Contains(log.String(), "anna") {
		t.Errorf("logged %d times: %s", n, log)
	}
}

// The log explains wrong settings to the operator, and users are not told that their password is wrong.
func TestWrongSettingsAreLogged(t *testing.T) {
	server := ldap.Start(t, people...)
	for section, want := range map[string]string{
		strings.Replace(serviceSection, "ca-file: CA, ", "", 1):                                    "certificate",
		strings.Replace(serviceSection, reader, "cn=other,"+base, 1):                               "belong together",
		"{servers: SERVER, ca-file: CA, base: 'dc=org', bind: 'cn={name},ou=people," + base + "'}": "",
		"{servers: SERVER, ca-file: CA, base: '" + base + "'}":                                     "Insufficient Access",
	} {
		d, log := openSection(t, server, section)
		_, err := d.Check(t.Context(), "anna", "sésame", noThrottle)
		if (want == "") != (err == nil) || !strings.Contains(log.String(), want) {
			t.Errorf("%s: %v; log: %s", section, err, log)
		}
	}
}
