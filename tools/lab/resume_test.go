//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// redirectSockets lets a test close a page's sockets and redirect new ones to another node, as DNS might. The page gets no
// standby socket, so that the test chooses where it resumes.
const redirectSockets = `(() => {
	const Original = window.WebSocket;
	atollLab.streams = () => atollLab.sockets.filter((s) => s.url.includes('/xmpp-websocket'));
	atollLab.detour = '';
	window.WebSocket = class extends Original {
		constructor(url, protocols) {
			const to = new URL(url);
			if (to.searchParams.has('standby')) throw new DOMException('no standby socket', 'SecurityError');
			if (to.pathname === '/xmpp-websocket' && atollLab.detour !== '') to.host = atollLab.detour;
			super(to.href, protocols);
		}
	};
})()`

// chatCount returns how many of the chat's messages contain a text.
func chatCount(text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll('[data-testid=chat-body]')].filter((b) => b.innerText.includes(%q)).length`, text)
}

// joinBy joins a visitor through the prejoin form, after running a script in its page.
func (m *mesh) joinBy(v *visitor, node *lab.Member, room, prepare string) {
	m.Helper()
	var err error
	v.page, err = v.browser.Open(fmt.Sprintf(`%s/%s#userInfo.displayName=%%22%s%%22`, node.Origin(), room, name(v.number)))
	if err != nil {
		m.Fatal(err)
	}
	const button, own = "[data-testid=join]", "document.querySelector('[data-phase=joined] [data-endpoint][data-local]')"
	for _, step := range []func() error{
		func() error { return v.page.Wait(fmt.Sprintf("document.querySelector(%q)", button), 20*time.Second) },
		func() error { return v.page.Eval(prepare, nil) },
		func() error { return v.page.Click(button) },
		func() error { return v.page.Wait(own, 20*time.Second) },
		func() error { return v.page.Eval(own+".dataset.endpoint", &v.endpoint) },
		func() error { return v.page.Eval(followRoster, nil) },
	} {
		if err := step(); err != nil {
			m.Fatal(err)
		}
	}
}

func (m *mesh) typeChat(v *visitor, text string) {
	m.Helper()
	input := m.openChat(v)
	if err := v.page.Fill(input, text); err != nil {
		m.Fatal(err)
	}
	if err := v.page.Press(input, "Enter"); err != nil {
		m.Fatal(err)
	}
	m.closeChat(v)
}

// TestResumeAnywhere cuts a page's socket and resumes it at a second node while the first is alive, then at a third
// after the second was killed. The page keeps its occupancy, missed chat and media, and nobody sees it leave.
func TestResumeAnywhere(t *testing.T) {
	m := newMesh(t, lab.Mesh())
	regions := []string{"eu", "us", "ap"}
	for _, region := range regions {
		// No page chooses another node: all nodes have the same location, and each visitor starts at its nearest.
		flags := []string{"--node-url", lab.Origin(m.lab.Node(region)), "--origins", strings.Join(m.origins, ",")}
		if _, err := m.cluster.Start(region, flags...); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	a, b := m.visitor(1, "eu", lab.Media{}), m.visitor(2, "ap", lab.Media{})
	m.joinBy(a, m.cluster.Member("eu"), "resumed", redirectSockets)
	m.enter(b, m.cluster.Member("ap"), "resumed")
	m.awaitVideo(a, b)
	m.chat("before", a, b)
	time.Sleep(3 * time.Second)
	started := time.Now()
	host := func(region string) string {
		u, err := url.Parse(m.cluster.Member(region).Origin())
		if err != nil {
			t.Fatal(err)
		}
		return u.Host
	}
	resumed := func(what string, n int) time.Time {
		m.Helper()
		m.openChat(a)
		if err := a.page.Wait(fmt.Sprintf("atollLab.streams().length >= %d && atollLab.streams().at(-1).readyState === 1 && %s === 1", n, chatCount(what)), 15*time.Second); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		at := time.Now()
		m.closeChat(a)
		return at
	}

	// Resume while the session's node is alive.
	_, control := m.gapsAround(m.people, func() {})
	_, during := m.gapsAround(m.people, func() {
		if err := a.page.Eval(fmt.Sprintf("(atollLab.detour = %q, atollLab.streams().at(-1).close())", host("us")), nil); err != nil {
			t.Error(err)
		}
		m.typeChat(b, "unread one")
		resumed("unread one", 2)
	})
	for _, problems := range m.checkFreezes(m.people, control, during, time.Second) {
		t.Error("resumed at a second node: ", problems)
	}
	status, err := m.cluster.Member("us").Room(t.Context(), "resumed")
	if err != nil {
		t.Fatal(err)
	}
	m.checkHome(status, a, "us")
	m.chat("at the second", a, b)
	m.measureSome(4*time.Second, m.people, m.checkMeeting(m.people, 10))
	m.checkRosterStable(started, a, b)

	// Resume after that node has died, from the replicated session.
	time.Sleep(2 * time.Second)
	killed := time.Now()
	if err := a.page.Eval(fmt.Sprintf("(atollLab.detour = %q, 0)", host("eu")), nil); err != nil {
		t.Fatal(err)
	}
	m.cluster.Member("us").Kill()
	m.typeChat(b, "unread two")
	back := resumed("unread two", 3)
	t.Logf("resumed and read %.1f s after the kill", back.Sub(killed).Seconds())
	time.Sleep(time.Until(back.Add(5 * time.Second)))
	m.measureSome(4*time.Second, m.people, m.checkMeeting(m.people, 10))
	if status, err = m.cluster.Member("eu").Room(t.Context(), "resumed"); err != nil {
		t.Fatal(err)
	}
	m.checkHome(status, a, "eu")
	m.chat("at the third", a, b)
	time.Sleep(time.Until(killed.Add(watchTime)))
	m.checkRosterStable(started, a, b)
	m.openChat(a)
	for _, text := range []string{"unread one", "unread two"} {
		var n int
		if err := a.page.Eval(chatCount(text), &n); err != nil || n != 1 {
			t.Errorf("%q is read %d times, %v", text, n, err)
		}
	}
}

// checkHome checks a visitor's node and endpoint in a room's status.
func (m *mesh) checkHome(status lab.RoomStatus, v *visitor, region string) {
	m.Helper()
	for _, p := range status.Participants {
		if p.ID == v.endpoint {
			if at := m.cluster.Region(p.Node); at != region {
				m.Errorf("%v is at %s, want %s", v, at, region)
			}
			return
		}
	}
	m.Errorf("%v is not in the room", v)
}
