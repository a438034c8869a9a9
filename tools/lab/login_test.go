//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/fake/oidc"
	"github.com/atoll-mesh/atoll/tools/lab"
)

// teachers may open and moderate rooms, with any login method.
var teachers = map[string]any{
	"open": []string{"teachers", "Math Teachers", "Math-Teachers"}, "moderate": []string{"teachers", "Math Teachers", "Math-Teachers"}, "enter": "everybody",
}

// settingsTimeout bounds the time until changed settings apply.
const settingsTimeout = 10 * time.Second

// TestLogInAtProvider has a waiting user log in at an OpenID provider from the page, and moderate.
func TestLogInAtProvider(t *testing.T) {
	l := lab.New(t, lab.Topology{Regions: []lab.Region{{Name: "eu"}}})
	listener, err := l.Node("eu").Listen("127.0.0.1:9000")
	if err != nil {
		t.Fatal(err)
	}
	id := oidc.New(t, "http://127.0.0.1:9000")
	id.Claims = map[string]any{"name": "Ann", "groups": []string{"/teachers"}}
	go func() { _ = http.Serve(listener, id) }()
	t.Cleanup(func() { _ = listener.Close() })
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(oidc.Secret), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := l.Cluster(program(t))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Start("eu", "--login", fmt.Sprintf(`{"openid": {"name": "School", "issuer": %q, "client-id": %q, "client-secret-file": %q}, "rooms": {"moderate": "teachers"}}`,
		id.URL, oidc.ClientID, secret)); err != nil {
		t.Fatal(err)
	}
	b, err := l.Browser(l.Node("eu"), lab.BrowserOptions{Media: lab.Media{Participant: 1}, Window: lab.Window{Width: 800, Height: 600}})
	if err != nil {
		t.Fatal(err)
	}
	page, err := b.Open("http://localhost:8080/class")
	if err != nil {
		t.Fatal(err)
	}
	for _, button := range []string{"join", "log-in", "log-in-at", "join"} {
		if err := page.Click("[data-testid=" + button + "]"); err != nil {
			t.Fatal(err)
		}
	}
	if err := page.Wait("document.querySelector('[data-phase=joined] [data-local] [aria-label=Moderator]')", 20*time.Second); err != nil {
		t.Fatal(err)
	}
	if shown, err := page.Texts("[data-local] bdi"); err != nil || len(shown) != 1 || shown[0] != "Ann" {
		t.Errorf("the name is %q, %v", shown, err)
	}
}

// TestLogInByEveryWay has a teacher log in on the page by each method while a guest waits: first each alone, at one node; then all at once, with the two
// at two nodes.
func TestLogInByEveryWay(t *testing.T) {
	s := newLoginLab(t)
	methods := []*loginMethod{s.accounts(), s.secret(), s.keys(), s.slapd(), s.samba(), s.openID()}
	host, guest := s.visitor(1, "eu", lab.Media{}), s.visitor(2, "us", lab.Media{})
	for k, w := range methods {
		s.writeSettings(teachers, w)
		if k == 0 {
			s.open("eu")
		} else if node := s.cluster.Member("eu"); true {
			node.Kill()
			if err := node.Restart(); err != nil {
				t.Fatal(err)
			}
		}
		s.loginScenario("alone", fmt.Sprintf("alone-%d", k), w, host, guest)
		if w.section["tokens"] != nil && len(s.keyServer.history()) > 0 {
			s.keyServer.rotate(t)
			time.Sleep(10 * time.Second) // a node fetches an unknown key at most every 10 s
			s.loginScenario("the key is a new one", "rotated", w, host, guest)
			s.keyServer.fail(true)
			s.loginScenario("the server fails", "failing", w, host, guest)
			s.keyServer.fail(false)
		}
	}
	node := s.cluster.Member("eu")
	node.Kill()
	together := append(methods[:4:4], methods[5]) // there is one directory
	s.writeSettings(teachers, together...)
	if err := node.Restart(); err != nil {
		t.Fatal(err)
	}
	s.open("us")
	for k, w := range together {
		s.loginScenario("all at once", fmt.Sprintf("together-%d", k), w, host, guest)
	}
}

// TestRulesChangeWhileTheyMeet edits the settings file of two nodes during a meeting. Each change must apply within ten
// seconds, without a restart.
func TestRulesChangeWhileTheyMeet(t *testing.T) {
	s := newLoginLab(t)
	accounts, openID := s.accounts(), s.openID()
	s.writeSettings(teachers, accounts, openID)
	s.open("eu")
	s.open("us")
	host, bob := s.visitor(1, "eu", lab.Media{}), s.visitor(2, "us", lab.Media{})
	guest := &visitor{number: 3, home: "us", browser: bob.browser, device: true}
	s.requestJoin(host, "rules", "")
	s.logIn(host, openID)
	s.awaitJoined(host)
	s.requestJoin(guest, "rules", "")
	s.awaitJoined(guest)
	s.requestJoin(bob, "rules", "")
	s.awaitJoined(bob)
	s.click(bob, "[data-testid=more]", "[data-testid=do-log-in]")
	s.submitPassword(bob, "bob", "geheim")
	s.awaitVideo(host, bob, guest)
	if s.homeOf(host, "rules") == s.homeOf(guest, "rules") {
		t.Error("the two are at one node")
	}
	rule := func(key string, groups ...string) map[string]any {
		changed := maps.Clone(teachers)
		changed[key] = groups
		return changed
	}
	for _, change := range []struct {
		what  string
		rules any
		by    *visitor
		shown string // an expression that must become true in that page
	}{
		{"staff moderate", rule("moderate", "teachers", "staff"), host, fmt.Sprintf("document.querySelector('[data-endpoint=%q] [aria-label=Moderator]')", bob.endpoint)},
		{"staff moderate no more", teachers, host, fmt.Sprintf("!document.querySelector('[data-endpoint=%q] [aria-label=Moderator]')", bob.endpoint)},
		{"guests are out", rule("enter", "users"), guest, "!document.querySelector('[data-phase=joined]')"},
	} {
		s.writeSettings(change.rules, accounts, openID)
		started := time.Now()
		if err := change.by.page.Wait(change.shown, settingsTimeout); err != nil {
			texts, _ := change.by.page.Texts("body")
			t.Errorf("%s: %v; the page says %q", change.what, err, texts)
		}
		t.Logf("%s after %.1f s", change.what, time.Since(started).Seconds())
	}
	s.awaitVideo(host, bob)
}

