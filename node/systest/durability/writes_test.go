//go:build long && linux && amd64

package durability_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

const password = "a good password"

// A write does nothing if its node has nothing to apply it to.
var (
	// timelessWrites give nothing that expires.
	timelessWrites = []func(*node){createRoom, editRoom, editRoom, revokeHostLink, deleteRoom, changeSetting}
	// tableWrites are saved by appending to the table.
	tableWrites = append([]func(*node){createRoom, logIn, logOut, revokeRecordingLinks}, timelessWrites...)
	allWrites   = slices.Concat(tableWrites, tableWrites, []func(*node){removeAccount, deleteRecording})
)

// write makes a few writes, each at any of the nodes.
func write(nodes ...*node) {
	w := nodes[0].world
	for range 3 + w.random.IntN(4) {
		pick(w, allWrites...)(pick(w, nodes...))
	}
}

// confirms reports whether a response confirms a write to a fact, which is nil for a new one.
func (n *node) confirms(step string, f *fact, r response) bool {
	subject := n.name
	if f != nil {
		subject += ": " + f.String()
	}
	if r.ok() && !n.isDoomed {
		n.step(step, "%s", subject)
		return true
	}
	n.step(step+", unconfirmed", "%s: %d %.200s", subject, r.status, r.body)
	mayBeGone := f != nil && slices.Contains(f.values[n.held[f]:], absent)
	if !n.mayRefuse && !mayBeGone {
		n.require(step, r)
	}
	return false
}

// choose returns a fact that is present as far as the node must know, or nil.
func (n *node) choose(kind string) *fact {
	facts := n.where(func(f *fact) bool { return f.kind == kind && f.values[n.held[f]] == present })
	if len(facts) == 0 {
		return nil
	}
	return pick(n.world, facts...)
}

func (w *world) children(parent *fact, kind string) []*fact {
	return w.where(func(f *fact) bool { return f.parent == parent && f.kind == kind })
}

func presence(r response) string {
	switch {
	case r.ok():
		return present
	case r.isDenial():
		return absent
	}
	return unknown
}

// door reads whether a token opens a public route.
func door(route, token string) func(*node) string {
	return func(n *node) string { return presence(n.public("GET", route, token, "")) }
}

func createRoom(n *node) { n.storeRoom(`{"title": "new"}`) }

func (n *node) storeRoom(body string) {
	r := n.public("POST", "stored-rooms", apiKey, body)
	isConfirmed := n.confirms("create a room", nil, r)
	if r.ok() {
		f := n.add(room, r.field("id"), nil, door("stored-rooms/"+r.field("id"), apiKey))
		n.wrote(isConfirmed, present, f, n.addHostLink(f, r))
		n.audited(isConfirmed, "room.create", f.id)
	}
}

func (w *world) addHostLink(room *fact, r response) *fact {
	key := r.field("keys", "host")
	return w.add(hostLink, key, room, door("stored-rooms/"+room.id, key))
}

func editRoom(n *node) {
	if f := n.choose(room); f != nil {
		n.edit(f, pick(n.world, "title", "access", "recordings_need_login"))
	}
}

func (n *node) edit(room *fact, field string) {
	id, route := room.id+" "+field, "stored-rooms/"+room.id
	// Of two concurrent edits of a room, the last release keeps one.
	if !n.claim(id) || n.hasLastRelease() && !n.claim(room.id) {
		return
	}
	values := map[string][2]any{
		"title":                 {"new", fmt.Sprint("title ", n.unique())},
		"access":                {"lobby", "login"},
		"recordings_need_login": {false, true},
	}[field]
	f := n.variable(roomField, id, room, fmt.Sprint(values[0]), func(n *node) string {
		r := n.public("GET", route, apiKey, "")
		if !r.ok() {
			return presence(r)
		}
		return r.field(field)
	})
	r := n.public("PATCH", route, apiKey, fmt.Sprintf("{%q: %#v}", field, values[1]))
	n.wrote(n.confirms("edit "+field, room, r), fmt.Sprint(values[1]), f)
}

// variable returns the fact with an ID, which it adds at the first call.
func (w *world) variable(kind, id string, parent *fact, initial string, read func(*node) string) *fact {
	if known := w.where(func(f *fact) bool { return f.id == id }); len(known) > 0 {
		return known[0]
	}
	f := w.add(kind, id, parent, read)
	f.values[0] = initial
	return f
}

func revokeHostLink(n *node) {
	f := n.choose(room)
	if f == nil || !n.claim(f.id+" links") {
		return
	}
	r := n.admin("POST", "stored-rooms/"+f.id+"/revoke", `{"keys": ["host"]}`)
	isConfirmed := n.confirms("revoke a host link", f, r)
	n.wrote(isConfirmed, absent, n.children(f, hostLink)...)
	n.audited(isConfirmed, "room.revoke", f.id)
	if isConfirmed {
		n.wrote(true, present, n.addHostLink(f, r))
	}
}

func deleteRoom(n *node) {
	if f := n.choose(room); f != nil {
		isConfirmed := n.confirms("delete a room", f, n.public("DELETE", "stored-rooms/"+f.id, apiKey, ""))
		n.wrote(isConfirmed, absent, append(n.children(f, hostLink), f)...)
		n.audited(isConfirmed, "room.delete", f.id)
	}
}

