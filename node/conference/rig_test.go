package conference

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/calls/metering"
	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/subtitle"
	"github.com/atoll-mesh/atoll/node/caption/transcriber"
	"github.com/atoll-mesh/atoll/node/caption/typed"
	"github.com/atoll-mesh/atoll/node/gateway/whip/encoder"
	"github.com/atoll-mesh/atoll/node/media/broadcast"
	"github.com/atoll-mesh/atoll/node/media/interpreter"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/capture"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/whiteboard"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/signaling/stanza/stanzatest"
)

const (
	testRoom  = "test@conference.example.org"
	testFocus = testRoom + "/focus"
)

var testLimits = stanza.Limits{Bytes: 1 << 20}

// rig is a node's rooms with fake clients and transports.
type rig struct {
	t      *testing.T
	rooms  *Rooms
	router *Router

	recorder record.Service
	encoders encoder.Service
	viewers  broadcast.Service
	metering metering.Service

	mu         sync.Mutex
	transports []*fakeTransport
	fail       error // of the next Open
}

// inBubble runs a test in virtual time and closes the rooms afterwards.
func inBubble(t *testing.T, test func(t *testing.T, r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "node", nil, nil)
		test(t, r)
		if err := r.rooms.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
}

func newRig(t *testing.T, node string, way Mesh, datagrams exchange.Datagrams) *rig {
	r := &rig{t: t}
	r.rooms = NewRooms(Config{Domain: "example.org", Node: node, Media: r, Mesh: way, Datagrams: datagrams, Log: slog.New(slog.DiscardHandler)})
	r.rooms.AddParts(whiteboard.Parts, interpreter.Parts)
	r.viewers.Rooms = r.rooms
	noStoredRoom := func(time.Time, string) (stored.Room, bool) { return stored.Room{}, false }
	r.encoders = encoder.Service{Domain: "example.org", Rooms: r.rooms, Stored: noStoredRoom}
	r.rooms.AddParts(r.encoders.Parts)
	r.rooms.AddParts(caption.Parts, transcriber.Parts(nil), typed.Parts, subtitle.Parts)
	r.rooms.AddParts(capture.Parts(&r.recorder), r.viewers.Parts, r.metering.Parts)
	r.router = NewRouter(r.rooms, domain.New(domain.Config{}), focus.RequestHandler{Domain: "example.org"})
	return r
}

// Open implements Media.
func (r *rig) Open(to TransportReceiver) (Transport, focus.Transport, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fail != nil {
		return nil, focus.Transport{}, r.fail
	}
	l := &fakeTransport{to: to, delivered: make(map[string]int)}
	r.transports = append(r.transports, l)
	return l, focus.Transport{Ufrag: "ufrag", Pwd: "pwd", Fingerprint: "sha-256 AB"}, nil
}

// openAdopted opens the transport of an Arrival.
func (r *rig) openAdopted(to TransportReceiver) (Transport, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := &fakeTransport{to: to, delivered: make(map[string]int)}
	r.transports = append(r.transports, l)
	return l, nil
}

// mustAdopt adopts one participant into the test's room.
func (r *rig) mustAdopt(a Arrival) {
	r.t.Helper()
	if err := r.rooms.Adopt(r.t.Context(), testRoom, []Arrival{a}); err != nil {
		r.t.Fatal(err)
	}
}

// transport returns a client's most recent transport.
func (r *rig) transport(c *client) *fakeTransport {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range slices.Backward(r.transports) {
		if l.to.(*receiver).p.jid == c.jid {
			return l
		}
	}
	r.t.Fatalf("%s has no transport", c.jid)
	return nil
}

// openTransports returns the number of open transports.
func (r *rig) openTransports() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := 0
	for _, l := range r.transports {
		if !l.isClosed() {
			n++
		}
	}
	return n
}

type fakeTransport struct {
	to           TransportReceiver
	mu           sync.Mutex
	closed       bool
	disconnected atomic.Bool               // it never connects
	abandoned    bool                      // it was closed without notifying the client
	silentSince  atomic.Pointer[time.Time] // when the client's packets stopped
	delivered    map[string]int            // packet counts by their last ten bytes
	browser      *browser                  // if set, takes the packets instead
	tap          func(packet []byte)       // if set, takes the packets instead
	onRTCP       func()                    // called for every compound RTCP packet
	pli          atomic.Bool               // a keyframe was requested
	setRemoteErr error
	isWarm       bool // it reaches the client as soon as it is opened
}

func (l *fakeTransport) Buffer() []byte  { return make([]byte, 0, 1500) }
func (l *fakeTransport) Hold()           {}
func (l *fakeTransport) HasRoute() bool  { return l.isWarm }
func (l *fakeTransport) Connected() bool { return !l.disconnected.Load() }

func (l *fakeTransport) SetRemote(string, string, string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.setRemoteErr
}

func (l *fakeTransport) LastReceived() time.Time {
	if at := l.silentSince.Load(); at != nil {
		return *at
	}
	return time.Now()
}

func (l *fakeTransport) Export() (session.Media, error) { return session.Media{Profile: 7}, nil }

