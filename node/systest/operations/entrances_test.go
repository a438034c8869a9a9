package operations

import (
	"cmp"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/roomtest"
	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

// An attempt at an entrance ends with one of these, with the condition of a stanza error, or with an HTTP status.
const (
	in       = "in"       // the visitor is in the meeting, sends to it or receives it
	afresh   = "afresh"   // the visitor is in a meeting that shows nothing of the earlier one
	finished = "finished" // the link opens a recording that has ended
	nothing  = "nothing"  // the visitor was given no link, or there is no breakout room
	wait     = "wait"     // not-authorized without a look at the password
)

// entrances are the columns of [TestEntrancesAgainstRestrictions]. The two pages are represented by their requests.
var entrances = [...]struct {
	name string
	try  func(*visit) string
}{
	{"WebSocket", func(v *visit) string { return v.enter(v.dial(v.at, v.token), "") }},
	{"BOSH", func(v *visit) string { return v.enter(v.dialBOSH(), "") }},
	{"XMPP over TCP", func(v *visit) string { return v.enter(v.dialTCP(v.token), "") }},
	{"iframe", (*visit).embed},
	{"ticket", func(v *visit) string { return v.enter(v.dial(v.at, v.token), cmp.Or(v.guest, v.eve).ticket()) }},
	{"breakout room", (*visit).enterBreakoutRoom},
	{"WHIP", func(v *visit) string { return v.offer("whip", "sendonly", v.eve.was("streamKey")) }},
	{"WHEP", func(v *visit) string { return v.watch(v.password) }},
	{"watch page", (*visit).openWatchLink},
	{"recording link", (*visit).openRecording},
}

// caller is an XMPP session over any transport.
type caller struct {
	write func(xml string)
	// read returns what arrives within a moment.
	read       func() string
	hangUp     func()
	nick, room string
	heard      string
}

// ask returns the first match of a pattern in what arrives after a stanza, or "".
func (c *caller) ask(xml, pattern string) string {
	from, wanted := len(c.heard), regexp.MustCompile(pattern)
	c.write(xml)
	for until := time.Now().Add(10 * time.Second); time.Now().Before(until); {
		c.heard += html.UnescapeString(c.read())
		if found := wanted.FindString(c.heard[from:]); found != "" {
			return found
		}
	}
	return ""
}

// lobbyNotice is part of what a client over TCP gets, for which its node knocks.
const lobbyNotice = "This room has a lobby"

var stanzaError = regexp.MustCompile(`<error [^>]*type="(\w+)"[^>]*><([\w-]+)`)

// try returns in if the pattern arrives, or else the error.
func (c *caller) try(xml, success string) string {
	answer := c.ask(xml, success+"|"+lobbyNotice+"|"+stanzaError.String())
	switch e := stanzaError.FindStringSubmatch(answer); {
	case answer == "":
		return "no answer"
	case answer == lobbyNotice:
		return knock
	case e == nil:
		return in
	case e[1] == "wait" && e[2] == "not-authorized":
		return wait
	default:
		return e[2]
	}
}

// latest returns the group in the last match of a pattern in all that has arrived.
func (c *caller) latest(pattern string) string {
	c.heard += html.UnescapeString(c.read())
	all := regexp.MustCompile(pattern).FindAllStringSubmatch(c.heard, -1)
	if all == nil {
		return ""
	}
	return all[len(all)-1][1]
}

// was returns the last value that the caller was told for a JSON key.
func (c *caller) was(key string) string { return c.latest(`"` + key + `":"([^"]+)"`) }
func (c *caller) ticket() string        { return c.latest(`urn:atoll:ticket"[^>]*>([^<]+)`) }

func (c *caller) join(password, ticket, payload string) string {
	return c.try(fmt.Sprintf(`<presence xmlns="jabber:client" to="%s/%s"><x xmlns="http://jabber.org/protocol/muc"><password>%s</password>`+
		`<ticket xmlns="urn:atoll:ticket">%s</ticket></x>%s</presence>`, c.room, c.nick, password, ticket, payload), "<subject")
}

func (c *caller) leave() {
	c.ask(`<presence xmlns="jabber:client" type="unavailable" to="`+c.room+"/"+c.nick+`"/>`, `type="unavailable"`)
}

func (c *caller) set(to, payload string) string {
	return c.try(`<iq xmlns="jabber:client" type="set" id="set" to="`+to+`">`+payload+`</iq>`, `type="result"`)
}

func (c *caller) say(payload string) string {
	return c.try(`<message xmlns="jabber:client" type="groupchat" id="say" to="`+c.room+`">`+payload+`</message>`, `type="groupchat"`)
}

func (c *caller) record(action string) string {
	return c.set(c.room+"/focus", `<jibri xmlns="http://jitsi.org/protocol/jibri" recording_mode="file" action="`+action+`"/>`)
}

func (c *caller) broadcast(action string) string {
	return c.set("broadcast.localhost", `<broadcast xmlns="urn:atoll:broadcast" action="`+action+`"/>`)
}

const moment = 50 * time.Millisecond

func (v *visit) dial(at *server, token string) *caller {
	ws := xmpptest.Dial(v.w.T, at.WebSocket()+"?token="+token, xmpptest.Options{Dial: v.w.Outside.DialContext}).Authenticate()
	seen := len(ws.Transcript())
	c := &caller{room: v.jid(), write: func(xml string) { ws.Send(xml) }, hangUp: func() { ws.Send(xmpptest.Close) }}
	c.read = func() string {
		time.Sleep(moment)
		unread := ws.Transcript()[seen:]
		seen += len(unread)
		return unread
	}
	return c.bind()
}

func (c *caller) bind() *caller {
	jid := c.ask(`<iq xmlns="jabber:client" type="set" id="b"><bind xmlns="urn:ietf:params:xml:ns:xmpp-bind"/></iq>`, `<jid[^>]*>\w{8}`)
	_, c.nick, _ = strings.Cut(jid, ">")
	return c
}

func (v *visit) dialBOSH() *caller {
	b, next := (&boshClient{w: v.w, at: v.at, token: v.token}).create(), ""
	b.expect("", authXML, "<success")
	b.expect(`xmlns:xmpp='urn:xmpp:xbosh' xmpp:restart='true'`, "", "<bind")
	c := &caller{room: v.jid(), write: func(xml string) { next += xml }, read: func() (text string) {
		text, next = b.post("", next), ""
		return text
	}}
	return c.bind()
}

func (v *visit) dialTCP(token string) *caller {
	auth := authXML
	if token != "" {
		auth = plainXML("eve", token)
	}
	c := v.w.secure(v.at).logIn(auth)
	v.clients++
	return &caller{
		room: strings.ReplaceAll(v.jid(), "%20", `\20`), nick: "Client " + strconv.Itoa(v.clients),
		write: func(xml string) { c.send(xml) }, read: func() string { return c.during(moment) },
	}
}

func (v *visit) enter(c *caller, ticket string) string {
	if got := c.join(v.password, ticket, v.payload); got != in || v.inside == nil {
		return got
	}
	return v.inside(c)
}

func (v *visit) url(path string) string { return v.at.URL("/" + path) }

func (v *visit) get(path string) (int, string) {
	response, body := v.w.sdp(http.MethodGet, v.url(path), "", "")
	return response.StatusCode, body
}

// embed loads the script and the page, and sends the conference request before the join.
func (v *visit) embed() string {
	for _, path := range []string{"external_api.js", v.room} {
		if status, _ := v.get(v.folder() + path); status != http.StatusOK {
			return strconv.Itoa(status)
		}
	}
	c := v.dial(v.at, v.token)
	if got := c.set("focus.localhost", `<conference xmlns="http://jitsi.org/protocol/focus" room="`+c.room+`"/>`); got != in {
		return got
	}
	return v.enter(c, "")
}

// enterBreakoutRoom tries the breakout room whether or not the main room has let the visitor in.
func (v *visit) enterBreakoutRoom() string {
	room := v.eve.latest(`"([^"]+@breakout\.[^"]+)"`)
	if room == "" {
		return nothing
	}
	c := v.dial(v.at, v.token)
	if c.join(v.password, "", v.payload) == in {
		c.leave()
	}
	c.room = room
	return v.enter(c, "")
}

func (v *visit) offer(protocol, direction, bearer string) string {
	response, _ := v.w.sdp(http.MethodPost, v.url(v.folder()+protocol+"/"+v.room), bearer, roomtest.Offer(direction))
	if response.StatusCode != http.StatusCreated {
		return strconv.Itoa(response.StatusCode)
	}
	v.w.sdp(http.MethodDelete, response.Header.Get("Location"), bearer, "")
	return in
}

func (v *visit) watch(secret string) string {
	return v.offer("whep", "recvonly", strings.Trim(v.token+"~"+secret, "~"))
}

func (v *visit) openWatchLink() string {
	if status, _ := v.get(v.folder() + "static/watch.html?room=" + v.room); status != http.StatusOK {
		return strconv.Itoa(status)
	}
	return v.watch(v.eve.was("viewerKey"))
}

func (v *visit) openRecording() string {
	token := cmp.Or(v.newcomer, v.eve).was("token")
	if token == "" {
		return nothing
	}
	switch status, info := v.get("api/v1/recordings/" + token + "/info.json"); {
	case status != http.StatusOK:
		return strconv.Itoa(status)
	case strings.Contains(info, `"state":"recording"`):
		return in
	}
	return finished
}
