package tickets

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// office has three nodes that know Ann's account and let guests in. Whoever comes first moderates.
type office struct {
	*cluster
	accounts string
}

func inOffice(t *testing.T, test func(c office)) {
	c := office{accounts: testfile.Temp(t, "accounts", accountLine(t, "ann")+accountLine(t, "bob"))}
	login := fmt.Sprintf(`{"accounts": %q, "rooms": {"open": "everybody", "moderate": "everybody"}}`, c.accounts)
	inCluster(t, 3, func(_ *testing.T, nodes *cluster) {
		c.cluster = nodes
		test(c)
	}, "--login", login)
}

func accountLine(t *testing.T, name string) string {
	a, err := account.New(name, "coral reef", nil, "")
	if err != nil {
		t.Fatal(err)
	}
	return a.String() + "\n"
}

func (c office) removeAnn() {
	text, _, err := account.Remove(testfile.Text(c.T, c.accounts), "ann")
	if err != nil {
		c.T.Fatal(err)
	}
	testfile.Write(c.T, c.accounts, text)
	c.Machines[0].Node.Reload()
	time.Sleep(2 * time.Second)
}

func (c office) endSessions(method, path, body string, of *client) {
	url := c.Machines[2].URL("/api/v1/session" + path)
	response, text := c.Fetch(method, url, body, "Authorization", "Bearer "+of.jwt)
	if response.StatusCode >= http.StatusMultipleChoices {
		c.T.Fatal(text)
	}
	time.Sleep(2 * time.Second)
}

func (cl *client) asGuest() *client {
	cl.jwt = ""
	return cl
}

func TestLeaverIsRemovedWithHerSeat(t *testing.T) {
	inOffice(t, func(c office) {
		host, ann, phone := c.client("").join(0), c.logIn(0).join(1), c.logIn(0).join(0)
		host.set(ann, "role", "moderator")
		host.configure("membersonly", "1")
		host.broadcast("create-keys")
		c.want("moderator, moderator, participant", host, ann, phone)
		key := host.streamKey
		c.removeAnn()
		c.want("moderator, status 307, status 307", host, ann, phone)
		if ann.streamKey != key || host.streamKey == key {
			t.Error("the new key must reach only the host")
		}
		c.want("forbidden, forbidden", ann.copy().join(2), phone.copy().join(1))
		c.want("registration-required", ann.newTab().asGuest().join(2))
		host.configure("membersonly", "0")
		back := ann.newTab().asGuest().join(1)
		c.want("participant", back)
		host.leave() // another node that has seen her becomes the sequencer
		c.terminate(c.Machines[0])
		time.Sleep(5 * time.Second)
		if !back.inside() {
			t.Error("the guest is removed too")
		}
	})
}

func TestAbsentLeaverLosesHerSeatAfterARestart(t *testing.T) {
	inOffice(t, func(c office) {
		ann, guest := c.logIn(0).join(0), c.client("").join(1)
		ann.set(guest, "affiliation", "owner")
		ann.leave()
		c.restart()
		guest.join(2)
		c.removeAnn()
		c.want("moderator, participant", guest, ann.newTab().asGuest().join(0))
	})
}

func TestNewPasswordEndsTheRolesOfASeat(t *testing.T) {
	inOffice(t, func(c office) {
		host, thief, absent := c.client("").join(0), c.logIn(0).join(1), c.logIn(0).join(2)
		host.set(thief, "role", "moderator")
		host.set(absent, "affiliation", "admin")
		absent.leave()
		c.endSessions(http.MethodPost, "/password", `{"password":"coral reef","new_password":"sandy beach"}`, thief)
		c.want("participant, participant", thief, absent.newTab().asGuest().join(2))
		host.set(thief, "role", "moderator")
		c.terminate(c.Machines[0])
		time.Sleep(5 * time.Second)
		c.want("moderator", thief)
	})
}

func TestOnlyALogoutEverywhereEndsAFoundersRole(t *testing.T) {
	for path, want := range map[string]string{"": "moderator, participant", "/all": "participant, moderator"} {
		inOffice(t, func(c office) {
			ann, guest := c.logIn(0).join(0), c.client("").join(1)
			c.endSessions(http.MethodDelete, path, "", ann)
			c.want(want, ann, guest)
		})
	}
}