func (l *fakeTransport) Snapshot() (session.Media, error) { return session.Media{Profile: 8}, nil }

func (l *fakeTransport) SendRTP(packets ...[]byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, packet := range packets {
		switch {
		case l.browser != nil:
			l.browser.receive(packet)
		case l.tap != nil:
			l.tap(packet)
		case len(packet) > 10:
			l.delivered[string(packet[len(packet)-10:])]++
		}
	}
	return nil
}

func (l *fakeTransport) SendRTCP(compound []byte) error {
	if pli := []byte{0x81, 206, 0, 2}; bytes.Contains(compound, pli) {
		l.pli.Store(true)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.onRTCP != nil {
		l.onRTCP()
	}
	if l.browser != nil {
		l.browser.feedback(compound)
	}
	return nil
}

func (l *fakeTransport) Resend([]byte) error { return nil }

// WakeAt does nothing, so the pacer is drained on ticks only.
func (l *fakeTransport) WakeAt(time.Time) {}

func (l *fakeTransport) Repeat(_ time.Time, packet []byte, _ []time.Duration, _ *[]byte) error {
	return l.SendRTP(packet)
}

func (l *fakeTransport) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
}

func (l *fakeTransport) Abandon() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.abandoned = !l.closed
	l.closed = true
}

func (l *fakeTransport) isClosed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.closed
}

// client is a fake stream with a well-behaved client at its other end, which answers the focus's requests.
type client struct {
	network       netip.Prefix
	rig           *rig
	id            room.EndpointID
	jid           string
	ignoresOffers atomic.Bool // it does not accept sessions
	// ignoresSuspend makes Suspend do nothing, and the stream not resumable.
	ignoresSuspend bool
	onExport       func()
	otherRoom      string // the room that it joins instead of testRoom
	visits         string // the breakout room in which it has media
	seq            uint16 // of the last packet that it sent

	threeLayers bool // its camera has the SSRCs 2 to 4
	plain       bool // it does not support SSRC rewriting

	sctp         bool // it announces SCTP
	declinesSCTP bool // but leaves the data content out of its answers

	mu           sync.Mutex
	received     []*stanza.Element
	sids         []string
	lastOffer    *stanza.Element
	ended        string // how the stream was closed
	yieldedAfter int    // how many stanzas it had received when its node gave it up
	names        mapper.Names
	person       string // set before it joins, or by the router
	withholdsAck bool
	unacked      [][]byte
	afterAck     func()
}

var clients = 0

func (r *rig) client() *client {
	clients++
	id := fmt.Sprintf("%08x", clients)
	return &client{rig: r, id: room.EndpointID(id), jid: id + "-0000-4000-8000-000000000000@example.org/r"}
}

func (c *client) JID() string               { return c.jid }
func (c *client) Endpoint() room.EndpointID { return c.id }
func (c *client) SocketURL() string         { return "wss://example.org" }
func (c *client) Network() netip.Prefix     { return c.network }

func (c *client) Person() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.person
}

func (c *client) SetPerson(person string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.person = person
}

func (c *client) Export() session.Stream {
	if c.onExport != nil {
		c.onExport()
	}
	return session.Stream{JID: c.jid, ResumeToken: "token"}
}

func (c *client) Snapshot() (session.Stream, bool) {
	return session.Stream{JID: c.jid, ResumeToken: "token"}, !c.ignoresSuspend
}

func (c *client) AfterAck(matches func([]byte) bool, f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.ContainsFunc(c.unacked, matches) {
		c.afterAck = f
	}
}

func (c *client) Suspend() {
	if !c.ignoresSuspend {
		go c.rig.router.Suspended(c)
	}
}

func (c *client) Close(condition string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = "closed " + condition
}

func (c *client) Call(r mapper.Room) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.names.Learn(r)
}

func (c *client) Send(raw []byte) {
	c.mu.Lock()
	raw = c.names.Apply(raw)
	if c.withholdsAck {
		c.unacked = append(c.unacked, raw)
	}
	c.mu.Unlock()
	if err := stanzatest.CheckNamespaces(raw); err != nil {
		c.rig.t.Error(err)
	}
	if c.otherRoom != "" {
		raw = []byte(strings.ReplaceAll(string(raw), c.otherRoom, testRoom))
	}
	st, err := stanza.Parse(raw, testLimits)
	if err != nil {
		c.rig.t.Errorf("parse %s: %v", raw, err)
		return
	}
	c.mu.Lock()
	c.received = append(c.received, st)
	c.mu.Unlock()
	c.react(st)
}

