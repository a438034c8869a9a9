package account

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/xdg-go/scram"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func newAccount(t *testing.T, name, password string, groups ...string) Account {
	t.Helper()
	a, err := New(name, password, groups, "")
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func write(t *testing.T, path string, lines ...string) {
	t.Helper()
	testfile.Write(t, path, strings.Join(lines, "\n"))
}

// loginBySCRAM logs in as Jitsi's client does.
func loginBySCRAM(t *testing.T, f *File, mechanism, name, password string) *rights.Person {
	t.Helper()
	hash := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-1": scram.SHA1, "SCRAM-SHA-256": scram.SHA256}[mechanism]
	client, err := hash.NewClient(name, password, "")
	if err != nil {
		t.Fatal(err)
	}
	conversation, server := client.NewConversation(), f.BeginSCRAM(mechanism, func(string) error { return nil })
	message := ""
	for {
		next, err := conversation.Step(message)
		if err != nil {
			return nil
		}
		if conversation.Done() {
			t.Fatal("the client is done, and the server is not")
		}
		response, person, done := server.Next([]byte(next))
		message = string(response)
		if done {
			if _, err := conversation.Step(message); (err == nil) != (person != nil) {
				t.Errorf("the client has %v, the server %v", err, person)
			}
			return person
		}
	}
}

func TestLogin(t *testing.T) {
	path := filepath.Join(t.TempDir(), "accounts")
	named, err := New("Bertha.Östlich", "pässword with spaces ", nil, "  Bertha   Östlich ")
	if err != nil {
		t.Fatal(err)
	}
	write(t, path, "\ufeff# people", newAccount(t, "ann", "secret", "staff", "teachers").String()+"\r", "", "  "+named.String())
	f, err := Open(path, identity.FixedKeys([]byte("key")))
	if err != nil {
		t.Fatal(err)
	}
	ann := &rights.Person{Method: "account", ID: "ann", Name: "ann", Groups: []string{"staff", "teachers"}}
	bertha := &rights.Person{Method: "account", ID: "bertha.östlich", Name: "Bertha Östlich"}
	ann.Salt, bertha.Salt = f.Find(ann.ID).Salt, f.Find(bertha.ID).Salt
	for _, c := range []struct {
		name, password string
		want           *rights.Person
	}{
		{"ann", "secret", ann},
		{"ANN", "secret", ann},
		{"ann", "Secret", nil},
		{"ann", "secre", nil},
		{"bert", "secret", nil},
		{"bertha.östlich", "pässword with spaces ", bertha},
		{"bertha.östlich", "secret", nil},
	} {
		for _, mechanism := range Mechanisms() {
			if d := cmp.Diff(c.want, loginBySCRAM(t, f, mechanism, c.name, c.password)); d != "" {
				t.Errorf("%s as %s: %s", mechanism, c.name, d)
			}
		}
		if d := cmp.Diff(c.want, f.Check(c.name, c.password)); d != "" {
			t.Errorf("PLAIN as %s: %s", c.name, d)
		}
	}
	if f.Check("ann", "") != nil || f.Check("", "") != nil {
		t.Error("an empty password is accepted")
	}
	if f.BeginSCRAM("SCRAM-SHA-512", nil) != nil {
		t.Error("an unknown mechanism is accepted")
	}
	if got := f.BeginSCRAM("SCRAM-SHA-1", func(string) error { return errors.New("wait") }); got != nil {
		if _, person, done := got.Next([]byte("n,,n=ann,r=abc")); person != nil || !done {
			t.Error("a throttled exchange continues")
		}
	}
}

// The first SCRAM response for an unknown name looks like that for an account, and is the same every time.
func TestUnknownNamesCannotBeEnumerated(t *testing.T) {
	path := filepath.Join(t.TempDir(), "accounts")
	write(t, path, newAccount(t, "ann", "secret").String())
	f, err := Open(path, identity.FixedKeys([]byte("key")))
	if err != nil {
		t.Fatal(err)
	}
	first := func(name string) string {
		response, _, _ := f.BeginSCRAM("SCRAM-SHA-256", func(string) error { return nil }).Next([]byte("n,,n=" + name + ",r=abc"))
		_, salt, _ := strings.Cut(string(response), ",s=")
		return salt
	}
	if a, b := first("bob"), first("BOB"); a != b || len(a) != len(first("ann")) || a == first("eve") {
		t.Errorf("%q, %q; ann has %q, eve %q", a, b, first("ann"), first("eve"))
	}
	if alike := func(name string) bool { return f.verifierOf(name, 0).Salt == f.verifierOf(name, 1).Salt }; alike("ann") != alike("bob") {
		t.Error("the salts of two mechanisms tell whether an account exists")
	}
	mac := hmac.New(sha256.New, []byte("key")) // as session tokens are signed
	mac.Write([]byte("bob"))
	if salt, _, _ := strings.Cut(first("bob"), ","); salt == base64.StdEncoding.EncodeToString(mac.Sum(nil)[:saltSize]) {
		t.Error("the salt gives away a signature by the node's key")
	}
}

