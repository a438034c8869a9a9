//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// party is a client that hosts a meeting or attends it. Each method returns when the client shows its outcome.
type party interface {
	open()
	awaitJoined()

	setStartMuted()
	enableLobby()
	admit()
	moderateAudio()
	approveAudio(guest *visitor)
	sendToBreakoutRoom()
	joinBreakoutRoom()
	recall()
	createPoll()
	endMeeting()

	awaitLobby()
	awaitStartMuted()
	awaitModeration()
	unmuteWhenApproved()
	awaitRoom(breakout bool)
	vote()
	awaitVote()
	awaitEnd()
}

// TestStockClientHosts has lib-jitsi-meet and our page meet at different nodes, each as the host in turn. Its steps are
// the tests of jitsi-meet-torture for the lobby, starting muted, moderation, breakout rooms and the end, and a poll.
func TestStockClientHosts(t *testing.T) {
	library := stock(t)
	for _, hosting := range []string{"library", "page"} {
		t.Run(hosting, func(t *testing.T) {
			m := newMesh(t, lab.Mesh())
			for _, region := range []string{"eu", "us"} {
				if _, err := m.cluster.Start(region, "--origins", strings.Join(append(m.origins, stockOrigin), ",")); err != nil {
					t.Fatal(err)
				}
			}
			if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
				t.Fatal(err)
			}
			withLibrary, withPage := m.visitor(1, "eu", lab.Media{}), m.visitor(2, "us", lab.Media{})
			var host, guest party = stockParty{actor{m, withLibrary, m.cluster.Members[0]}, library}, pageParty{actor{m, withPage, m.cluster.Members[1]}}
			hostVisitor, guestVisitor := withLibrary, withPage
			if hosting == "page" {
				host, guest, hostVisitor, guestVisitor = guest, host, guestVisitor, hostVisitor
			}
			started := time.Now()
			defer func() {
				if withLibrary.page != nil {
					m.logStockEvents(withLibrary, started)
				}
			}()

			host.open()
			host.awaitJoined()
			host.setStartMuted()
			host.enableLobby()
			guest.open()
			guest.awaitLobby()
			host.admit()
			guest.awaitJoined()
			guest.awaitStartMuted()
			m.awaitTone(guestVisitor, hostVisitor, true)
			if m.homeOf(hostVisitor, hostedRoom) == m.homeOf(guestVisitor, hostedRoom) {
				t.Fatal("both are at one node")
			}

			host.createPoll()
			guest.vote()
			host.awaitVote()

			// The library goes on sending, because muting is the job of the application.
			host.moderateAudio()
			guest.awaitModeration()
			m.awaitTone(hostVisitor, guestVisitor, false)
			host.approveAudio(guestVisitor)
			guest.unmuteWhenApproved()
			m.awaitTone(hostVisitor, guestVisitor, true)

			host.sendToBreakoutRoom()
			guest.awaitRoom(true)
			m.awaitTone(hostVisitor, guestVisitor, false)
			host.joinBreakoutRoom()
			host.awaitRoom(true)
			m.awaitTone(guestVisitor, hostVisitor, true)
			guest.awaitStartMuted() // the room inherits the rule, and the approval
			guest.unmuteWhenApproved()
			m.awaitTone(hostVisitor, guestVisitor, true)
			host.recall()
			host.awaitRoom(false)
			guest.awaitRoom(false)
			m.awaitTone(guestVisitor, hostVisitor, true)

			host.endMeeting()
			guest.awaitEnd()
		})
	}
}

// awaitTone waits until a listener hears the speaker's tone, or does not.
func (m *mesh) awaitTone(listener, speaker *visitor, want bool) {
	m.Helper()
	for deadline := time.Now().Add(stepTimeout); ; {
		audios := m.judge(time.Second, []*visitor{listener})[0].Audios
		if want == slices.ContainsFunc(audios, func(s lab.Audio) bool { return s.Remote && s.Playing && s.Hears(speaker.number) }) {
			return
		}
		if time.Now().After(deadline) {
			m.Fatalf("%v hears %v: %v, want %v", listener, speaker, !want, want)
		}
	}
}

const (
	hostedRoom  = "hosted"
	stepTimeout = 20 * time.Second
)