func changeSetting(n *node) {
	key := pick(n.world, "max-viewers", "max-rooms-per-owner")
	if !n.claim(key) {
		return
	}
	f := n.variable(setting, key, nil, "<nil>", func(n *node) string {
		isInForce := n.isHealthy()
		if r := n.admin("GET", "settings", ""); r.ok() && isInForce {
			return r.field("settings", key)
		}
		return unknown
	})
	value := fmt.Sprint(200 + n.unique())
	n.wrote(n.confirms("change a setting", f, n.admin("POST", "settings/apply", key+": "+value+"\n")), value, f)
}

func (n *node) authenticate(user string) response {
	return n.public("POST", "session", "", fmt.Sprintf(`{"name": %q, "password": %q}`, user, password))
}

func (w *world) addSession(r response) *fact {
	return w.add(session, r.field("token"), nil, door("session", r.field("token")))
}

func logIn(n *node) {
	if r := n.authenticate(host); n.confirms("log in", nil, r) {
		n.wrote(true, present, n.addSession(r))
	}
}

func logOut(n *node) {
	if f := n.choose(session); f != nil {
		n.wrote(n.confirms("log out", f, n.public("DELETE", "session", f.id, "")), absent, f)
	}
}

// addAccount adds an account of the first file. It is read by a session of the day, because logins are throttled.
func (w *world) addAccount(user string) *fact {
	tokens := map[int]string{}
	return w.add(userAccount, user, nil, func(n *node) string {
		if token, ok := tokens[n.today+n.skew]; ok {
			return door("session", token)(n)
		}
		r := n.authenticate(user)
		if r.ok() {
			tokens[n.today+n.skew] = r.field("token")
		}
		return presence(r)
	})
}

func removeAccount(n *node) {
	f := n.choose(userAccount)
	if f == nil {
		return
	}
	n.wrote(false, absent, f)
	if n.confirms("remove an account", f, n.run("user", "remove", f.id, "--file", n.file(accountsFile))) {
		n.confirmed[f] = len(f.values) - 1   // the node has yet to read the file
		_ = n.process.Signal(syscall.SIGHUP) // fails after a crash
	}
}

// record records a moment of silence in a meeting of a user.
func record(n *node) {
	token := n.require("login", n.authenticate(host)).field("token")
	c := xmpptest.Dial(n.t, "ws://"+n.ip+publicPort+"/xmpp-websocket?token="+token, xmpptest.Options{})
	c.Authenticate().Bind()
	defer c.Send(xmpptest.Close)
	jid := fmt.Sprintf("meeting%d@conference.localhost", n.unique())
	c.Send(fmt.Sprintf(`<presence to="%s/%.8s" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/>`+
		`</presence>`, jid, c.Session().JID))
	n.await("meeting", func() bool { return strings.Contains(c.Transcript(), `code="110"`) })
	const jibri = `<iq id="%[2]s" type="set" to="%[1]s/focus" xmlns="jabber:client">` +
		`<jibri xmlns="http://jitsi.org/protocol/jibri" action="%[2]s" recording_mode="file"/></iq>`
	var list struct{ Recordings []struct{ ID, State string } }
	for _, step := range []struct{ action, state string }{{"start", "recording"}, {"stop", "ready"}} {
		c.Send(fmt.Sprintf(jibri, jid, step.action))
		n.await(step.action+" of a recording", func() bool {
			n.admin("GET", "recordings?room="+jid, "").decode(&list)
			return len(list.Recordings) == 1 && list.Recordings[0].State == step.state
		})
	}
	id := list.Recordings[0].ID
	f := n.add(recording, id, nil, func(n *node) string {
		videos, err := filepath.Glob(n.path("recordings/" + id + "/*.webm"))
		n.must(err)
		if len(videos) == 0 {
			return absent
		}
		return present
	})
	n.step("record", "%s: %s", n.name, f)
	n.wrote(true, present, f, n.add(recordingOwner, id, f, door("owned-recordings/"+id, apiKey)))
}

func revokeRecordingLinks(n *node) {
	owner := n.choose(recordingOwner)
	if owner == nil || !n.claim(owner.id+" links") {
		return
	}
	r := n.public("POST", "owned-recordings/"+owner.id+"/links", apiKey, `{"revoke_others": true}`)
	isConfirmed := n.confirms("revoke a recording's links", owner, r)
	n.wrote(isConfirmed, absent, n.children(owner.parent, recordingLink)...)
	if isConfirmed {
		n.wrote(true, present, n.addRecordingLink(owner, r.field("token")))
	}
}

func (w *world) addRecordingLink(owner *fact, token string) *fact {
	return w.add(recordingLink, token, owner.parent, func(n *node) string {
		value := door("recordings/"+token+"/info.json", "")(n)
		if value == unknown && owner.read(n) == absent {
			return absent // the node cannot tell a lost record from one that has yet to arrive
		}
		return value
	})
}

func deleteRecording(n *node) {
	if owner := n.choose(recordingOwner); owner != nil {
		r := n.public("DELETE", "owned-recordings/"+owner.id, apiKey, "")
		facts := append(n.children(owner.parent, recordingLink), owner, owner.parent)
		n.wrote(n.confirms("delete a recording", owner, r), absent, facts...)
	}
}
