//go:build lab && long

package ldapauth

import (
	"context"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/tools/fake/ldap"
)

// host returns the host on which a test's servers run.
func host(t *testing.T, ip string) ldap.Host {
	t.Helper()
	for _, program := range []string{"slapd", "ldapadd", "samba", "samba-tool"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("needs Debian's slapd, ldap-utils, samba-ad-dc and samba-ad-provision: %v", err)
		}
	}
	return ldap.Host{IP: ip}
}

// resolveTo answers every DNS query of the test with one address, so that the manual's host names resolve to the test's
// server.
func resolveTo(t *testing.T, ip string) {
	t.Helper()
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{PacketConn: socket, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
		reply := new(dns.Msg).SetReply(question)
		reply.Authoritative = true
		if q := question.Question[0]; q.Qtype == dns.TypeA {
			reply.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.ParseIP(ip)}}
		}
		_ = w.WriteMsg(reply)
	})}
	go func() { _ = server.ActivateAndServe() }()
	before := net.DefaultResolver
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", socket.LocalAddr().String())
	}}
	t.Cleanup(func() {
		net.DefaultResolver = before
		_ = socket.Close()
	})
}

// checkProbes maps sections to a part of "passed steps: error -> remedy".
func checkProbes(t *testing.T, server *ldap.Server, want map[string]string) {
	t.Helper()
	for section, want := range want {
		d, _ := openSection(t, server, section)
		h := d.Probe(t.Context(), d.settings.Servers[0])
		if got := fmt.Sprintf("%s: %v -> %s", strings.Join(h.Passed, ", "), h.Err, h.Remedy); !strings.Contains(got, want) {
			t.Errorf("%s\ngot %q, want %q", section, got, want)
		}
	}
}

// TestOpenLDAP runs against Debian's slapd, with the memberof overlay and POSIX groups.
func TestOpenLDAP(t *testing.T) {
	s := host(t, "127.0.0.78").OpenLDAP(t)
	const carl, dora, byUID = "carl, Carl, : teachers", "dora, Dora, : ", "bind: 'uid={name},ou=people," + base + "'"

	t.Run("passwords", func(t *testing.T) {
		people := logins{
			{"anna", "sésame"}: "Anna, Anna Ng, anna@example.org: Math Teachers, staff",
			{"ANNA", "sesame"}: "", {"nobody", "x"}: "", {"anna", ""}: "", {"*", "bob"}: "",
			{"bob", "bob"}: "bob, bob, : staff",
		}
		check(t, s, serviceSection, people)
		check(t, s, section("bind: 'uid={name},"+base+"'"), people)
	})
	t.Run("filter", func(t *testing.T) {
		for _, bind := range []string{service, byUID} {
			check(t, s, section(bind, "filter: '(&(uid={name})(employeeType=staff))'"), logins{{"dora", "dora"}: "", {"carl", "wrong"}: ""})
			check(t, s, section(bind, "filter: '(&(uid={name})(employeeType=student))'"), logins{{"dora", "dora"}: dora, {"carl", "carl"}: ""})
		}
	})
	t.Run("primary group", func(t *testing.T) {
		check(t, s, serviceSection, logins{{"carl", "carl"}: carl})
		check(t, s, section(byUID), logins{{"carl", "carl"}: carl})
		check(t, s, section(byUID, "group-base: 'ou=services,"+base+"'"), logins{{"carl", "carl"}: "carl, Carl, : "})
	})
	t.Run("one identity", func(t *testing.T) {
		const eve = "Eve Adams, Eve Adams, : "
		byCN := section("bind: 'cn={name},ou=people," + base + "'")
		check(t, s, byCN, logins{{"Eve Adams", "eve"}: eve, {"EVE   adams", "eve"}: eve})
		checkOneThrottle(t, s, byCN, "Eve Adams", "EVE   adams", "eve  adams")
		check(t, s, section(byUID), logins{{"finn", "finn"}: "finn, finn, : "})
	})
	t.Run("probe", func(t *testing.T) {
		checkProbes(t, s, map[string]string{
			serviceSection:                                           "connect, TLS, bind, base, group-base, filter: <nil>",
			section(byUID):                                           "connect, TLS, naming context: <nil>",
			section(service, "start-tls: no"):                        "the server demands TLS",
			section(service, "filter: '(title={name})'"):             "finds no user",
			strings.Replace(serviceSection, base, "dc=other", 1):     "base: dc=other does not exist",
			strings.Replace(serviceSection, reader, "cn=x,"+base, 1): "belong together",
		})
	})
	t.Run("manual", func(t *testing.T) {
		resolveTo(t, "127.0.0.78")
		checkExample(t, manualExample(t, "password-file"), s.Certificate, logins{{"carl", "carl"}: carl, {"dora", "dora"}: dora, {"dora", "x"}: ""})
	})
}