// actor is a visitor who comes through a node.
type actor struct {
	m    *mesh
	v    *visitor
	node *lab.Member
}

func (a actor) check(err error) {
	a.m.Helper()
	if err != nil {
		a.m.Fatalf("%v: %v", a.v, err)
	}
}

func (a actor) await(expression string) {
	a.m.Helper()
	a.check(a.v.page.Wait(expression, stepTimeout))
}

// stockParty uses the API of lib-jitsi-meet as Jitsi Meet does.
type stockParty struct {
	actor
	library string
}

func (s stockParty) call(method string) {
	s.m.Helper()
	s.check(s.v.page.Eval("stock.conference."+method, nil))
}

func (s stockParty) awaitEvent(name, containing string) {
	s.m.Helper()
	s.await(fmt.Sprintf("stock.events.some(({ what }) => what.startsWith(%q) && what.includes(%q))", name+" ", containing))
}

const (
	stockMain     = "stock.rooms?.find((r) => r.isMainRoom)"
	stockBreakout = "stock.rooms?.find((r) => !r.isMainRoom)"
)

// sendGuest asks the other participant of a room to go to another.
func (s stockParty) sendGuest(from, to string) {
	guest := fmt.Sprintf("Object.values(%s?.participants ?? {}).find((p) => p.role !== 'moderator')", from)
	s.await(guest + " && " + to)
	s.call(fmt.Sprintf("getBreakoutRooms().sendParticipantToRoom(%s.jid, %s.jid)", guest, to))
}

func (s stockParty) open()        { s.m.openStock(s.v, s.library, s.node.Origin(), hostedRoom, "") }
func (s stockParty) awaitJoined() { s.m.awaitStock(s.v) }

func (s stockParty) setStartMuted() {
	s.await("stock.conference.isModerator()")
	s.call("setStartMutedPolicy({ audio: true, video: true })")
}

func (s stockParty) enableLobby() {
	s.call("enableLobby()")
	s.awaitEvent("MEMBERS_ONLY_CHANGED", "true")
}

func (s stockParty) admit() {
	s.awaitEvent("LOBBY_USER_JOINED", name(2))
	s.call("lobbyApproveAccess(stock.knocking)")
	s.awaitEvent("LOBBY_USER_LEFT", "")
}

func (s stockParty) moderateAudio() {
	s.call("enableAVModeration('audio')")
	s.awaitModeration()
}

func (s stockParty) approveAudio(guest *visitor) {
	s.call(fmt.Sprintf("avModerationApprove('audio', %q)", guest.endpoint))
	s.awaitEvent("AV_MODERATION_PARTICIPANT_APPROVED", name(guest.number))
}

func (s stockParty) sendToBreakoutRoom() {
	s.call("getBreakoutRooms().createBreakoutRoom('Turtles')")
	s.sendGuest(stockMain, stockBreakout)
}

func (s stockParty) joinBreakoutRoom() {
	s.check(s.v.page.Eval("stock.move("+stockBreakout+".jid)", nil))
}

func (s stockParty) recall() {
	s.sendGuest(stockBreakout, stockMain)
	s.check(s.v.page.Eval("stock.move("+stockMain+".jid)", nil))
}

func (s stockParty) createPoll() {
	s.call("getPolls().createPoll('lunch', 'Lunch?', [{ name: 'No' }, { name: 'Yes' }])")
}
func (s stockParty) endMeeting() { s.call("end()") }
func (s stockParty) awaitLobby() { s.awaitEvent("CONFERENCE_FAILED", "membersOnly") }

func (s stockParty) awaitStartMuted() {
	s.awaitEvent("START_MUTED_POLICY_CHANGED", `"audio":true,"video":true`)
}

func (s stockParty) awaitModeration() {
	s.awaitEvent("AV_MODERATION_CHANGED", `"enabled":true,"mediaType":"audio"`)
}

func (s stockParty) unmuteWhenApproved() {
	s.awaitEvent("AV_MODERATION_APPROVED", "audio")
	s.call("getLocalAudioTrack().unmute()")
}

func (s stockParty) awaitRoom(breakout bool) {
	s.await(fmt.Sprintf("stock.conference.isJoined() && stock.conference.getBreakoutRooms().isBreakoutRoom() === %t", breakout))
}

