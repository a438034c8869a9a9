package login

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/login/people/profile"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
)

const annasKey = "directory:Anna"

// annaWith returns an entry with further attributes, given as "name: value".
func annaWith(more ...string) ldap.Entry {
	e := ldap.Entry{DN: "cn=Anna Ng,dc=example", Attributes: map[string][]string{}}
	usual := []string{"uid: Anna", "mail: a@example.org", "userPassword: a", "l: here", "entryUUID: 1"}
	for _, line := range append(usual, more...) {
		name, value, _ := strings.Cut(line, ": ")
		e.Attributes[name] = []string{value}
	}
	return e
}

func startDirectory(t *testing.T, entry ldap.Entry) *ldap.Server {
	server := ldap.Start(t, entry)
	server.Anonymous.Store(true)
	return server
}

// directoryAt has users log in with something else than their ID.
func directoryAt(server *ldap.Server, more string) string {
	const section = "{servers: %q, start-tls: false, base: dc=example, filter: '(&(mail={name})(l=here))', %s}"
	return fmt.Sprintf("login:\n  directory: "+section+"\n", server.URL, more)
}

func (d *deployment) logInAnna() string { return plain(d.t, d.Service, "a@example.org", "a").Person }

func (d *deployment) rechecked(key string, want rights.Status) rights.Standing {
	d.t.Helper()
	d.Recheck(d.t.Context(), []profile.Record{d.people.Get(key)})
	return d.stands(key, want)
}

func TestRecheckSuspends(t *testing.T) {
	server := startDirectory(t, annaWith())
	d := deployWithPeople(t, directoryAt(server, ""))
	for want, changes := range map[rights.Status][]string{
		rights.Suspended: {
			"uid: other", "l: there", "entryUUID: 2", "userAccountControl: 514", "accountExpires: 126000000000000000",
			"nsAccountLock: TRUE", "pwdAccountLockedTime: 000001010000Z", "pwdEndTime: 20010101000000Z",
		},
		rights.Active: {
			"mail: b@example.org", "userAccountControl: 512", "accountExpires: 0",
			"accountExpires: 9223372036854775807", "pwdAccountLockedTime: 20010101000000Z", "pwdEndTime: 29990101000000Z",
		},
	} {
		for _, change := range changes {
			t.Log(change)
			connection := d.logInAnna()
			server.Set(annaWith(change))
			d.rechecked(annasKey, want)
			server.Set(annaWith())
			s := d.rechecked(annasKey, rights.Active)
			if s.Tenure != 0 || (d.User(connection) != nil) != (want == rights.Active) {
				t.Fatalf("afterwards: %+v, connection %v", s, d.User(connection))
			}
		}
	}
}

func TestRecheckKeepsWhatItCannotLearn(t *testing.T) {
	for _, uid := range []string{"uid: Anna", "uid: "} {
		server := startDirectory(t, annaWith(uid))
		d := deployWithPeople(t, directoryAt(server, ""))
		connection := d.logInAnna()
		key := d.User(connection).Key()
		server.Set(annaWith(uid, "memberOf: cn=board,dc=example"))
		d.rechecked(key, rights.Active)
		d.load(directoryAt(ldap.Start(t), "")) // it refuses every search
		d.rechecked(key, rights.Active)
		if !slices.Equal(d.User(connection).Groups, []string{"board"}) {
			t.Errorf("the connection has %v", d.User(connection))
		}
	}
}

func TestUsersWhoHaveNotLoggedIn(t *testing.T) {
	d := deployWithPeople(t, directoryAt(startDirectory(t, annaWith()), ""))
	d.succeeds(d.Search(t.Context(), "*"))
	d.stands(annasKey, rights.Unseen)
	d.succeeds(d.Search(t.Context(), "anna"))
	if !slices.Equal(d.Known("a@example.org"), []string{annasKey}) {
		t.Errorf("found %q", d.Known("a@example.org"))
	}
	d.Track("directory:gone")
	d.rechecked("directory:gone", rights.Suspended)
}

