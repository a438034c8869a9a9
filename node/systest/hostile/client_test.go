package hostile

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

const open = xmpptest.Open

// client is an XMPP stream that answers the focus.
type client struct {
	*xmpptest.Client
	node *served
	id   string      // endpoint id, and nick
	mute atomic.Bool // it does not answer the focus
}

// connect opens a stream that has sent nothing yet.
func (n *served) connect() *client {
	n.t.Helper()
	return n.dial("", nil)
}

// dial is connect with a query in the URL, and over conn unless that is nil.
func (n *served) dial(query string, conn net.Conn) *client {
	n.t.Helper()
	c := &client{node: n}
	options := xmpptest.Options{Dial: n.dialContext, OnElement: c.react}
	if conn != nil {
		options.Dial = func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	}
	c.Client = xmpptest.Dial(n.t, "ws://"+n.http+"/xmpp-websocket"+query, options)
	return c
}

// client opens a stream, binds a resource and enables stream management.
func (n *served) client() *client {
	n.t.Helper()
	return n.connect().login()
}

func (c *client) login() *client {
	c.T.Helper()
	c.id = c.Authenticate().Bind().Session().JID[:8]
	return c
}

// in returns a client that is in the room.
func (n *served) in(room string) *client {
	n.t.Helper()
	c := n.client()
	c.join(room)
	return c
}

func at(room, nick string) string {
	if nick == "" {
		return room + "@conference.localhost"
	}
	return room + "@conference.localhost/" + nick
}

func (c *client) join(room string) {
	c.T.Helper()
	c.Send(`<presence to="` + at(room, c.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
	c.Await("own presence", func(e *stanza.Element) bool {
		return e.Local == "presence" && e.Attr("from") == at(room, c.id)
	})
}

func (c *client) say(room, body string) {
	c.Send(`<message to="` + at(room, "") + `" type="groupchat" xmlns="jabber:client"><body>` + body + `</body></message>`)
}

func (c *client) hears(body string) {
	c.T.Helper()
	c.Await("chat "+body, func(e *stanza.Element) bool {
		b := e.Child("jabber:client", "body")
		return e.Local == "message" && b != nil && b.Text == body
	})
}

func (c *client) react(stream *xmpptest.Client, e *stanza.Element) {
	switch {
	case c.mute.Load() || e.Local != "iq" || !strings.HasSuffix(e.Attr("from"), "/focus"):
	case e.Attr("type") == "get":
		stream.Send(disco(e, ""))
	case e.Attr("type") == "set":
		stream.Send(`<iq id="` + e.Attr("id") + `" to="` + e.Attr("from") + `" type="result" xmlns="jabber:client"/>`)
	}
}

// disco answers a query of the focus, in the name of "to" when that is not empty.
func disco(query *stanza.Element, to string) string {
	if to == "" {
		to = query.Attr("from")
	}
	features := ""
	for _, f := range []string{"http://jitsi.org/ssrc-rewriting-1", "urn:xmpp:jingle:apps:rtp:audio", "urn:xmpp:jingle:apps:rtp:video"} {
		features += `<feature var="` + f + `"/>`
	}
	return `<iq id="` + query.Attr("id") + `" to="` + to + `" type="result" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/disco#info">` + features + `</query></iq>`
}

// settled waits until everything that the client said so far has been answered.
func (c *client) settled(room string) {
	c.T.Helper()
	id := fmt.Sprintf("ping%d", time.Now().UnixNano())
	c.Send(`<iq id="` + id + `" to="` + at(room, "") + `" type="get" xmlns="jabber:client"><ping xmlns="urn:xmpp:ping"/></iq>`)
	c.Await("pong", answer(id, "result"))
}

var named, answer = xmpptest.Named, xmpptest.Answer

// condition returns the condition of an error stanza or stream error.
func condition(e *stanza.Element) string {
	if e.Space == stanza.Client {
		if e = e.Child("*", "error"); e == nil {
			return ""
		}
	}
	for _, c := range e.Children {
		if c.Local != "text" {
			return c.Local
		}
	}
	return ""
}
