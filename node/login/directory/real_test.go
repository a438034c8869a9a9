//go:build lab && long

package directory

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/directory"
)

// host returns where the servers of a test run.
func host(t *testing.T, ip string) directory.Host {
	t.Helper()
	for _, program := range []string{"slapd", "ldapadd", "samba", "samba-tool"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("needs Debian's slapd, ldap-utils, samba-ad-dc and samba-ad-provision: %v", err)
		}
	}
	return directory.Host{IP: ip}
}

// check logs people in by name and password; what comes back is "name: groups", "" for nobody.
func check(t *testing.T, server *directory.Server, section string, people map[[2]string]string) {
	t.Helper()
	d, log := opened(t, server, section)
	for who, want := range people {
		start := time.Now()
		p, err := d.Check(t.Context(), who[0], who[1], anybody)
		took := time.Since(start)
		got := ""
		if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
			got = refusal.Condition
		} else if p != nil {
			slices.Sort(p.Groups)
			got = p.ID + ", " + p.Name + ", " + p.Email + ": " + strings.Join(slices.Compact(p.Groups), ", ")
		}
		t.Logf("%q: %s (%v)", who, got, took.Round(time.Millisecond))
		if got != want {
			t.Errorf("%q: %q, want %q; log: %s", who, got, want, log)
		}
	}
}

// TestOpenLDAP asks Debian's slapd, with the overlay memberof and with a group of POSIX.
func TestOpenLDAP(t *testing.T) {
	s := host(t, "127.0.0.78").OpenLDAP(t)
	people := map[[2]string]string{
		{"anna", "sésame"}: "Anna, Anna Ng, anna@example.org: Math Teachers, staff",
		{"ANNA", "sesame"}: "", {"nobody", "x"}: "", {"anna", ""}: "", {"*", "bob"}: "",
		{"bob", "bob"}: "bob, bob, : staff",
	}
	check(t, s, usual, people)
	check(t, s, "{servers: SERVER, ca-file: CA, base: '"+base+"', bind: 'uid={name},"+base+"'}", people)
}

// TestActiveDirectory asks Debian's samba as the controller of a domain.
func TestActiveDirectory(t *testing.T) {
	const password = directory.Password
	s := host(t, "127.0.0.77").ActiveDirectory(t)
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(password), 0o600); err != nil {
		t.Fatal(err)
	}
	people := map[[2]string]string{
		{"anna", password}: "anna, Anna Ng, anna@example.org: Math-Teachers", {"ANNA", password}: "anna, Anna Ng, anna@example.org: Math-Teachers",
		{"anna", "wrong"}: "", {"anna", ""}: "", {"nobody", password}: "", {"*", password}: "",
		{"late", password}: "credentials-expired", {"late", "wrong"}: "", {"off", password}: "account-disabled", {"off", "wrong"}: "",
	}
	const common = "{servers: SERVER, ca-file: CA, base: '" + base + "', "
	check(t, s, common+"bind: '{name}@example.org'}", people)
	people[[2]string{"anna@example.org", password}] = people[[2]string{"anna", password}]
	check(t, s, common+"bind: reader@example.org, password-file: '"+secret+"'}", people)
	check(t, s, common+"bind: '{name}@example.org', group-filter: '(member:1.2.840.113556.1.4.1941:={dn})'}", map[[2]string]string{
		{"anna", password}: "anna, Anna Ng, anna@example.org: Math-Teachers, Staff",
	})
}
