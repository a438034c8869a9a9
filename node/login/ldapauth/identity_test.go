package ldapauth

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// logins maps a name and a password to "id, name, mail: groups", to the condition of a refusal, or to "" for a wrong password.
type logins map[[2]string]string

const service = "bind: '" + reader + "', password-file: PASSWORD"

// section returns a directory section for [openSection] with more keys.
func section(keys ...string) string {
	return "{servers: SERVER, ca-file: CA, base: '" + base + "', " + strings.Join(keys, ", ") + "}"
}

func check(t *testing.T, server *ldap.Server, section string, want logins) {
	t.Helper()
	d, log := openSection(t, server, section)
	for who, want := range want {
		if got := outcome(t, d, who); got != want {
			t.Errorf("%s\n%q: got %q, want %q; log: %s", section, who, got, want, log)
		}
	}
}

func outcome(t *testing.T, d *Client, who [2]string) string {
	t.Helper()
	p, err := d.Check(t.Context(), who[0], who[1], noThrottle)
	if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
		return refusal.Condition
	}
	if err != nil {
		t.Fatal(err)
	}
	if p == nil {
		return ""
	}
	slices.Sort(p.Groups)
	return p.ID + ", " + p.Name + ", " + p.Email + ": " + strings.Join(slices.Compact(p.Groups), ", ")
}

// checkOneThrottle checks that guesses at all names count against the same limit.
func checkOneThrottle(t *testing.T, server *ldap.Server, section string, names ...string) {
	t.Helper()
	d, _ := openSection(t, server, section)
	var keys []string
	for _, name := range names {
		_, _ = d.Check(t.Context(), name, "wrong", func(key string) error {
			keys = append(keys, strings.ToLower(key))
			return errors.New("enough")
		})
	}
	if len(keys) != len(names) || len(slices.Compact(slices.Clone(keys))) != 1 {
		t.Errorf("%s\n%q count as %q", section, names, keys)
	}
}

// manualExample returns the manual's directory example that contains a text, with its optional keys turned on.
func manualExample(t *testing.T, text string) string {
	t.Helper()
	page := testfile.Read(t, "../../../deploy/docs/configure/login.md")
	for _, block := range regexp.MustCompile("(?ms)^```yaml\n(.*?)^```$").FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(block[1], "  directory:") && strings.Contains(block[1], text) {
			return regexp.MustCompile(`(?m)^( +)# `).ReplaceAllString(block[1], "$1")
		}
	}
	t.Fatalf("the manual has no directory example with %s", text)
	return ""
}

func checkExample(t *testing.T, example string, ca []byte, want logins) {
	t.Helper()
	d, log := openSettings(t, example, ca)
	for who, want := range want {
		if got := outcome(t, d, who); got != want {
			t.Errorf("%s\n%q: got %q, want %q; log: %s", example, who, got, want, log)
		}
	}
}

type attributes = map[string][]string

// sid returns the binary SID S-1-5-21-domain-0-0-rid.
func sid(domain byte, rid uint16) []string {
	return []string{string([]byte{1, 5, 0, 0, 0, 0, 0, 5, 21, 0, 0, 0, domain, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, byte(rid), byte(rid >> 8), 0, 0})}
}

