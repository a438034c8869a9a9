package login

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login/logout"
	"github.com/atoll-mesh/atoll/node/login/people"
	"github.com/atoll-mesh/atoll/node/login/people/profile"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
)

func deployWithPeople(t *testing.T, settings string) *deployment {
	t.Helper()
	d, log := newDeployment(t), slog.New(slog.DiscardHandler)
	folder, err := data.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = folder.Close() })
	records, err := table.Open(table.Config{Folder: folder, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	d.SetLogouts(logout.Open(logout.Config{Table: records, IsComplete: func() bool { return true }, Log: log}))
	d.SetPeople(people.Open(people.Config{Table: records, Log: log}))
	d.load(settings)
	return d
}

func (d *deployment) stands(key string, want rights.Status) rights.Standing {
	d.t.Helper()
	s := d.Standing(key)
	if s.Status != want || (s.Person != nil) != (want == rights.Active) {
		d.t.Fatalf("%s has %+v, want the status %d", key, s, want)
	}
	return s
}

func (d *deployment) succeeds(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

const (
	annsKey   = "token:app:ann"
	annsClaim = `"context":{"user":{"id":"ann","name":"Ann Ng","email":"ann@example.org"}}`
)

func (d *deployment) showToken(claims string) (person string) {
	d.t.Helper()
	person, err := d.Identify(d.t.Context(), mint(d.t, claims))
	d.succeeds(err)
	return person
}

func TestStandingFollowsTokens(t *testing.T) {
	d := deployWithPeople(t, "login:\n"+appTokens)
	first := d.User(d.showToken(annsClaim + `,"room":"a","groups":"board","moderator":true`))
	d.stands(annsKey, rights.Unseen)
	d.stands("token:other:ann", rights.Suspended)
	d.Remember(first)
	for _, c := range [][2]string{{"b", "[board staff] true <nil>"}, {"*", "[staff] false <nil>"}} {
		d.showToken(annsClaim + `,"groups":"staff","moderator":false,"room":"` + c[0] + `"`)
		d.Remember(first)
		p := d.stands(annsKey, rights.Active).Person
		if fmt.Sprint(p.Groups, *p.Moderates, p.Scope) != c[1] {
			t.Errorf("after a token for %s: %v", c[0], p)
		}
	}
	d.load("login:\n" + appTokens + "    require: {plan: paid}\n")
	d.stands(annsKey, rights.Suspended)
	d.showToken(annsClaim + `,"plan":"paid"`)
	d.stands(annsKey, rights.Active)
}

func TestDormancy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day, byName = 24 * time.Hour, "token:app:Bob"
		d := deployWithPeople(t, "login:\n"+appTokens)
		d.Remember(d.User(d.showToken(annsClaim)))
		d.Track(byName)
		time.Sleep(90 * day)
		d.Track(byName)
		d.showToken(`"context":{"user":{"name":"ann"}}`)
		d.stands(annsKey, rights.Active)
		d.stands(byName, rights.Unseen)
		time.Sleep(2 * day)
		if !d.stands(annsKey, rights.Suspended).IsID || d.stands(byName, rights.Suspended).IsID {
			t.Error("an ID is not told from a display name")
		}
		d.showToken(annsClaim)
		d.showToken(`"context":{"user":{"name":"Bob"}}`)
		d.stands(annsKey, rights.Active)
		d.stands(byName, rights.Unseen)
		time.Sleep(900 * day)
		d.load("login:\n  dormant-after: off\n" + appTokens)
		d.stands(annsKey, rights.Active)
	})
}

func TestDismissAndReadmit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := deployWithPeople(t, "login:\n"+appTokens)
		connection := d.showToken(annsClaim)
		d.Remember(d.User(connection))
		d.succeeds(d.Dismiss(annsKey))
		tenure := d.stands(annsKey, rights.Left).Tenure
		d.succeeds(d.Dismiss(annsKey))
		got := d.may(mint(t, annsClaim), "room")
		if got != "refused" || d.Refusals(rights.UserLeft) != 1 || d.User(connection) != nil {
			t.Error("a dismissed user is not refused as such")
		}
		kept, _ := json.Marshal(d.people.Get(annsKey))
		if strings.Contains(string(kept), "ann") {
			t.Errorf("the departure keeps %s", kept)
		}
		d.succeeds(d.Readmit(annsKey))
		d.showToken(annsClaim)
		if tenure == 0 || d.stands(annsKey, rights.Active).Tenure != tenure || d.User(connection) != nil {
			t.Errorf("readmitted: %+v, was %d, connection %v", d.Standing(annsKey), tenure, d.User(connection))
		}
	})
}

