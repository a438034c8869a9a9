//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestStockClientLogsIn has a teacher log in with lib-jitsi-meet, by each method at once, while a guest at another node waits with it.
func TestStockClientLogsIn(t *testing.T) {
	library := stock(t)
	s := newLoginLab(t)
	methods := []*loginMethod{s.accounts(), s.secret(), s.keys()}
	alone := len(methods)
	methods = append(methods, s.slapd(), s.openID())
	s.writeSettings(teachers, methods[:alone]...) // clients prefer other mechanisms (SASL) when there is no directory
	s.open("eu")
	s.open("us")
	host, guest := s.visitor(1, "eu", lab.Media{}), s.visitor(2, "us", lab.Media{})
	for k, w := range methods {
		if k == alone {
			s.writeSettings(teachers, methods...)
			time.Sleep(settingsTimeout)
		}
		s.stockLoginScenario(library, fmt.Sprintf("stock-%d", k), w, host, guest)
	}
}

// stockLoginScenario is loginScenario with lib-jitsi-meet.
func (s *loginLab) stockLoginScenario(library, room string, w *loginMethod, host, guest *visitor) {
	s.Helper()
	started := time.Now()
	steps := ""
	step := func(what string) { steps += fmt.Sprintf("%s %.1f s, ", what, time.Since(started).Seconds()) }
	const closed = "CONFERENCE_FAILED conference.authenticationRequired"
	open := func(v *visitor, token string) {
		s.openStock(v, library, fmt.Sprintf("https://%s.%s", s.cluster.Member(v.home).Name, zoneName), room, token)
	}
	open(guest, "")
	s.awaitEvent(guest, closed)
	step("guest waits")
	switch {
	case w.token != nil:
		open(host, w.token())
	case w.provider:
		open(host, s.tokenOf(host, w))
	default:
		open(host, "")
		s.awaitEvent(host, closed)
		for _, try := range [][2]string{{"falsch", "not logged in: connection.passwordRequired"}, {w.password, "logged in"}} {
			s.evalAsync(host, fmt.Sprintf("void stock.login(%q, %q)", w.user, try[0]))
			s.awaitEvent(host, try[1])
		}
		s.evalAsync(host, "stock.conference.join()") // as Jitsi Meet does after the log-in
	}
	s.awaitStock(host)
	step("host in")
	s.evalAsync(guest, "stock.conference.join()") // as it does every few seconds
	s.awaitStock(guest)
	s.awaitVideo(host, guest)
	step("both see each other")
	if s.homeOf(host, room) == s.homeOf(guest, room) {
		s.Error("the two are at one node")
	}
	s.awaitTrue(host, "stock.conference.isModerator()")
	s.awaitTrue(guest, "!stock.conference.isModerator()")
	s.evalAsync(host, fmt.Sprintf("stock.conference.muteParticipant(%q)", guest.endpoint))
	s.awaitTrue(guest, "stock.conference.getLocalAudioTrack().isMuted()")
	step("host mutes")
	if w.password != "" && !w.provider { // otherwise the token identifies the client until it leaves
		s.evalAsync(host, "new Promise((done) => stock.conference.xmpp.moderator.logout(done))")
		s.awaitTrue(host, "!stock.conference.isModerator()")
		step("logged out")
	}
	for _, v := range []*visitor{host, guest} {
		s.evalAsync(v, "stock.conference.leave()")
		if err := v.page.Close(); err != nil {
			s.Fatal(err)
		}
	}
	s.Logf("| %s, lib-jitsi-meet | %s", w.name, strings.TrimSuffix(steps, ", "))
}

// tokenOf returns the #jwt token of the redirect from a provider.
func (s *loginLab) tokenOf(v *visitor, w *loginMethod) (pass string) {
	s.Helper()
	s.requestJoin(v, "pass", "")
	s.click(v, "[data-testid=log-in]")
	s.atProvider(v, w)
	if err := v.page.Eval("JSON.parse(sessionStorage.getItem('atoll.token'))[1]", &pass); err != nil {
		s.Fatal(err)
	}
	if err := v.page.Close(); err != nil {
		s.Fatal(err)
	}
	return pass
}

// evalAsync evaluates an expression in a page, and awaits its promise.
func (s *loginLab) evalAsync(v *visitor, expression string) {
	s.Helper()
	if err := v.page.Eval(expression, nil); err != nil {
		s.Fatalf("%v: %v", v, err)
	}
}

func (s *loginLab) awaitTrue(v *visitor, expression string) {
	s.Helper()
	if err := v.page.Wait(expression, 20*time.Second); err != nil {
		s.Fatalf("%v: %v", v, err)
	}
}

// awaitEvent waits until a stock client has recorded an event.
func (s *loginLab) awaitEvent(v *visitor, what string) {
	s.Helper()
	if err := v.page.Wait(fmt.Sprintf("stock.events.some((e) => e.what.startsWith(%q))", what), 20*time.Second); err != nil {
		s.logStockEvents(v, time.Time{})
		s.Fatal(err)
	}
}
