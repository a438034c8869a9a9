package muc

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// withUsers makes hosts of those who have logged in. bob and carol are two devices of one user, and mallory is a guest.
func withUsers() (map[string]string, func(*Config)) {
	users := map[string]string{alice: "ann", bob: "ben", carol: "ben"}
	return users, func(c *Config) {
		withRecorder(c)
		c.Recorder.Link = func(_ time.Time, _, holder string) recording.Link { return recording.Link{Token: holder} }
		c.Rights = func(jid string) (Rights, bool) {
			return Rights{Open: true, Enter: true, Host: users[jid] != "", Follower: users[jid] == "", User: users[jid]}, true
		}
	}
}

func (f *fixture) administer(from, target, change string) {
	f.t.Helper()
	f.now = f.now.Add(time.Second)
	f.send(from, `<iq type="set" id="a" to="%s"><query xmlns="%s"><item jid="%s" %s/></query></iq>`, roomJID, nsAdmin, bareJID(target), change)
	if got := f.last[from]; got.Attr("type") != "result" {
		f.t.Fatalf("%s: %s", change, got.Bytes())
	}
}

func (f *fixture) wantInside(when, jid string, want bool) {
	f.t.Helper()
	if _, got := f.room.OccupantByJID(jid); got != want {
		f.t.Errorf("%s, %s is inside: %t", when, nickOf(jid), got)
	}
}

func (f *fixture) createKeys() {
	f.send(alice, `<message to="broadcast.meet.test"><broadcast xmlns="%s" action="create-keys"/></message>`, webcast.Namespace)
}

func TestBanFollowsTheUser(t *testing.T) {
	for _, dodge := range []string{"staying", "leaving", "logging out"} {
		t.Run(dodge, func(t *testing.T) {
			users, login := withUsers()
			f := newFixture(t, login)
			f.join(alice, bob, carol, mallory)
			f.createKeys()
			switch dodge {
			case "leaving":
				f.take(f.room.Remove(f.now, bob, ByItself))
			case "logging out":
				delete(users, bob)
				f.take(f.room.RefreshRights(f.now, bob))
			}
			f.administer(alice, bob, `affiliation="outcast"`)
			f.wantInside("after the ban", carol, false)
			hasKeys := func(s string) bool { return strings.Contains(s, "json-message") }
			if slices.ContainsFunc(f.inbox[carol], hasKeys) || !slices.ContainsFunc(f.inbox[alice], hasKeys) {
				t.Errorf("the new keys must go to the host alone: %q", f.inbox)
			}
			f.enter(carol, nickOf(carol), "", "")
			f.wantInside("after another join", carol, false)

			f.wantInside("as a guest", mallory, true)
			users[mallory] = "ben"
			f.take(f.room.RefreshRights(f.now, mallory))
			f.wantInside("after logging in", mallory, false)

			f.administer(alice, bob, `affiliation="none"`)
			f.enter(carol, nickOf(carol), "", "")
			f.wantInside("after the ban was lifted", carol, true)
		})
	}
}

func TestRemovalReplacesTheKeysThatWereKnown(t *testing.T) {
	for _, c := range []struct {
		name, actor, target string
		roles               []string // that the target had
		replaced            bool
	}{
		{"a guest", alice, mallory, nil, false},
		{"a moderator", alice, mallory, []string{"moderator"}, true},
		{"a former moderator", alice, mallory, []string{"moderator", "participant"}, true},
		{"a host", alice, bob, nil, true},
		{"one's other device", carol, bob, nil, false},
	} {
		for _, removal := range []string{`role="none"`, `affiliation="outcast"`} {
			_, login := withUsers()
			f := newFixture(t, login)
			f.join(alice, bob, carol, mallory)
			f.createKeys()
			before := f.room.state.clone()
			for _, role := range c.roles {
				f.administer(c.actor, c.target, fmt.Sprintf("role=%q", role))
			}
			f.room.roster.departed, f.room.sequencer.noted = nil, notedKeys{} // as at a new sequencer
			f.administer(c.actor, c.target, removal)
			f.wantInside(c.name, c.actor, true)
			stream, viewer := webcast.StreamKey(before) != webcast.StreamKey(f.room.state.values), webcast.ViewerKey(before) != webcast.ViewerKey(f.room.state.values)
			if stream != c.replaced || viewer != c.replaced {
				t.Errorf("%s for %s replaces the stream key: %t, the viewer key: %t", removal, c.name, stream, viewer)
			}
		}
	}
}

func TestRemovalRevokesOnlyThatPersonsLinks(t *testing.T) {
	_, login := withUsers()
	f := newFixture(t, login)
	f.join(alice, bob)
	f.jibri(alice, startFile)
	f.turnOn(recording.File)
	var revoked []string
	isRevoked := func(link string) bool {
		return slices.ContainsFunc(revoked, func(holder string) bool { return strings.Contains(link, holder) })
	}
	link := func(jid string) string { return f.last[jid].Child("*", "json-message").Text }
	hosts := link(alice)
	for range 2 {
		given := link(bob)
		if isRevoked(given) {
			t.Error("whoever returns gets a revoked link")
		}
		f.administer(alice, bob, `role="none"`)
		for _, e := range f.other {
			if e, ok := e.(LinksRevoked); ok {
				revoked = append(revoked, e.Holder)
			}
		}
		if !isRevoked(given) || isRevoked(hosts) {
			t.Errorf("revoked %q; the removed has %s, the host %s", revoked, given, hosts)
		}
		f.enter(bob, nickOf(bob), "", "")
	}
}

func TestBanOutlastsARotationOfTheSecret(t *testing.T) {
	_, login := withUsers()
	rotated := false
	f := newFixture(t, login, func(c *Config) {
		before := c.Rights
		c.Rights = func(jid string) (Rights, bool) {
			rights, on := before(jid)
			if rotated && rights.User != "" {
				rights.User, rights.Aliases = "new "+rights.User, []string{rights.User}
			}
			return rights, on
		}
	})
	f.join(alice, bob)
	rotated = true
	f.join(carol)
	f.administer(alice, bob, `affiliation="outcast"`)
	f.wantInside("after the ban of the other device", carol, false)
	f.enter(carol, nickOf(carol), "", "")
	f.wantInside("after another try", carol, false)
}

func TestBanOfAFormerPseudonymHolds(t *testing.T) {
	_, login := withUsers()
	f := newFixture(t, login, func(c *Config) {
		before := c.Rights
		c.Rights = func(jid string) (Rights, bool) {
			rights, on := before(jid)
			if jid == carol {
				rights.FormerUser = rights.User
				rights.User = "new"
			}
			return rights, on
		}
	})
	f.join(alice, bob)
	f.administer(alice, bob, `affiliation="outcast"`)
	f.enter(carol, nickOf(carol), "", "")
	f.wantInside("after the ban", carol, false)
}

func TestHostCannotMakeItsRoleOutlastItsRight(t *testing.T) {
	for _, grant := range []string{`affiliation="owner"`, `role="moderator"`} {
		users, login := withUsers()
		f := newFixture(t, login)
		f.join(alice, bob)
		f.administer(bob, bob, grant)
		delete(users, bob)
		f.take(f.room.RefreshRights(f.now, bob))
		o, _ := f.room.OccupantByJID(bob)
		if o.Moderator() {
			t.Errorf("a former host moderates by %s", grant)
		}
	}
}