func (s stockParty) vote() {
	s.awaitEvent("POLL_RECEIVED", `"Lunch?"`)
	s.call("getPolls().answerPoll(stock.poll, [false, true])")
	s.awaitVote()
}

func (s stockParty) awaitVote() { s.awaitEvent("POLL_ANSWER_RECEIVED", "[false,true]") }
func (s stockParty) awaitEnd()  { s.awaitEvent("CONFERENCE_FAILED", "conference.destroyed") }

// pageParty clicks through our page.
type pageParty struct{ actor }

func testID(id string) string { return "[data-testid=" + id + "]" }

func (p pageParty) shows(selector string) {
	p.m.Helper()
	p.await(fmt.Sprintf("document.querySelector(%q)", selector))
}

func (p pageParty) click(ids ...string) {
	p.m.Helper()
	for _, id := range ids {
		p.shows(testID(id))
		p.check(p.v.page.Click(testID(id) + ":visible"))
	}
}

// enable checks boxes of the host controls.
func (p pageParty) enable(ids ...string) {
	p.m.Helper()
	p.click("more", "do-host")
	for _, id := range ids {
		p.click(id)
		p.shows(testID(id) + ":checked:not([aria-busy=true])")
	}
	p.click("panel-close")
}

func (p pageParty) open() { p.m.requestEntry(p.v, p.node.Origin(), hostedRoom) }

func (p pageParty) awaitJoined()   { p.m.awaitJoined(p.v) }
func (p pageParty) setStartMuted() { p.enable("start-muted-audio", "start-muted-video") }
func (p pageParty) enableLobby()   { p.enable("lobby") }
func (p pageParty) admit()         { p.click("people", "lobby-admit", "panel-close") }
func (p pageParty) moderateAudio() { p.enable("moderate-audio") }

func (p pageParty) approveAudio(guest *visitor) {
	p.click("people")
	p.check(p.v.page.Click(fmt.Sprintf("%s[data-of=%q] %s", testID("participant"), guest.endpoint, testID("menu"))))
	p.click("do-allow-audio", "panel-close")
}

func (p pageParty) sendToBreakoutRoom() {
	p.click("more", "do-breakout", "breakout-add")
	p.check(p.v.page.Fill(testID("prompt-input"), "1"))
	p.click("prompt-submit")
	p.shows(testID("breakout-join"))
	p.click("breakout-assign")
}

func (p pageParty) joinBreakoutRoom() { p.click("breakout-join") }
func (p pageParty) recall()           { p.click("breakout-recall") }

func (p pageParty) createPoll() {
	p.click("more", "do-polls", "poll-new")
	p.check(p.v.page.Fill(testID("poll-question"), "Lunch?"))
	for i, answer := range []string{"No", "Yes"} {
		p.check(p.v.page.Fill(fmt.Sprintf("%s >> nth=%d", testID("poll-answer"), i), answer))
	}
	p.click("poll-start", "poll-show-results")
}

func (p pageParty) endMeeting() { p.click("leave", "do-end", "confirm") }
func (p pageParty) awaitLobby() { p.shows(testID("lobby-waiting")) }

func (p pageParty) awaitStartMuted() {
	p.shows(testID("mute") + "[aria-pressed=true]")
	p.shows(testID("camera") + "[aria-pressed=true]")
}

func (p pageParty) awaitModeration() { p.shows(testID("mute") + "[data-locked]") }

func (p pageParty) unmuteWhenApproved() {
	p.shows(testID("mute") + ":not([data-locked])")
	p.click("mute")
}

func (p pageParty) awaitRoom(breakout bool) {
	p.await(fmt.Sprintf("document.querySelector('[data-phase=joined]') && !!document.querySelector(%q) === %t", testID("breakout-leave"), breakout))
}

func (p pageParty) vote() {
	p.click("polls")
	p.check(p.v.page.Click(testID("poll-choice") + " >> nth=1"))
	p.click("poll-vote")
	p.awaitVote()
}

func (p pageParty) awaitVote() {
	p.await(fmt.Sprintf("[...document.querySelectorAll(%q)].map((e) => e.dataset.votes).join() === '0,1'", testID("poll-result")))
	p.click("panel-close")
}

func (p pageParty) awaitEnd() { p.shows(testID("ending")) }
