package login

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func (d *deployment) connectWith(claims string) (person string) {
	d.t.Helper()
	person, err := d.Identify(d.t.Context(), mint(d.t, claims))
	if err != nil {
		d.t.Fatal(err)
	}
	return person
}

func TestJWTIsCheckedAgainAtAJoin(t *testing.T) {
	for _, c := range []struct {
		wait                  time.Duration
		secret, setting, want string
	}{
		{wait: time.Hour},
		{wait: 2 * time.Hour, want: "token_expired"},
		{secret: "another", want: "token_invalid"},
		{setting: "audience: jitsi"},
		{setting: "audience: other", want: "token_invalid"},
		{setting: "require: {staff: '*'}", want: "token_invalid"},
		{setting: "tenant: school", want: "token_invalid"},
		{setting: "check-sub: true", want: "token_invalid"},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := deploy(t, "login:\n"+appTokens)
			person := d.connectWith(fmt.Sprintf(`"aud": "jitsi", "exp": %d`, time.Now().Add(time.Hour).Unix()))
			time.Sleep(c.wait)
			d.write("token-secret", tokenSecret+c.secret)
			d.load("login:\n" + appTokens + "    " + c.setting)
			got := ""
			refusal := d.CheckJoin(person)
			if refusal != nil {
				got = refusal.Code.Name
			}
			if got != c.want || !d.Rights(person, "x").Host {
				t.Errorf("%+v: a join gets %q, and the meeting %+v", c, got, d.Rights(person, "x"))
			}
		})
	}
}

func TestSessionIsCheckedAgainAtAJoin(t *testing.T) {
	s, _ := withDirectory(t)
	for name, lapse := range map[string]func(){
		"expiry":     func() { time.Sleep(sessionTTL + time.Hour) },
		"new secret": func() { s.sessions.Keys = identity.FixedKeys(make([]byte, 32)) },
	} {
		synctest.Test(t, func(t *testing.T) {
			_, session := s.SessionToken(plain(t, s, "boss", "of the file").Person)
			person, _ := s.VerifySessionToken(session)
			before := s.CheckJoin(person)
			lapse()
			_, session = s.SessionToken(person)
			_, isRenewed := s.VerifySessionToken(session)
			if before != nil || s.CheckJoin(person) == nil || isRenewed || s.User(person) == nil {
				t.Errorf("%s: a join gets %v, then %v; renewed: %v", name, before, s.CheckJoin(person), isRenewed)
			}
		})
	}
}

func TestDisplayNameIsNoID(t *testing.T) {
	d := deploy(t, "login:\n"+appTokens)
	bob := d.connectWith(`"context": {"user": {"id": "Bob", "name": "Bob"}}`)
	namesake := d.connectWith(`"context": {"user": {"name": "Bob"}}`)
	p := d.User(namesake)
	if p.Key() != "" || p.Handles() != nil || p.LegacyKey() != d.User(bob).Key() {
		t.Errorf("the namesake is %v", p)
	}
	got, bobs := d.Rights(namesake, "x"), d.Rights(bob, "x").User
	if !got.Host || got.User == "" || got.User == bobs || got.FormerUser != bobs {
		t.Errorf("the namesake of %s has %+v", bobs, got)
	}
}
