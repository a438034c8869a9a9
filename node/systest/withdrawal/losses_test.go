package withdrawal

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func (w *world) removeAccount() func() {
	before := testfile.Text(w.T, w.accounts)
	after, _, err := account.Remove(before, "ann")
	w.must(err)
	w.writeAccounts(after)
	return func() {
		line := regexp.MustCompile(`(?m)^ann .*\n`).FindString(before)
		w.writeAccounts(testfile.Text(w.T, w.accounts) + line)
		w.requireLogin()
	}
}

// requireLogin shows that what is refused next is not refused for lack of a login.
func (w *world) requireLogin() {
	time.Sleep(2 * time.Second)
	if !w.there.Accepts(w.logInAnn()) {
		w.T.Fatal("nobody can log in as ann")
	}
}

func (w *world) removeUser() func() {
	user := fmt.Sprintf(`{"person": %q}`, w.method+"ann")
	w.admin.Must("", "POST users/remove", user, nil)
	return func() {
		w.admin.Must("", "POST users/readmit", user, nil)
		w.requireLogin()
	}
}

// reuseName leaves the node no time to see the file without the name.
func (w *world) reuseName() func() {
	text, _, err := account.Remove(testfile.Text(w.T, w.accounts), "ann")
	w.must(err)
	testfile.Write(w.T, w.accounts, text)
	w.putAccount("ann", password, "teachers")
	w.requireLogin()
	return nil
}

func (w *world) changePassword() func() {
	w.password = "battery staple"
	change := fmt.Sprintf(`{"password": %q, "new_password": %q}`, password, w.password)
	w.here.Must(w.ann, "POST session/password", change, nil)
	return func() {
		w.password = password
		w.putAccount("ann", password, "teachers")
	}
}

func (w *world) logOutEverywhere() func() {
	w.here.Must(w.logInAnn(), "DELETE session/all", "", nil)
	return w.requireLogin
}

func (w *world) loseGroup() func() {
	move := func(from, to string) {
		w.writeAccounts(strings.ReplaceAll(testfile.Text(w.T, w.accounts), from, to))
	}
	move("teachers", "pupils")
	return func() { move("pupils", "teachers") }
}

// apply publishes settings, in which /secret is a file, and returns their rollback.
func (w *world) apply(text string) func() {
	files := map[string][]byte{"/secret": []byte(tokenSecret)}
	body, err := json.Marshal(map[string]any{"settings": text + "\n", "files": files})
	w.must(err)
	w.admin.Must("", "POST settings/apply", string(body), nil)
	return func() { w.admin.Must("", "POST settings/rollback", "", nil) }
}

func applyRule(rule string) func(*world) func() {
	return func(w *world) func() { return w.apply(fmt.Sprintf("login: {"+rules+"}", rule)) }
}

func (w *world) removeIssuer() func() {
	return w.apply("login: {tokens: {issuer: other, secret-file: /secret}}")
}

func (w *world) removeAPIKey() func() { return w.apply("api-keys-file: /secret") }

func (w *world) expireToken() func() {
	const leeway = time.Minute
	time.Sleep(briefLifetime + leeway)
	return w.requireLogin
}

func (w *world) leaveDirectory() func() {
	w.directory.Set(ldap.Entry{DN: ldap.Base})
	time.Sleep(recheck)
	return func() {
		w.directory.Set(ldap.Entry{DN: ldap.Base}, annsEntry)
		time.Sleep(recheck)
	}
}

func (w *world) stayAway() func() {
	w.apply("login: {dormant-after: 30s}")
	time.Sleep(40 * time.Second)
	return w.requireLogin
}

func (w *world) removeCoHost() func() {
	w.here.Must(w.bob, "PATCH "+w.bobs.Route(), `{"co_hosts": []}`, nil)
	return func() { w.here.Must(w.bob, "PATCH "+w.bobs.Route(), `{"co_hosts": ["ann"]}`, nil) }
}

// toBothRooms sends a request in which %s is the route of a room.
func (w *world) toBothRooms(bearer, request, body string) {
	for _, r := range []*room{w.running, w.later} {
		w.here.Must(bearer, fmt.Sprintf(request, r.Route()), body, nil)
	}
}

func (w *world) replaceOwner() func() {
	w.toBothRooms(apiKey, "PATCH %s", `{"owner": "account:bob"}`)
	return func() { w.toBothRooms(apiKey, "PATCH %s", `{"owner": "account:ann"}`) }
}

func revoke(keys string) func(*world) func() {
	return func(w *world) func() {
		w.toBothRooms(w.ann, "POST %s/revoke", `{"keys": [`+keys+`]}`)
		return nil
	}
}

func (w *world) revokeRecordingLinks() func() {
	w.here.Must(w.ann, "POST owned-recordings/"+w.recording+"/links", `{"revoke_others": true}`, nil)
	return nil
}

func (w *world) rename() func() {
	w.toBothRooms(w.ann, "PATCH %s", `{"name": ""}`)
	w.later.Name = w.here.Show(w.ann, w.later.Room).Name
	return nil
}

func (w *world) deleteRooms() func() {
	w.toBothRooms(w.ann, "DELETE %s", "")
	return nil
}
