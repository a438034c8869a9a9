package login

import (
	"net/http"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

type listTrail chan audit.Entry

func (l listTrail) Record(entries ...audit.Entry) {
	for _, e := range entries {
		l <- e
	}
}

func TestOIDCLoginIsAudited(t *testing.T) {
	s, trail := newSite(t), make(listTrail, 9)
	s.service.SetTrail(trail)
	open(t, browser(t, 9), s.url+"/api/v1/login/school?room=demo")
	if status, _, _ := open(t, browser(t, 9), s.url+"/api/v1/login/school/callback?state=x"); status != http.StatusBadRequest || len(trail) != 2 {
		t.Fatalf("status %d, %d entries", status, len(trail))
	}
	if e := <-trail; e.Action != audit.Login || e.Outcome != "" || !strings.HasPrefix(e.Actor.Label(), "openid:") || e.Actor.Address != "127.0.0.1" {
		t.Errorf("the login is %+v", e)
	}
	if e := <-trail; e.Outcome != audit.Refused || e.Actor.Method != "openid" || e.Detail != string(rights.ProviderState) {
		t.Errorf("the refusal is %+v", e)
	}
}

func TestTagNamesItsUserOnlyToNodesAndInItsRoom(t *testing.T) {
	old, next := identity.NewSecret(), identity.NewSecret()
	keyring := identity.NewKeyring(old)
	s := New("localhost", keyring, nil)
	ann := &rights.Person{Method: "account", ID: "ann"}
	tag := s.tagOf(ann, "demo")
	if tag != s.tagOf(ann, "demo") || tag == s.tagOf(ann, "other") || len(tag) != len(s.tagOf(&rights.Person{Method: "account", ID: "annabelle"}, "demo")) {
		t.Error("the tag changes, links rooms, or tells the length of a name")
	}
	keyring.Set(next, old)
	if got := s.ReadTag(tag, "demo"); got != audit.Person(ann) {
		t.Errorf("got %+v", got)
	}
	for _, unreadable := range []audit.Party{s.ReadTag(tag, "other"), s.ReadTag(tag[:20], "demo"), s.ReadTag("!", "demo")} {
		if unreadable != (audit.Party{Kind: audit.User}) {
			t.Errorf("got %+v", unreadable)
		}
	}
}