func TestStandingFollowsTheProvider(t *testing.T) {
	first, moved, other := oidc.Start(t), oidc.Start(t), oidc.Start(t)
	first.Claims = object{"groups": "board", "email": "ann@example.org"}
	d := deployWithPeople(t, openidSettings(first.URL, ""))
	session, _ := d.logIn(nil)
	connection, _ := d.VerifySessionToken(session)
	key := d.User(connection).Key()
	if len(d.Known("ann@example.org")) > 0 {
		t.Error("an unverified address names the user")
	}
	moved.Claims = object{"groups": "staff", "email": "Ann@example.org", "email_verified": true}
	d.load(openidSettings(moved.URL, "    former-issuer: "+first.URL))
	d.logIn(nil)
	if d.User(connection).Groups[0] != "staff" || !slices.Equal(d.Known("ann@example.org"), []string{key}) {
		t.Errorf("after a later login, the first has %v", d.User(connection))
	}
	d.load(openidSettings(moved.URL, "    require: {hd: example.org}"))
	d.stands(key, rights.Suspended)
	d.load(openidSettings(other.URL, ""))
	if d.stands(key, rights.Suspended).Tenure != 0 || d.User(connection) != nil {
		t.Error("another issuer does not just suspend")
	}
	d.logIn(nil)
	if d.stands(key, rights.Active).Tenure == 0 || d.User(connection) != nil {
		t.Error("another issuer's user is the same person")
	}
	d.succeeds(d.Dismiss(key))
	session, page := d.logIn(nil)
	if session != "" || !strings.Contains(page, "operator has ended") {
		t.Errorf("a dismissed user sees %q", page)
	}
}

func TestTokenForFewRoomsTakesNothingAway(t *testing.T) {
	const visit = annsClaim + `,"room":"bobs","moderator":false`
	for _, isConnected := range []bool{false, true} {
		d := deployWithPeople(t, "login:\n"+appTokens)
		connection := d.showToken(visit)
		d.Track(annsKey)
		if isConnected {
			d.Remember(d.User(connection))
		}
		d.showToken(visit)
		if !d.stands(annsKey, rights.Unseen).IsID {
			t.Error("the key still passes for a display name")
		}
		d.showToken(annsClaim)
		d.stands(annsKey, rights.Active)
	}
	d := deployWithPeople(t, "login:\n"+appTokens)
	d.Remember(d.User(d.showToken(visit)))
	if !d.RightsOf(d.Standing(annsKey).Person, "anns").Host {
		t.Error("a denial for one room holds in another")
	}
}

func TestOlderTokenChangesNoRecord(t *testing.T) {
	d, now := deployWithPeople(t, "login:\n"+appTokens), time.Now().Unix()
	for _, c := range []struct {
		age                 int64
		room                string
		claim, want, writes bool
	}{
		{9000, "*", true, true, true},
		{8000, "*", false, false, true},
		{9000, "*", true, false, false},
		{9000, "a", true, false, false},
		{7000, "*", false, false, false},
		{2000, "*", false, false, true},
		{3000, "*", true, false, false},
		{1000, "*", true, true, true},
	} {
		before := d.people.Get(annsKey)
		claims := fmt.Sprintf(`,"iat":%d,"room":%q,"moderator":%t`, now-c.age, c.room, c.claim)
		d.Remember(d.User(d.showToken(annsClaim + claims)))
		after := d.people.Get(annsKey)
		if *after.Person.Moderates != c.want || (profile.Compare(before, after) != 0) != c.writes {
			t.Fatalf("%+v: %+v became %+v", c, before, after)
		}
	}
}

func TestProviderMovesAndReturns(t *testing.T) {
	first, moved := oidc.Start(t), oidc.Start(t)
	before, after := openidSettings(first.URL, ""), openidSettings(moved.URL, "")
	during := openidSettings(moved.URL, "    former-issuer: "+first.URL)
	mistyped := openidSettings(moved.URL, "    former-issuer: "+first.URL+"/typo")
	for name, steps := range map[string][]string{
		"undone":      {before, during, before},
		"undone late": {before, during, after, before},
		"newcomer":    {during, before},
		"typo":        {before, mistyped, during},
	} {
		d := deployWithPeople(t, steps[0])
		for i, settings := range steps {
			d.load(settings)
			session, _ := d.logIn(nil)
			s := d.Standing(d.holderOf(session).Key())
			if s.Tenure != 0 || (s.Status == rights.Active) == (settings == mistyped) {
				t.Errorf("%s, step %d: %+v", name, i, s)
			}
		}
	}
}

func TestConnectionOfTheLastReleaseKeepsItsKey(t *testing.T) {
	const connection = `{"method":"token","id":"ann","name":"ann","issuer":"app","scope":{"room":"*"}}`
	synctest.Test(t, func(t *testing.T) {
		for _, end := range []func(*Service, string) error{(*Service).Dismiss, (*Service).LogOutEverywhere} {
			d := deployWithPeople(t, "login:\n"+appTokens)
			p := d.User(connection)
			d.Remember(p)
			if p.Key() != annsKey || d.CheckJoin(connection) == nil || d.Standing(annsKey).IsID {
				t.Errorf("%v has %+v, and a join gets %v", p, d.Standing(annsKey), d.CheckJoin(connection))
			}
			d.succeeds(end(d.Service, annsKey))
			if d.User(connection) != nil {
				t.Error("the connection has not ended")
			}
		}
	})
}

func TestDismissalOfAnUnrecordedUser(t *testing.T) {
	for key, claims := range map[string]string{
		"token:app:kim@example.org": `"context":{"user":{"id":"7","email":"Kim@example.org"}}`,
		"token:app:Ann Ng":          `"context":{"user":{"name":"Ann Ng"}}`,
	} {
		synctest.Test(t, func(t *testing.T) {
			d := deployWithPeople(t, "login:\n"+appTokens+"  rooms: {enter: everybody}\n")
			connection := d.showToken(claims)
			d.succeeds(d.Dismiss(key))
			if d.may(mint(t, claims), "room") != "refused" || d.Rights(connection, "room").Enter {
				t.Errorf("%s stays", key)
			}
			d.showToken(annsClaim)
		})
	}
}