// react does what a stock client does by itself.
func (c *client) react(st *stanza.Element) {
	if from := st.Attr("from"); st.Local != "iq" || from != testFocus && from != c.visits+"/focus" {
		return
	}
	if q := st.Child("http://jabber.org/protocol/disco#info", "query"); q != nil && st.Attr("type") == "get" {
		rewriting := `<feature var="http://jitsi.org/ssrc-rewriting-1"/>`
		if c.plain {
			rewriting = ""
		}
		if c.sctp {
			rewriting += `<feature var="urn:xmpp:jingle:transports:dtls-sctp:1"/>`
		}
		c.send(`<iq type="result" id="` + st.Attr("id") + `" to="` + testFocus + `" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/disco#info">` +
			rewriting + `<feature var="urn:xmpp:jingle:apps:rtp:audio"/><feature var="urn:xmpp:jingle:apps:rtp:video"/></query></iq>`)
		return
	}
	j := st.Child("urn:xmpp:jingle:1", "jingle")
	if j == nil {
		return
	}
	c.send(`<iq type="result" id="` + st.Attr("id") + `" to="` + testFocus + `" xmlns="jabber:client"/>`)
	if j.Attr("action") != "session-initiate" {
		return
	}
	c.mu.Lock()
	c.lastOffer = j
	c.mu.Unlock()
	if !c.ignoresOffers.Load() {
		c.acceptLastOffer()
	}
}

func (c *client) acceptLastOffer() {
	c.mu.Lock()
	j := c.lastOffer
	c.sids = append(c.sids, j.Attr("sid"))
	c.mu.Unlock()
	if hasDataContent(j) && !c.declinesSCTP {
		c.accept(j.Attr("sid"), `<content creator="responder" name="data"/>`)
	} else {
		c.accept(j.Attr("sid"))
	}
}

func hasDataContent(jingle *stanza.Element) bool {
	return slices.ContainsFunc(jingle.Children, func(e *stanza.Element) bool { return e.Attr("name") == "data" })
}

func (c *client) accept(sid string, contents ...string) {
	transport := `<transport ufrag="abcd" pwd="0123456789abcdef01234567" xmlns="urn:xmpp:jingle:transports:ice-udp:1"><fingerprint hash="sha-256" setup="active" xmlns="urn:xmpp:jingle:apps:dtls:0">` +
		strings.TrimSuffix(strings.Repeat("AB:", 32), ":") + `</fingerprint></transport>`
	source := func(name string, ssrc int) string {
		return fmt.Sprintf(`<source name="%s" ssrc="%d" xmlns="urn:xmpp:jingle:apps:rtp:ssma:0"><parameter name="msid" value="s t"/></source>`, name, ssrc)
	}
	camera := source(string(c.id)+"-v0", 2)
	if c.threeLayers {
		camera += source(string(c.id)+"-v0", 3) + source(string(c.id)+"-v0", 4) +
			`<ssrc-group semantics="SIM" xmlns="urn:xmpp:jingle:apps:rtp:ssma:0"><source ssrc="2"/><source ssrc="3"/><source ssrc="4"/></ssrc-group>`
	}
	c.send(`<iq type="set" id="accept" to="` + testFocus + `" xmlns="jabber:client"><jingle action="session-accept" sid="` + sid + `" xmlns="urn:xmpp:jingle:1">` +
		`<content creator="responder" name="audio"><description media="audio" xmlns="urn:xmpp:jingle:apps:rtp:1">` + source(string(c.id)+"-a0", 1) + `</description>` + transport + `</content>` +
		`<content creator="responder" name="video"><description media="video" xmlns="urn:xmpp:jingle:apps:rtp:1">` + camera + `</description>` + transport + `</content>` +
		strings.Join(contents, "") + `</jingle></iq>`)
}

// send passes a stanza to the router as the stream would.
func (c *client) send(xml string) {
	if c.visits != "" {
		xml = strings.ReplaceAll(xml, testFocus, c.visits+"/focus")
	}
	if c.otherRoom != "" {
		xml = strings.ReplaceAll(xml, testRoom, c.otherRoom)
	}
	st, err := stanza.Parse([]byte(xml), testLimits)
	if err != nil {
		c.rig.t.Errorf("parse %s: %v", xml, err)
		return
	}
	st.Set("from", c.jid)
	c.rig.router.Stanza(c, st)
}

func (c *client) join() {
	c.send(`<presence to="` + testRoom + `/` + string(c.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/>` +
		`<c hash="sha-1" node="n" ver="v` + string(c.id) + `" xmlns="http://jabber.org/protocol/caps"/></presence>`)
	synctest.Wait()
}

// count returns how many received stanzas satisfy ok.
func (c *client) count(ok func(*stanza.Element) bool) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := 0
	for _, st := range c.received {
		if ok(st) {
			n++
		}
	}
	return n
}

// jingles returns how many Jingle requests with the action were received.
func (c *client) jingles(action string) int {
	return c.count(func(st *stanza.Element) bool {
		j := st.Child("urn:xmpp:jingle:1", "jingle")
		return j != nil && j.Attr("action") == action
	})
}

// unavailable returns how many unavailable presences of an occupant were received.
func (c *client) unavailable(of *client) int {
	return c.count(func(st *stanza.Element) bool {
		return st.Local == "presence" && st.Attr("type") == "unavailable" && st.Attr("from") == testRoom+"/"+string(of.id)
	})
}

func wait(d time.Duration) {
	time.Sleep(d) // virtual time
	synctest.Wait()
}

var errNoPorts = errors.New("no ports")
