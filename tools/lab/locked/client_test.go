//go:build lab && linux

package locked_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

const (
	nsUser  = "http://jabber.org/protocol/muc#user"
	nsOwner = "http://jabber.org/protocol/muc#owner"

	audioSSRC     = 1000
	opusType      = 111
	audioInterval = 200 * time.Millisecond
	// opusTOC starts an audio payload, and the sender's endpoint ID follows.
	opusTOC = "\x78"
)

// credentials are what a client offers when it joins.
type credentials struct {
	password, ticket string
	knock            bool
}

// client is one session. It keeps what it has received, also if its join fails.
type client struct {
	*participant.Participant // nil unless the join has succeeded
	name                     string
	node                     *lab.Member
	answered                 chan struct{} // closed when the join has returned
	err                      error         // of the join

	mu       sync.Mutex
	received []byte            // all stanzas and bridge messages
	roles    map[string]string // of the present occupants, by endpoint ID
	audio    map[string]int    // packets, by the sender's endpoint ID
	knocks   map[string]string // JIDs in the lobby, by display name
	ticket   string
	removal  string // the presence that ended its occupancy
}

func socketURL(node *lab.Member) string {
	return "ws" + strings.TrimPrefix(node.Origin(), "http") + "/xmpp-websocket"
}

// arrive starts a join. The client stays connected and sends audio until the test ends, even after a removal.
func (m *meeting) arrive(name string, node *lab.Member, with credentials) *client {
	c := &client{
		name: name + " at " + node.Region, node: node, answered: make(chan struct{}),
		roles: map[string]string{}, audio: map[string]int{}, knocks: map[string]string{},
	}
	m.clients.Go(func() {
		c.Participant, c.err = participant.Join(m.ctx, participant.Config{
			URL: socketURL(node), Domain: "localhost", Room: m.room, Name: c.name, Network: m.network,
			Password: with.password, Ticket: &with.ticket, Knock: with.knock, SSRCs: participant.SSRCs{Audio: audioSSRC},
			OnStanza: c.onStanza, OnBridge: c.record, OnRTP: c.onRTP, IgnoreStaleAcks: true,
		})
		close(c.answered)
		if c.err == nil {
			c.speak(m.ctx)
			c.Abort()
		}
	})
	return c
}

func (c *client) awaitJoin() error {
	select {
	case <-c.answered:
	case <-time.After(timeout):
		return fmt.Errorf("%s is neither admitted nor refused within %v", c.name, timeout)
	}
	if c.err != nil {
		return fmt.Errorf("%s: %w", c.name, c.err)
	}
	return nil
}

func (c *client) speak(ctx context.Context) {
	packet := rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: opusType, SSRC: audioSSRC}, Payload: []byte(opusTOC + c.Endpoint())}
	for ; ctx.Err() == nil; time.Sleep(audioInterval) {
		packet.SequenceNumber++
		packet.Timestamp += uint32(48 * audioInterval.Milliseconds())
		raw, err := packet.Marshal()
		if transport := c.Transport(); err == nil && transport != nil {
			_ = transport.WriteRTP(raw) // fails while the transport is not connected
		}
	}
}

func (c *client) onRTP(header *rtp.Header, packet []byte, _ time.Time) {
	if header.PayloadType != opusType {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.audio[string(packet[bytes.LastIndex(packet, []byte(opusTOC))+1:])]++
}

func (c *client) record(raw []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.received = append(c.received, raw...)
}

func (c *client) onStanza(raw []byte, st *stanza.Element) {
	c.record(raw)
	c.mu.Lock()
	defer c.mu.Unlock()
	if ticket := st.Child("urn:atoll:ticket", "ticket"); ticket != nil {
		c.ticket = ticket.Text
	}
	room, nick, _ := strings.Cut(st.Attr("from"), "/")
	x := st.Child(nsUser, "x")
	if st.Local != "presence" || nick == "focus" || x == nil || x.Child(nsUser, "item") == nil {
		return
	}
	switch item := x.Child(nsUser, "item"); {
	case strings.Contains(room, "@lobby."):
		if name := st.Child("*", "nick"); name != nil {
			c.knocks[name.Text] = item.Attr("jid")
		}
	case st.Attr("type") != "unavailable":
		c.roles[nick] = item.Attr("role")
		if strings.HasPrefix(st.Attr("to"), nick) {
			c.removal = ""
		}
	case strings.HasPrefix(st.Attr("to"), nick):
		c.removal = string(raw)
		clear(c.roles)
	default:
		delete(c.roles, nick)
	}
}

func (c *client) hasReceived(text string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return bytes.Contains(c.received, []byte(text))
}

func (c *client) packetsFrom(sender *client) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.audio[sender.Endpoint()]
}

func (c *client) lastTicket() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ticket
}

func (c *client) isOccupant() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.roles) > 0
}

// checkRoster checks that the client sees exactly these occupants, and that only the first one moderates.
func (c *client) checkRoster(occupants []*client) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.removal != "" {
		return fmt.Errorf("%s was removed: %s", c.name, c.removal)
	}
	want := "moderator"
	for _, o := range occupants {
		if got := c.roles[o.Endpoint()]; got != want {
			return fmt.Errorf("%s sees %s with the role %q, want %q", c.name, o.name, got, want)
		}
		want = "participant"
	}
	if len(c.roles) != len(occupants) {
		return fmt.Errorf("%s sees %v, want %d occupants", c.name, c.roles, len(occupants))
	}
	return nil
}

// askAsOwner sends a request that only a moderator may make.
func (c *client) askAsOwner(ctx context.Context, kind, payload string) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	answer, err := c.Stream().Request(ctx, c.RoomJID(), kind, `<query xmlns="`+nsOwner+`">`+payload+`</query>`)
	if err == nil && answer.Attr("type") != "result" {
		return fmt.Errorf("%s may not configure the room: %s", c.name, answer.Raw)
	}
	return err
}

func (c *client) configure(ctx context.Context, field, value string) error {
	return c.askAsOwner(ctx, "set", `<x type="submit" xmlns="jabber:x:data">`+
		`<field var="FORM_TYPE"><value>http://jabber.org/protocol/muc#roomconfig</value></field>`+
		`<field var="muc#roomconfig_`+field+`"><value>`+value+`</value></field></x>`)
}

func (c *client) sendMessage(to, payload string) {
	c.Stream().Send(`<message to="` + to + `" xmlns="jabber:client">` + payload + `</message>`)
}

// admit invites a guest as soon as the client sees it in the lobby.
func (c *client) admit(ctx context.Context, guest *client) error {
	c.JoinLobby(strings.Replace(c.RoomJID(), "@conference.", "@lobby.", 1))
	var jid string
	err := lab.Eventually(ctx, timeout, func(context.Context) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if jid = c.knocks[guest.name]; jid == "" {
			return fmt.Errorf("%s does not see %s in the lobby", c.name, guest.name)
		}
		return nil
	})
	if err == nil {
		c.sendMessage(c.RoomJID(), `<x xmlns="`+nsUser+`"><invite to="`+jid+`"/></x>`)
	}
	return err
}

// resume waits for the end of the client's socket and continues the session at another node.
func (c *client) resume(ctx context.Context, node *lab.Member) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c.node = node
	return c.Follow(ctx, socketURL(node))
}
