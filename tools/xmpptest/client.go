// Package xmpptest is an XMPP client over WebSocket for tests that write their stanzas as text.
//
// A client sends anything, valid or not, and keeps what it receives until the test takes it. By itself it only
// acknowledges stanzas (XEP-0198). It works in real and in virtual time. A client that joins a meeting as Jitsi's does
// is in tools/load/participant.
package xmpptest

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// The elements that negotiate and end a stream to the domain localhost.
const (
	Open      = `<open to="localhost" version="1.0" xmlns="urn:ietf:params:xml:ns:xmpp-framing"/>`
	Anonymous = `<auth mechanism="ANONYMOUS" xmlns="urn:ietf:params:xml:ns:xmpp-sasl"/>`
	Bind      = `<iq id="bind" type="set" xmlns="jabber:client"><bind xmlns="urn:ietf:params:xml:ns:xmpp-bind"/></iq>`
	Enable    = `<enable resume="true" xmlns="urn:xmpp:sm:3"/>`
	Close     = `<close xmlns="urn:ietf:params:xml:ns:xmpp-framing"/>`
)

const timeout = 10 * time.Second // of each wait

var limits = stanza.Limits{Bytes: 4 << 20, Depth: 128, Attributes: 1000, Elements: 1 << 16, Namespaces: 1 << 16}

// Options are those of [Dial]. All are optional.
type Options struct {
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// OnElement sees each element after the client has recorded it. The reader's goroutine calls it.
	OnElement func(*Client, *stanza.Element)
}

// Session is what a client knows of its session, and what another needs to resume it.
type Session struct {
	JID, Token string
	Handled    uint32 // stanzas since stream management was enabled
}

// Client is one WebSocket.
type Client struct {
	T *testing.T
	// Paused ends reading after the next element, so that further ones stay in the socket.
	Paused atomic.Bool
	// NoAcks stops the acknowledgements.
	NoAcks atomic.Bool

	ws   *websocket.Conn
	done chan struct{} // closed when the reader has ended

	mu      sync.Mutex
	session Session
	raw     []string
	pending []received // not taken yet
	err     error      // that ended the stream
	changed chan struct{}
}

type received struct {
	*stanza.Element
	raw string
}

// Dial opens a socket that has sent nothing yet. It is closed when the test ends.
func Dial(t *testing.T, url string, o Options) *Client {
	t.Helper()
	transport := &http.Transport{DialContext: o.Dial}
	defer transport.CloseIdleConnections()
	ws, _, err := websocket.Dial(t.Context(), url, &websocket.DialOptions{ //nolint:bodyclose // the socket is the body
		Subprotocols: []string{"xmpp"}, HTTPClient: &http.Client{Transport: transport},
	})
	if err != nil {
		t.Fatal(err)
	}
	ws.SetReadLimit(int64(limits.Bytes))
	c := &Client{T: t, ws: ws, done: make(chan struct{}), changed: make(chan struct{})}
	go c.read(o.OnElement)
	t.Cleanup(c.Abort)
	return c
}

func (c *Client) read(onElement func(*Client, *stanza.Element)) {
	defer close(c.done)
	for managed := false; ; {
		_, raw, err := c.ws.Read(context.Background())
		var e *stanza.Element
		if err == nil {
			e, err = stanza.Parse(raw, limits)
		}
		c.mu.Lock()
		if c.err = err; err == nil {
			c.raw, c.pending = append(c.raw, string(raw)), append(c.pending, received{e, string(raw)})
			c.session.update(e, managed)
			managed = managed || e.Local == "enabled" || e.Local == "resumed"
		}
		close(c.changed)
		c.changed = make(chan struct{})
		paused := c.Paused.Load()
		c.mu.Unlock()
		switch {
		case err != nil || paused:
			return
		case e.Is("urn:xmpp:sm:3", "r") && !c.NoAcks.Load():
			c.Send(fmt.Sprintf(`<a h="%d" xmlns="urn:xmpp:sm:3"/>`, c.Session().Handled))
		case onElement != nil:
			onElement(c, e)
		}
	}
}

func (s *Session) update(e *stanza.Element, managed bool) {
	switch {
	case managed && e.Space == stanza.Client:
		s.Handled++
	case e.Local == "enabled":
		s.Token = e.Attr("id")
	case Answer("bind", "result")(e):
		s.JID = e.Child("*", "bind").Child("*", "jid").Text
	}
}

