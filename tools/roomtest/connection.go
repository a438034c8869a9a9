package roomtest

import (
	"fmt"
	"html"
	"regexp"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

const timeout = 30 * time.Second

const joinXML = `<presence xmlns="jabber:client" to="%s/%s"><x xmlns="http://jabber.org/protocol/muc">%s</x></presence>`

// Connection is an XMPP session without media.
type Connection struct {
	*xmpptest.Client

	node       Node
	room, nick string
}

// Connect logs in with a token, or as a guest with "". A connection that is refused has ended.
func (n Node) Connect(token string) *Connection {
	n.T.Helper()
	url := "ws://" + n.Address + "/xmpp-websocket?token=" + token
	c := &Connection{Client: xmpptest.Dial(n.T, url, xmpptest.Options{Dial: n.Dial}), node: n}
	c.Open()
	if c.ask(xmpptest.Anonymous, "<success|<failure") != "<success" {
		c.Abort()
		return c
	}
	c.Open()
	c.nick = c.Bind().Session().JID[:8]
	return c
}

func (c *Connection) until(what string, interval time.Duration, done func() bool) {
	c.T.Helper()
	for began := time.Now(); !done(); time.Sleep(interval) {
		if time.Since(began) > timeout {
			c.T.Fatalf("waiting for %s in %s:\n%s", what, c.room, c.Transcript())
		}
	}
}

// ask returns the first match of a pattern in what arrives after a stanza, or "" if the stream ends.
func (c *Connection) ask(xml, pattern string) (found string) {
	c.T.Helper()
	seen, wanted := len(c.Transcript()), regexp.MustCompile(pattern)
	c.Send(xml)
	c.until(pattern, 10*time.Millisecond, func() bool {
		found = wanted.FindString(c.Transcript()[seen:])
		return found != "" || c.Ended()
	})
	return found
}

// latest returns the group in the last match of a pattern in all that has arrived.
func (c *Connection) latest(pattern string) string {
	all := regexp.MustCompile(pattern).FindAllStringSubmatch(html.UnescapeString(c.Transcript()), -1)
	if all == nil {
		return ""
	}
	return all[len(all)-1][1]
}

// Join asks to enter a room, with a host key unless that is "".
func (c *Connection) Join(room, hostKey string) *Connection {
	c.T.Helper()
	if hostKey != "" {
		hostKey = `<host xmlns="urn:atoll:room">` + hostKey + `</host>`
	}
	c.room = room + "@conference.localhost"
	c.ask(fmt.Sprintf(joinXML, c.room, c.nick, hostKey), `<subject|<presence[^>]*type="error"`)
	return c
}

// Moderates tries to read the meeting's settings.
func (c *Connection) Moderates() bool {
	c.T.Helper()
	return c.request("get", c.room, `<query xmlns="http://jabber.org/protocol/muc#owner"/>`)
}

func (c *Connection) request(kind, to, payload string) bool {
	c.T.Helper()
	iq := fmt.Sprintf(`<iq xmlns="jabber:client" type=%q id="request" to=%q>%s</iq>`, kind, to, payload)
	return strings.Contains(c.ask(iq, `<iq[^>]*id="request"[^>]*>`), `type="result"`)
}

func (c *Connection) set(to, payload string) {
	c.T.Helper()
	if !c.request("set", to, payload) {
		c.T.Fatalf("%s is refused in %s:\n%s", payload, c.room, c.Transcript())
	}
}

// told waits for the value of a JSON key.
func (c *Connection) told(key string) (value string) {
	c.T.Helper()
	c.until(key, 50*time.Millisecond, func() bool {
		value = c.latest(`"` + key + `":"([^"]+)"`)
		return value != ""
	})
	return value
}

// Broadcast starts a broadcast.
func (c *Connection) Broadcast() {
	c.T.Helper()
	c.set("broadcast.localhost", `<broadcast xmlns="urn:atoll:broadcast" action="start"/>`)
}

// CaptionerKey creates a captioner's key.
func (c *Connection) CaptionerKey() string {
	c.T.Helper()
	c.set("captions.localhost", `<captions xmlns="urn:atoll:captions" action="create-key"/>`)
	return c.told("key")
}

// Record makes the connection's first recording, a second of silence, and returns its ID once it is stored.
func (c *Connection) Record() string {
	c.T.Helper()
	const jibri = `<jibri xmlns="http://jitsi.org/protocol/jibri" recording_mode="file" action=%q/>`
	c.set(c.room+"/focus", fmt.Sprintf(jibri, "start"))
	token := c.told("token")
	time.Sleep(time.Second)
	c.set(c.room+"/focus", fmt.Sprintf(jibri, "stop"))
	var r Recording
	c.until("the recording", time.Second/2, func() bool {
		return c.node.Try("", "GET recordings/"+token+"/info.json", "", &r) && r.State == "ready"
	})
	return r.ID
}

// WatchLobby asks for the presence of those who knock.
func (c *Connection) WatchLobby() {
	c.Send(fmt.Sprintf(joinXML, strings.Replace(c.room, "@conference.", "@lobby.", 1), c.nick, ""))
}

// EndMeeting ends the meeting for all, and closes the stream.
func (c *Connection) EndMeeting() {
	c.T.Helper()
	if c.Moderates() {
		c.ask(`<message xmlns="jabber:client" to="endconference.localhost"><end_conference/></message>`, "<destroy")
	}
	c.Leave()
}

// Leave closes the stream.
func (c *Connection) Leave() {
	c.T.Helper()
	c.ask(xmpptest.Close, "<close")
	c.Abort()
}

// Hosts tries to moderate a room with a token and perhaps a host key.
func (n Node) Hosts(token, room, hostKey string) bool {
	n.T.Helper()
	c := n.Connect(token).Join(room, hostKey)
	defer c.Leave()
	return c.Moderates()
}

// Knocks tries to reach a room's lobby as a guest.
func (n Node) Knocks(room string) bool {
	n.T.Helper()
	c := n.Connect("").Join(room, "")
	defer c.Leave()
	return strings.Contains(c.Transcript(), "<registration-required")
}
