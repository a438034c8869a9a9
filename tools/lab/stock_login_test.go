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
	s := newSchool(t)
	ways := []*way{s.accounts(), s.secret(), s.keys()}
	alone := len(ways)
	ways = append(ways, s.slapd(), s.openID())
	s.allow(teachers, ways[:alone]...) // clients prefer other mechanisms (SASL) when there is no directory
	s.open("eu")
	s.open("us")
	host, guest := s.visitor(1, "eu", lab.Media{}), s.visitor(2, "us", lab.Media{})
	for k, w := range ways {
		if k == alone {
			s.allow(teachers, ways...)
			time.Sleep(inEffect)
		}
		s.stockLesson(library, fmt.Sprintf("stock-%d", k), w, host, guest)
	}
}

// stockLesson is lesson with lib-jitsi-meet.
func (s *school) stockLesson(library, room string, w *way, host, guest *visitor) {
	s.Helper()
	began := time.Now()
	steps := ""
	step := func(what string) { steps += fmt.Sprintf("%s %.1f s, ", what, time.Since(began).Seconds()) }
	const closed = "CONFERENCE_FAILED conference.authenticationRequired"
	open := func(v *visitor, token string) {
		s.openStock(v, library, fmt.Sprintf("https://%s.%s", s.cluster.Member(v.home).Name, zoneName), room, token)
	}
	open(guest, "")
	s.noted(guest, closed)
	step("guest waits")
	switch {
	case w.token != nil:
		open(host, w.token())
	case w.provider:
		open(host, s.passOf(host, w))
	default:
		open(host, "")
		s.noted(host, closed)
		for _, try := range [][2]string{{"falsch", "not logged in: connection.passwordRequired"}, {w.password, "logged in"}} {
			s.does(host, fmt.Sprintf("void stock.login(%q, %q)", w.user, try[0]))
			s.noted(host, try[1])
		}
		s.does(host, "stock.conference.join()") // as Jitsi Meet does after the log-in
	}
	s.awaitStock(host)
	step("host in")
	s.does(guest, "stock.conference.join()") // as it does every few seconds
	s.awaitStock(guest)
	s.met(host, guest)
	step("both see each other")
	if s.homeOf(host, room) == s.homeOf(guest, room) {
		s.Error("the two are at one node")
	}
	s.shows(host, "stock.conference.isModerator()")
	s.shows(guest, "!stock.conference.isModerator()")
	s.does(host, fmt.Sprintf("stock.conference.muteParticipant(%q)", guest.endpoint))
	s.shows(guest, "stock.conference.getLocalAudioTrack().isMuted()")
	step("host mutes")
	if w.password != "" && !w.provider { // else the token says who it is until the client leaves
		s.does(host, "new Promise((done) => stock.conference.xmpp.moderator.logout(done))")
		s.shows(host, "!stock.conference.isModerator()")
		step("logged out")
	}
	for _, v := range []*visitor{host, guest} {
		s.does(v, "stock.conference.leave()")
		if err := v.page.Close(); err != nil {
			s.Fatal(err)
		}
	}
	s.Logf("| %s, lib-jitsi-meet | %s", w.name, strings.TrimSuffix(steps, ", "))
}

// passOf returns the token that the way back from a provider has, as #jwt.
func (s *school) passOf(v *visitor, w *way) (pass string) {
	s.Helper()
	s.come(v, "pass", "")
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

// does has a page run an expression, and waits for its promise.
func (s *school) does(v *visitor, expression string) {
	s.Helper()
	if err := v.page.Eval(expression, nil); err != nil {
		s.Fatalf("%v: %v", v, err)
	}
}

// shows waits until an expression is true.
func (s *school) shows(v *visitor, expression string) {
	s.Helper()
	if err := v.page.Wait(expression, 20*time.Second); err != nil {
		s.Fatalf("%v: %v", v, err)
	}
}

// noted waits until a stock client has noted something.
func (s *school) noted(v *visitor, what string) {
	s.Helper()
	if err := v.page.Wait(fmt.Sprintf("stock.events.some((e) => e.what.startsWith(%q))", what), 20*time.Second); err != nil {
		s.tell(v, time.Time{})
		s.Fatal(err)
	}
}