// TestActiveDirectory runs against Debian's Samba as a domain controller.
func TestActiveDirectory(t *testing.T) {
	const (
		password, studentPassword = ldap.Password, ldap.StudentPassword

		anna    = "anna, Anna Ng, anna@example.org: Domain Users, Math-Teachers"
		teacher = "jsmith, John Smith, : Domain Users, teachers"
		student = "s1001, Jane Smith, : Domain Users"
		byUPN   = "bind: '{name}@example.org'"
		school  = "bind: '{name}@school.example'"
		netBIOS = `bind: 'EXAMPLE\{name}'`
	)
	s := host(t, "127.0.0.77").ActiveDirectory(t)
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(password), 0o600); err != nil {
		t.Fatal(err)
	}
	account := "bind: reader@example.org, password-file: '" + secret + "'"

	t.Run("passwords", func(t *testing.T) {
		for _, bind := range []string{byUPN, account} {
			check(t, s, section(bind), logins{
				{"anna", password}: anna, {"ANNA", password}: anna, {"anna", "wrong"}: "", {"anna", ""}: "", {"nobody", password}: "", {"*", password}: "",
				{"late", password}: "credentials-expired", {"late", "wrong"}: "", {"off", password}: "account-disabled", {"off", "wrong"}: "",
			})
		}
	})
	t.Run("namesakes", func(t *testing.T) {
		check(t, s, section(school), logins{
			{"jsmith", studentPassword}: student, {"jsmith", password}: "", {"john.smith", password}: teacher, {`EXAMPLE\jsmith`, password}: teacher,
		})
		check(t, s, section(school, "filter: '(userPrincipalName={name}@school.example)'"), logins{{"jsmith", studentPassword}: student, {"john.smith", password}: teacher})
		check(t, s, section(account), logins{{"jsmith", studentPassword}: "", {"jsmith", password}: teacher, {"jsmith@school.example", studentPassword}: student})
	})
	t.Run("filter", func(t *testing.T) {
		const teachers = "filter: '(&(sAMAccountName={name})(memberOf=CN=teachers,OU=School," + base + "))'"
		for _, bind := range []string{byUPN, school, netBIOS, account} {
			check(t, s, section(bind, teachers), logins{
				{"jsmith", studentPassword}: "", {"jsmith@school.example", studentPassword}: "", {`EXAMPLE\s1001`, studentPassword}: "", {"anna", password}: "",
				{"john.smith@school.example", password}: teacher, {`EXAMPLE\jsmith`, password}: teacher,
			})
		}
	})
	t.Run("base and suffix", func(t *testing.T) {
		for _, bind := range []string{byUPN, account} {
			below := strings.Replace(section(bind), base, "OU=School,"+base, 1)
			check(t, s, below, logins{{"anna", password}: "", {`EXAMPLE\anna`, password}: "", {"jsmith", password}: "jsmith, John Smith, : teachers"})
		}
		check(t, s, section(school), logins{{"anna", password}: "", {"anna@example.org", password}: "", {`EXAMPLE\anna`, password}: ""})
	})
	t.Run("name forms", func(t *testing.T) {
		forms := logins{
			{`EXAMPLE\anna`, password}: anna, {`example\ANNA`, password}: anna, {"anna@example.org", password}: anna, {"john.smith@school.example", password}: teacher,
			{"noupn@example.org", password}: "noupn, noupn, : Domain Users", {`OTHER\anna`, password}: "", {"anna@other.example", password}: "", {`EXAMPLE\anna`, "wrong"}: "",
		}
		for _, bind := range []string{byUPN, netBIOS, account} {
			check(t, s, section(bind), forms)
			check(t, s, strings.Replace(section(bind), "SERVER", "'ldaps://127.0.0.77:3269'", 1), forms) // the global catalog
			checkOneThrottle(t, s, section(bind), "anna", `EXAMPLE\anna`, "Anna@example.org")
		}
		checkOneThrottle(t, s, section(byUPN), "anna", "anna @example.org", "anna@EXAMPLE")
	})
	t.Run("probe", func(t *testing.T) {
		checkProbes(t, s, map[string]string{
			section(account):                  "connect, TLS, bind, base, group-base, filter: <nil>",
			section(byUPN):                    "connect, TLS, naming context: <nil>",
			section("name: cn"):               "set bind and password-file",
			section(account, "start-tls: no"): "the server demands TLS",
			section(account, "group-base: 'OU=Nowhere,"+base+"'"):                     "correct group-base",
			strings.Replace(section(byUPN), base, "dc=school,dc=example", 1):          "set base to DC=example,DC=org",
			strings.Replace(section(account), "SERVER", "'ldap://127.0.0.77:636'", 1): "ldaps:// with 636",
		})
	})
	t.Run("nested groups", func(t *testing.T) {
		check(t, s, section(byUPN, "group-filter: '(member:1.2.840.113556.1.4.1941:={dn})'"), logins{
			{"anna", password}: "anna, Anna Ng, anna@example.org: Campus, Domain Users, Math-Teachers, Staff, Users",
		})
	})
}

// TestSambaCertificate uses the certificate that Samba generates for itself, and the manual's example.
func TestSambaCertificate(t *testing.T) {
	h := host(t, "127.0.0.79")
	h.OwnCertificate = true
	s := h.ActiveDirectory(t)
	resolveTo(t, h.IP)
	who := [2]string{"noupn", ldap.Password}
	admitted, unavailable := logins{who: "noupn, noupn, : Domain Users"}, logins{who: Unavailable.Condition}
	byAddress := section("bind: '{name}@example.org'")
	byName := strings.Replace(byAddress, "SERVER", "'ldaps://dc1.example.org'", 1)

	check(t, s, byName, admitted)
	check(t, s, byAddress, unavailable)
	check(t, &ldap.Server{URL: s.URL, Certificate: s.Leaf}, byAddress, admitted)
	block, _ := pem.Decode(s.Certificate)
	check(t, &ldap.Server{Certificate: block.Bytes}, byName, admitted)
	checkExample(t, manualExample(t, "'{name}@example.org'"), s.Certificate, logins{
		{`EXAMPLE\jsmith`, ldap.Password}: "jsmith, John Smith, : Campus, Domain Users, Users, teachers",
	})
}