func TestAnotherEntryIsAnotherPerson(t *testing.T) {
	server, replica := startDirectory(t, annaWith()), startDirectory(t, annaWith("entryUUID: replica"))
	d := deployWithPeople(t, directoryAt(server, ""))
	var tenure rights.Tenure
	logIn := func(isNew bool) string {
		t.Helper()
		person, before := d.logInAnna(), tenure
		tenure = d.stands(annasKey, rights.Active).Tenure
		if d.User(person) == nil || (tenure > before) != isNew {
			t.Fatalf("%q has the tenure %d after %d", person, tenure, before)
		}
		return person
	}
	first := logIn(false)
	for _, s := range []*ldap.Server{replica, server, replica, server} {
		d.load(directoryAt(s, ""))
		logIn(false)
	}
	server.Set(annaWith("entryUUID: 2"))
	logIn(true)
	server.Set(annaWith())
	if d.User(first) != nil || d.logInAnna() != "" {
		t.Error("the predecessor is accepted")
	}
	server.Set(annaWith("entryUUID: 2"))
	d.succeeds(d.Dismiss("directory:anna"))
	if d.logInAnna() != "" || d.Refusals(rights.UserLeft) != 1 {
		t.Error("a dismissed user is not refused as such")
	}
	server.Set(annaWith("entryUUID: 3"))
	logIn(true)
	server.Set(annaWith("entryUUID: imported"))
	d.rechecked(annasKey, rights.Suspended)
	d.load(directoryAt(server, "entry-id: off"))
	d.rechecked(annasKey, rights.Active)
	d.load(directoryAt(server, ""))
	logIn(false)
}

func TestMistypedDirectoryIsNotFinal(t *testing.T) {
	anna, namesake := annaWith(), annaWith("entryUUID: 2")
	anna.DN = "cn=Anna Ng,ou=a,dc=example"
	namesake.DN = "cn=Anna Ng,ou=b,dc=example"
	server := ldap.Start(t, anna, namesake)
	server.Anonymous.Store(true)
	below := func(unit, more string) string {
		return strings.Replace(directoryAt(server, more), "dc=example", "'ou="+unit+",dc=example'", 1)
	}
	right := below("a", "")
	for name, mistakes := range map[string][]string{
		"base":   {below("b", "")},
		"filter": {strings.Replace(right, "here", "hree", 1), below("a", "entry-id: mail")},
	} {
		d := deployWithPeople(t, right)
		d.logInAnna()
		for _, settings := range mistakes {
			d.load(settings)
			d.rechecked(annasKey, rights.Suspended)
			if d.logInAnna() != "" {
				t.Errorf("%s: a doubtful user is accepted", name)
			}
		}
		d.load(right)
		if d.logInAnna() == "" || d.Standing(annasKey).Tenure != 0 {
			t.Errorf("%s: afterwards %+v", name, d.Standing(annasKey))
		}
	}
}

func TestLeaversConnectionIsNoGuests(t *testing.T) {
	server := startDirectory(t, annaWith())
	d := deployWithPeople(t, directoryAt(server, "")+"  rooms: {enter: everybody}\n")
	p, before := d.User(d.logInAnna()), d.Epoch(annasKey)
	p.Since--
	want := func(hasLeft bool) {
		t.Helper()
		if d.Rights(p.String(), "room").Enter == hasLeft || before.HasLeft(d.Epoch(annasKey)) != hasLeft {
			t.Errorf("%+v, %+v", d.Rights(p.String(), "room"), d.Epoch(annasKey))
		}
	}
	d.succeeds(d.LogOutEverywhere(annasKey))
	want(false)
	server.Set(annaWith("entryUUID: 2"))
	d.rechecked(annasKey, rights.Suspended)
	want(true)
	d.logInAnna() // her successor
	want(true)
}