// loginScenario has a guest wait while a host logs in, moderates and logs out.
func (s *loginLab) loginScenario(when, room string, w *loginMethod, host, guest *visitor) {
	s.Helper()
	started := time.Now()
	steps := ""
	step := func(what string) { steps += fmt.Sprintf("%s %.1f s, ", what, time.Since(started).Seconds()) }
	s.requestJoin(guest, room, "")
	s.awaitVisible(guest, "[data-testid=waiting]")
	step("guest waits")
	if w.token != nil {
		s.requestJoin(host, room, "?jwt="+w.token())
	} else {
		s.requestJoin(host, room, "")
		s.logIn(host, w)
	}
	s.awaitJoined(host)
	step("host in")
	s.awaitJoined(guest)
	s.awaitVideo(host, guest)
	step("both see each other")
	if len(s.cluster.Members) > 1 && s.homeOf(host, room) == s.homeOf(guest, room) {
		s.Error("the two are at one node")
	}
	s.mute(host, guest)
	step("host mutes")
	mark := fmt.Sprintf("[data-endpoint=%q] [aria-label=Moderator]", host.endpoint)
	s.awaitVisible(guest, mark)
	s.click(host, "[data-testid=more]", "[data-testid=do-logged-in]", "[data-testid=log-out]")
	s.awaitTrue(guest, fmt.Sprintf("!document.querySelector(%q)", mark))
	step("logged out")
	s.leave(host)
	s.leave(guest)
	s.Logf("| %s, %s | %s", w.name, when, strings.TrimSuffix(steps, ", "))
}

// requestJoin opens a room's link and clicks Join.
func (s *loginLab) requestJoin(v *visitor, room, query string) {
	s.Helper()
	var err error
	if v.page, err = v.browser.Open(fmt.Sprintf(`https://%s/%s%s#userInfo.displayName=%%22%s%%22`, zoneName, room, query, name(v.number))); err != nil {
		s.Fatal(err)
	}
	s.click(v, "[data-testid=join]")
}

// logIn logs in from the waiting screen.
func (s *loginLab) logIn(v *visitor, w *loginMethod) {
	s.Helper()
	s.click(v, "[data-testid=log-in]")
	if !w.provider {
		s.submitPassword(v, w.user, w.password)
		return
	}
	s.atProvider(v, w)
	s.click(v, "[data-testid=join]")
}

// atProvider follows the redirect to the provider and back to the room.
func (s *loginLab) atProvider(v *visitor, w *loginMethod) {
	s.Helper()
	s.click(v, "[data-testid=log-in-at]")
	const form, back = "document.querySelector('[name=password]')", "document.querySelector('[data-testid=join]')"
	s.awaitTrue(v, form+" || "+back)
	known := false // the provider remembers the browser
	if err := v.page.Eval("!"+form, &known); err != nil {
		s.Fatal(err)
	}
	if !known {
		s.fill(v, "[name=name]", w.user)
		s.fill(v, "[name=password]", w.password)
		s.click(v, "button")
	}
	s.awaitTrue(v, back)
}

// submitPassword fills in the login dialog.
func (s *loginLab) submitPassword(v *visitor, user, password string) {
	s.Helper()
	s.fill(v, "[data-testid=log-in-name]", user)
	s.fill(v, "[data-testid=log-in-password]", password)
	s.click(v, "[data-testid=log-in-send]")
}

func (s *loginLab) fill(v *visitor, selector, text string) {
	s.Helper()
	if err := v.page.Fill(selector, text); err != nil {
		s.Fatalf("%v: %v", v, err)
	}
}

// mute has a host mute a participant from the tile's menu.
func (s *loginLab) mute(host, other *visitor) {
	s.Helper()
	if err := host.page.Press(fmt.Sprintf("[data-endpoint=%q] [data-testid=menu]", other.endpoint), "Enter"); err != nil {
		s.Fatal(err)
	}
	s.click(host, ".menu:popover-open [data-testid=do-mute]")
	s.awaitVisible(other, "[data-testid=mute][aria-pressed=true]")
}

func (s *loginLab) click(v *visitor, selectors ...string) {
	s.Helper()
	for _, one := range selectors {
		if err := v.page.Click(one); err != nil {
			s.Fatalf("%v: %v", v, err)
		}
	}
}

func (s *loginLab) awaitVisible(v *visitor, selector string) {
	s.Helper()
	s.awaitTrue(v, fmt.Sprintf("document.querySelector(%q)", selector))
}