// Session returns the state of the session.
func (c *Client) Session() Session {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.session
}

// Abort closes the socket without closing the stream.
func (c *Client) Abort() {
	_ = c.ws.CloseNow()
	<-c.done
}

// Send sends text messages. Only the response shows whether they arrive.
func (c *Client) Send(messages ...string) {
	for _, m := range messages {
		c.SendFrame(websocket.MessageText, m)
	}
}

// SendFrame sends a message of any type.
func (c *Client) SendFrame(kind websocket.MessageType, message string) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	_ = c.ws.Write(ctx, kind, []byte(message))
}

// Open opens or restarts the stream, and returns its features.
func (c *Client) Open() *stanza.Element {
	c.T.Helper()
	c.Send(Open)
	c.Await("open", Named("open"))
	return c.Await("features", Named("features"))
}

// Authenticate logs in anonymously. [Client.Bind] or [Client.Resume] comes next.
func (c *Client) Authenticate() *Client {
	c.T.Helper()
	c.Open()
	c.Send(Anonymous)
	c.Await("success", Named("success"))
	c.Open()
	return c
}

// Bind binds a resource and enables stream management.
func (c *Client) Bind() *Client {
	c.T.Helper()
	c.Send(Bind)
	c.Await("bind", Answer("bind", "result"))
	c.Send(Enable)
	c.Await("enabled", Named("enabled"))
	return c
}

// Resume asks to resume a session, and does not wait for the answer.
func (c *Client) Resume(s Session) {
	c.mu.Lock()
	c.session = s
	c.mu.Unlock()
	c.Send(fmt.Sprintf(`<resume h="%d" previd="%s" xmlns="urn:xmpp:sm:3"/>`, s.Handled, s.Token))
}

// wait returns when done, which runs under the lock, is true. The end of the stream or a timeout ends the test.
func (c *Client) wait(what string, done func() bool) {
	c.T.Helper()
	for deadline := time.After(timeout); ; {
		c.mu.Lock()
		ok, changed, err, last := done(), c.changed, c.err, c.raw[max(0, len(c.raw)-3):]
		c.mu.Unlock()
		if ok {
			return
		}
		if err != nil {
			c.T.Fatalf("waiting for %s: the stream ended: %v; last came %q", what, err, last)
		}
		select {
		case <-changed:
		case <-deadline:
			c.T.Fatalf("waiting for %s: nothing came but %q", what, last)
		}
	}
}

func (c *Client) take(what string, match func(*stanza.Element) bool) (taken received) {
	c.T.Helper()
	c.wait(what, func() bool {
		i := slices.IndexFunc(c.pending, func(r received) bool { return match(r.Element) })
		if i >= 0 {
			taken = c.pending[i]
			c.pending = slices.Delete(c.pending, i, i+1)
		}
		return i >= 0
	})
	return taken
}

// Await takes the first element that matches.
func (c *Client) Await(what string, match func(*stanza.Element) bool) *stanza.Element {
	c.T.Helper()
	return c.take(what, match).Element
}

// Next takes the first element, and returns it as it was sent.
func (c *Client) Next() string {
	c.T.Helper()
	return c.take("an element", func(*stanza.Element) bool { return true }).raw
}

// AwaitEnd waits until the socket is closed.
func (c *Client) AwaitEnd() {
	c.T.Helper()
	c.wait("the end of the stream", func() bool { return c.err != nil })
}

// Ended reports whether the socket is closed.
func (c *Client) Ended() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err != nil
}

// Count returns how many elements match and have not been taken.
func (c *Client) Count(match func(*stanza.Element) bool) (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range c.pending {
		if match(r.Element) {
			n++
		}
	}
	return n
}

// Transcript returns every element so far, taken or not, each followed by a line break.
func (c *Client) Transcript() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Join(append(slices.Clip(c.raw), ""), "\n")
}

// Named matches an element by its local name.
func Named(local string) func(*stanza.Element) bool {
	return func(e *stanza.Element) bool { return e.Local == local }
}

// Answer matches a stanza by its id and type.
func Answer(id, kind string) func(*stanza.Element) bool {
	return func(e *stanza.Element) bool { return e.Attr("id") == id && e.Attr("type") == kind }
}
