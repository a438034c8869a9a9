package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/mapper"
)

func (r *rig) clientOf(person string) *client {
	c := r.client()
	c.SetPerson(person)
	return c
}

func (c *client) setInRoom(namespace, content string) {
	c.send(`<iq type="set" id="set" to="` + testRoom + `" xmlns="jabber:client">` +
		`<query xmlns="http://jabber.org/protocol/muc#` + namespace + `">` + content + `</query></iq>`)
	wait(time.Second)
}

func (c *client) switchLobby(on string) {
	c.setInRoom("owner", `<x xmlns="jabber:x:data" type="submit">`+
		`<field var="muc#roomconfig_membersonly"><value>`+on+`</value></field></x>`)
}

func TestExpiredTokenJoinsNothingButStays(t *testing.T) {
	withLogin(t, func(t *testing.T, r *rig, rules *rules) {
		r.serveGlances()
		rules.private.Store(true)
		host, idle := r.clientOf("ann"), r.clientOf("bea")
		host.join()
		host.switchLobby("1")
		before := idle.glance("")
		rules.expired.Store(true)
		r.rooms.RefreshRights()
		after := idle.glance("")
		if before != "1" || after != "result" {
			t.Errorf("a glance shows %s, and after the expiry %s", before, after)
		}
		for _, to := range []string{mapper.Mapper{Domain: "example.org"}.Lobby(testRoom), testRoom} {
			idle.sendJoin(to, "", "")
			wait(time.Second)
			if condition(idle.last("presence", "")) != "not-allowed" {
				t.Errorf("a join gets %s", idle.last("presence", "").Bytes())
			}
		}
		for _, to := range []string{host.leaveForBreakoutRoom(), testRoom} {
			public := mapper.Mapper{Domain: "example.org"}.Public(to)
			host.sendJoin(public, "", "")
			wait(time.Second)
			if !host.isIn(public) {
				t.Errorf("the host gets %s", host.last("presence", "").Bytes())
			}
			host.send(`<presence type="unavailable" to="` + public + `/` + string(host.id) + `" xmlns="jabber:client"/>`)
			wait(time.Second)
		}
	})
}

func TestTokenMayExpireInTheLobby(t *testing.T) {
	admit := func(host, guest *client) {
		host.setInRoom("admin", `<item affiliation="member" jid="`+bare(guest.jid)+`"/>`)
	}
	for name, c := range map[string]struct {
		letIn func(host, guest *client)
		delay time.Duration
	}{
		"admitted":  {letIn: admit},
		"lobby off": {letIn: func(host, _ *client) { host.switchLobby("0") }},
		"too late":  {letIn: admit, delay: 2 * lobbyGrace},
	} {
		withLogin(t, func(t *testing.T, r *rig, rules *rules) {
			host, guest := r.clientOf("ann"), r.clientOf("pupil")
			host.join()
			host.switchLobby("1")
			lobby := mapper.Mapper{Domain: "example.org"}.Lobby(testRoom)
			guest.sendJoin(lobby, "", "")
			wait(time.Second)
			rules.expired.Store(true)
			c.letIn(host, guest)
			guest.send(`<presence type="unavailable" to="` + lobby + `/` + string(guest.id) + `" xmlns="jabber:client"/>`)
			wait(c.delay + time.Second)
			guest.join()
			if guest.isIn(testRoom) != (c.delay == 0) {
				t.Errorf("%s: the join gets %s", name, guest.last("presence", "").Bytes())
			}
		})
	}
}