// forest starts an Active Directory with the namesakes of [directory.Host.ActiveDirectory], and a child domain with another jsmith. authzID returns
// what "Who am I?" answers for an entry.
func forest(t *testing.T, authzID func(dn, account string) string) *ldap.Server {
	t.Helper()
	const configuration, child = "CN=Configuration," + base, "DC=child," + base
	user := func(cn, parent, account, upn, password string, sid []string, groups ...string) ldap.Entry {
		dn := "CN=" + cn + "," + parent
		_, name, _ := strings.Cut(account, `\`)
		names := []string{account, upn}
		if parent != child {
			names = append(names, name+"@example.org")
		}
		return ldap.Entry{DN: dn, BindNames: names, AuthzID: authzID(dn, account), Attributes: attributes{
			"objectClass": {"user"}, "cn": {cn}, "sAMAccountName": {name}, "userPrincipalName": {upn}, "userPassword": {password},
			"objectSid": sid, "primaryGroupID": {"513"}, "memberOf": groups,
		}}
	}
	guest := user("Guest", base, `EXAMPLE\Guest`, "guest@example.org", "any", sid(1, 501))
	guest.BindNames = []string{"unknown@example.org"} // Windows binds unknown names as Guest while that account is enabled
	return ldap.Start(t,
		ldap.Entry{Attributes: attributes{"configurationNamingContext": {configuration}, "namingContexts": {base}}},
		ldap.Entry{DN: "CN=EXAMPLE,CN=Partitions," + configuration, Attributes: attributes{"nETBIOSName": {"EXAMPLE"}, "nCName": {base}}},
		ldap.Entry{DN: "CN=CHILD,CN=Partitions," + configuration, Attributes: attributes{"nETBIOSName": {"CHILD"}, "nCName": {child}}},
		ldap.Entry{DN: "CN=Domain Users,CN=Users," + base, Attributes: attributes{"cn": {"Domain Users"}, "objectSid": sid(1, 513)}},
		ldap.Entry{DN: "CN=Campus,OU=School," + base, Attributes: attributes{"cn": {"Campus"}, "member": {"CN=Domain Users,CN=Users," + base}}},
		people[0], guest,
		user("John Smith", "OU=School,"+base, `EXAMPLE\jsmith`, "john.smith@school.example", "teacher", sid(1, 1101), "CN=teachers,OU=School,"+base),
		user("Jane Smith", "OU=Students,"+base, `EXAMPLE\s1001`, "jsmith@school.example", "student", sid(1, 1102)),
		user("Jim Smith", child, `CHILD\jsmith`, "jim@child.example.org", "child", sid(2, 1101)),
	)
}

// whoAmI lists how servers answer "Who am I?".
var whoAmI = map[string]func(dn, account string) string{
	"Windows":    func(_, account string) string { return "u:" + account },
	"Samba 4.17": func(string, string) string { return "" },
	"by DN":      func(dn, _ string) string { return "dn:" + dn },
}

const (
	johnSmith = "jsmith, John Smith, : Domain Users, teachers"
	janeSmith = "s1001, Jane Smith, : Domain Users"
	jimSmith  = "jsmith@child.example.org, Jim Smith, : "
)

func TestIdentityIsTheBoundEntry(t *testing.T) {
	for name, authzID := range whoAmI {
		t.Run(name, func(t *testing.T) {
			s := forest(t, authzID)
			school := section("bind: '{name}@school.example'")
			check(t, s, school, logins{{"jsmith", "student"}: janeSmith, {"jsmith", "teacher"}: "", {"john.smith", "teacher"}: johnSmith})
			check(t, s, strings.Replace(school, base, "OU=School,"+base, 1), logins{{"jsmith", "student"}: ""})
			check(t, s, section("bind: '{name}'"), logins{{`CHILD\jsmith`, "child"}: jimSmith, {`EXAMPLE\jsmith`, "teacher"}: johnSmith})
			check(t, s, section("bind: '{name}@example.org'"), logins{{"unknown", "any"}: ""})
			if slices.Contains(s.Requests(), "bind CN=John Smith,OU=School,"+base) {
				t.Error("a password was tried on the namesake, which counts toward his lockout")
			}
		})
	}
}

// The entry that the filter finds must accept the password itself.
func TestServerWithoutWhoAmI(t *testing.T) {
	s := ldap.Start(t,
		ldap.Entry{DN: "uid=ann," + base, BindNames: []string{"ann@example.org"}, Attributes: attributes{"uid": {"ann"}, "userPassword": {"a"}}},
		ldap.Entry{DN: "uid=bob," + base, Attributes: attributes{"uid": {"bob"}, "userPassword": {"b"}}},
		ldap.Entry{DN: "uid=other," + base, BindNames: []string{"bob@example.org"}, Attributes: attributes{"userPassword": {"o"}}},
	)
	check(t, s, section("bind: '{name}@example.org'"), logins{{"ann", "a"}: "ann, ann, : ", {"ann@example.org", "a"}: "ann, ann, : ", {"bob", "o"}: ""})
}

func TestFilterAppliesToEveryBind(t *testing.T) {
	s := forest(t, whoAmI["Windows"])
	const teachers = "filter: '(&(sAMAccountName={name})(memberOf=CN=teachers,OU=School," + base + "))'"
	for _, bind := range []string{service, "bind: '{name}@example.org'", "bind: '{name}@school.example'", `bind: 'EXAMPLE\{name}'`} {
		check(t, s, section(bind, teachers), logins{
			{"john.smith@school.example", "teacher"}: johnSmith, {`EXAMPLE\jsmith`, "teacher"}: johnSmith,
			{"jsmith", "student"}: "", {"s1001", "student"}: "", {`EXAMPLE\s1001`, "student"}: "", {"jsmith@school.example", "student"}: "",
		})
	}
	check(t, s, section("bind: 'CN={name},OU=School,"+base+"'", teachers), logins{{"john smith", "teacher"}: johnSmith})
	students := "bind: 'CN={name},OU=Students," + base + "'"
	check(t, s, section(students), logins{{"jane smith", "student"}: janeSmith})

	d, log := openSection(t, s, section(students, teachers))
	if got := outcome(t, d, [2]string{"jane smith", "student"}); got != "" {
		t.Errorf("the filter excludes %s", got)
	}
	if text := log.String(); !strings.Contains(text, "filter") || strings.Contains(text, "nobody can") || strings.Contains(strings.ToLower(text), "jane") {
		t.Errorf("log: %s", text)
	}
}

func TestWindowsNameForms(t *testing.T) {
	s := forest(t, whoAmI["Windows"])
	for _, bind := range []string{service, "bind: '{name}@example.org'", `bind: 'EXAMPLE\{name}'`} {
		check(t, s, section(bind), logins{
			{`example\S1001`, "student"}: janeSmith, {"s1001@example.org", "student"}: janeSmith, {"jsmith@school.example", "student"}: janeSmith,
			{`EXAMPLE\jsmith`, "teacher"}: johnSmith, {`CHILD\jsmith`, "teacher"}: "", {`OTHER\s1001`, "student"}: "", {"s1001@other.example", "student"}: "",
			{`EXAMPLE\`, "student"}: "", {`\s1001`, "student"}: "", {"@", "student"}: "",
		})
		checkOneThrottle(t, s, section(bind), "s1001", `EXAMPLE\s1001`, "S1001@example.org")
	}
	check(t, s, section(service), logins{{`CHILD\jsmith`, "child"}: jimSmith, {"jsmith", "teacher"}: ""})
	for _, bind := range []string{"bind: '{name}@example.org'", "bind: '{name}@school.example'", `bind: 'EXAMPLE\{name}'`} {
		check(t, s, section(bind), logins{{`CHILD\jsmith`, "child"}: "", {"jim@child.example.org", "child"}: ""}) // bind names another domain
	}
}

func TestPrimaryGroup(t *testing.T) {
	s := forest(t, whoAmI["Windows"])
	check(t, s, section(service), logins{{"s1001", "student"}: janeSmith})
	check(t, s, section(service, "group-base: 'OU=School,"+base+"'"), logins{{"s1001", "student"}: "s1001, Jane Smith, : "})
	nested := "group-filter: '(|(member={dn})(member:1.2.840.113556.1.4.1941:={dn}))'" // the test server matches the first half only
	check(t, s, section(service, nested, "group-base: 'OU=School,"+base+"'"), logins{{"s1001", "student"}: "s1001, Jane Smith, : Campus"})

	s = ldap.Start(t, people[0],
		ldap.Entry{DN: "uid=carl," + base, Attributes: attributes{"uid": {"carl"}, "gidNumber": {"200"}, "userPassword": {"c"}}},
		ldap.Entry{DN: "uid=dora," + base, Attributes: attributes{"uid": {"dora"}, "cn": {"admins"}, "gidNumber": {"200"}}},
		ldap.Entry{DN: "cn=teachers," + base, Attributes: attributes{"objectClass": {"posixGroup"}, "cn": {"teachers"}, "gidNumber": {"200"}}},
	)
	check(t, s, serviceSection, logins{{"carl", "c"}: "carl, carl, : teachers"})
}

func TestOneIdentityPerEntry(t *testing.T) {
	s := ldap.Start(t, people[0],
		ldap.Entry{DN: "cn=Eve Adams," + base, Attributes: attributes{"cn": {"Eve Adams"}, "mail": {"eve@example.org"}, "userPassword": {"e"}}},
		ldap.Entry{DN: "cn=Eve Adams,ou=other," + base, Attributes: attributes{"mail": {"eve2@example.org", "adams@example.org"}, "userPassword": {"e"}}},
		ldap.Entry{DN: "uid=finn," + base, Attributes: attributes{"uid": {"bob", "finn"}, "userPassword": {"f"}}},
		ldap.Entry{DN: "cn=staff," + base, Attributes: attributes{"cn": {"staff"}, "memberUid": {"bob"}}},
	)
	byCN := section("bind: 'cn={name}," + base + "'")
	check(t, s, byCN, logins{{"EVE adams", "e"}: "Eve Adams, Eve Adams, eve@example.org: "})
	checkOneThrottle(t, s, byCN, "Eve Adams", "eve   adams", "Eve Ad\u00adams", "Ève Adams", "Ｅve\u00a0Adams")
	check(t, s, serviceSection, logins{{"finn", "f"}: "finn, finn, : "})

	d, _ := openSection(t, s, section(service, "filter: '(mail={name})'"))
	id := func(name string) string {
		id, _, _ := strings.Cut(outcome(t, d, [2]string{name, "e"}), ",")
		return id
	}
	if one, same, other := id("eve2@example.org"), id("ADAMS@example.org"), id("eve@example.org"); one != same || one == other || strings.Contains(one, "@") {
		t.Errorf("one entry is %q and %q, another %q", one, same, other)
	}
}

// A server that returns one of two entries has not found a unique one.
func TestAmbiguousBeyondSizeLimit(t *testing.T) {
	s := ldap.Start(t, people...)
	s.SizeLimit = 1
	check(t, s, serviceSection, logins{{"twin", "one"}: "", {"b,o*b", "bob"}: "b,o*b, Bob, : "})
}

func TestInactivatedAccountIsNoOutage(t *testing.T) {
	s := ldap.Start(t, people[0], ldap.Entry{DN: "uid=off," + base, Inactivated: true, Attributes: attributes{"uid": {"off"}, "userPassword": {"o"}}})
	check(t, s, serviceSection, logins{{"off", "o"}: "account-disabled"})
}

// TestManualExamples replaces only the servers; the tests against slapd and Samba replace nothing.
func TestManualExamples(t *testing.T) {
	at := func(s *ldap.Server, example string) string {
		return regexp.MustCompile(`ldaps?://dc\d\.example\.org`).ReplaceAllString(example, s.URL)
	}
	s := ldap.Start(t, append(people, ldap.Entry{DN: "cn=atoll,ou=services," + base, Attributes: attributes{"userPassword": {"look"}}})...)
	checkExample(t, at(s, manualExample(t, "password-file")), s.Certificate, logins{{"anna", "sésame"}: "Anna, Anna, anna@example.org: Domain Users, Sales EMEA, staff"})
	s = forest(t, whoAmI["Windows"])
	checkExample(t, at(s, manualExample(t, "'{name}@example.org'")), s.Certificate, logins{{"jsmith", "teacher"}: johnSmith})
}