func TestSetReplacesAccounts(t *testing.T) {
	path := filepath.Join(t.TempDir(), "accounts")
	write(t, path, newAccount(t, "ann", "secret").String())
	f, err := Open(path, nil)
	if err != nil {
		t.Fatal(err)
	}
	bob := newAccount(t, "bob", "secret").String()
	if changed, err := f.Set(bob); !changed || err != nil || f.Find("ann") != nil || f.Find("bob") == nil {
		t.Errorf("%v, %v, %v, %v", changed, err, f.Find("ann"), f.Find("bob"))
	}
	if changed, err := f.Set(bob); changed || err != nil {
		t.Errorf("unchanged text: %v, %v", changed, err)
	}
	if changed, err := f.Set("half a line"); changed || err == nil || !strings.Contains(err.Error(), "line 1") || f.Find("bob") == nil {
		t.Errorf("broken: %v, %v, %v", changed, err, f.Find("bob"))
	}
}

func TestEdit(t *testing.T) {
	ann, bob := newAccount(t, "ann", "1"), newAccount(t, "bob", "2")
	text, found, err := Edit("# people\r\n\n", "Ann", &ann)
	if err != nil || found {
		t.Fatal(found, err)
	}
	if text, _, err = Edit(text, "bob", &bob); err != nil {
		t.Fatal(err)
	}
	updated := newAccount(t, "ann", "3", "staff")
	text, found, err = Edit(text, "ANN", &updated)
	if want := "# people\r\n\n" + updated.String() + "\n" + bob.String() + "\n"; text != want || !found || err != nil {
		t.Errorf("%v, %v:\n%s\nwant\n%s", found, err, text, want)
	}
	text, found, err = Edit(text, "ann", nil)
	if want := "# people\r\n\n" + bob.String() + "\n"; text != want || !found || err != nil {
		t.Errorf("%v, %v:\n%s", found, err, text)
	}
	if _, found, err := Edit(text, "eve", nil); found || err != nil {
		t.Errorf("%v, %v", found, err)
	}
}

func TestInvalidAccountsAreRejected(t *testing.T) {
	for _, c := range []struct{ name, password, group string }{
		{"", "x", ""},
		{"ann lee", "x", ""},
		{"ann@example.org", "x", ""},
		{"#ann", "x", ""},
		{"ann", "", ""},
		{"ann", strings.Repeat("x", maxCredentialBytes+1), ""},
		{"ann", "x", "a b"},
		{"ann", "x", "a,b"},
		{strings.Repeat("x", maxCredentialBytes+1), "x", ""},
		{"ann", "\x00", ""},
	} {
		groups := []string{c.group}
		if c.group == "" {
			groups = nil
		}
		if a, err := New(c.name, c.password, groups, ""); err == nil {
			t.Errorf("%.20q has an account: %.60s", c.name, a)
		}
	}
	good := newAccount(t, "ann", "x").String()
	for _, text := range []string{
		"ann", good + "\n" + good, strings.Replace(good, "$10000:", "$0:", 1), strings.Replace(good, "SCRAM-SHA-1$", "SCRAM-SHA-512$", 1), strings.Replace(good, ":", "", 1),
	} {
		if _, err := Parse(text); err == nil || !strings.HasPrefix(err.Error(), "line ") {
			t.Errorf("%.40q: %v", text, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("ann staff SCRAM-SHA-1$1:AA==$AA==:AA== SCRAM-SHA-256$1:AA==$AA==:AA== Ann")
	f.Fuzz(func(t *testing.T, text string) {
		all, err := Parse(text)
		for _, a := range all {
			if reparsed, err := Parse(a.String()); err != nil || reparsed[a.Name].String() != a.String() {
				t.Errorf("%q is read as %v, %v", a, reparsed, err)
			}
		}
		_ = err
	})
}

func TestErrorsDoNotQuoteWhatMayBeAPassword(t *testing.T) {
	if _, err := Parse("ann teachers hunter2 Ann\n"); err == nil || strings.Contains(err.Error(), "hunter2") || !strings.Contains(err.Error(), "line 1") {
		t.Errorf("got %v", err)
	}
}
