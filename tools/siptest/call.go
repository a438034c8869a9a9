package siptest

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/gateway/sip/codec"
)

// Invite describes a call. The zero value is a call with PCMA.
type Invite struct {
	Number, Name string
	Called       string
	Codec        codec.Codec
	Headers      []string // whole lines
}

// Call is one call of a peer.
type Call struct {
	// Requests has what the node has sent within the call. It drops what does not fit.
	Requests chan Message

	peer      *Peer
	invite    Invite
	id, from  string
	responses chan Message
	life      context.Context
	end       context.CancelFunc

	mu       sync.Mutex
	to       string
	sequence int
	answer   func(Message) Message
	socket   net.PacketConn
	remote   netip.AddrPort
	outgoing rtp.Header
	source   func(pcm []int16)
	lose     func() bool
	event    []byte // the key that is down
	heard    []heard
}

// NewCall returns a call that has sent nothing yet.
func (p *Peer) NewCall(invite Invite) *Call {
	invite.Codec, invite.Called = cmp.Or(invite.Codec, codec.PCMA), cmp.Or(invite.Called, "100")
	c := &Call{
		Requests: make(chan Message, 64), peer: p, invite: invite, id: rand.Text(), responses: make(chan Message, 64),
		from:     fmt.Sprintf(`"%s" <sip:%s@%s>;tag=%s`, invite.Name, cmp.Or(invite.Number, "+49301234567"), p.local, rand.Text()),
		to:       fmt.Sprintf("<sip:%s@%s>", invite.Called, p.node),
		outgoing: rtp.Header{Version: 2, SSRC: 1, SequenceNumber: 65000, Timestamp: 1<<32 - 8000},
	}
	c.life, c.end = context.WithCancel(p.life)
	c.Speak(0)
	c.Move()
	p.running.Go(c.sendAudio)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls[c.id] = c
	return c
}

// Dial returns an established call, which sends silence, or fails the test.
func (p *Peer) Dial(invite Invite) *Call {
	p.t.Helper()
	c := p.NewCall(invite)
	if response := c.Invite(c.SDP(), invite.Headers...); response.Status() != 200 {
		p.t.Fatalf("the INVITE got %q", response.Start)
	}
	return c
}

// SDP returns the call's description, with further attributes such as "sendonly".
func (c *Call) SDP(attributes ...string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	at, family := addrPort(c.socket.LocalAddr()), "IP4"
	if at.Addr().Is6() {
		family = "IP6"
	}
	text := fmt.Sprintf("v=0\r\no=- 1 %d IN %s %s\r\ns=-\r\nc=IN %[2]s %[3]s\r\nt=0 0\r\nm=audio %[4]d RTP/AVP %[5]d %[6]d\r\n",
		c.sequence, family, at.Addr(), at.Port(), payloadTypes[c.invite.Codec], eventType)
	for _, attribute := range append([]string{fmt.Sprintf("rtpmap:%d telephone-event/8000", eventType)}, attributes...) {
		text += "a=" + attribute + "\r\n"
	}
	return text
}

// NewRequest returns the call's next request.
func (c *Call) NewRequest(method, body string, headers ...string) Message {
	c.mu.Lock()
	defer c.mu.Unlock()
	if method != "ACK" {
		c.sequence++
	}
	p := c.peer
	return Message{Start: fmt.Sprintf("%s sip:%s@%s SIP/2.0", method, c.invite.Called, p.node), Body: body, Headers: slices.Concat([]string{
		fmt.Sprintf("Via: SIP/2.0/%s %s;branch=z9hG4bK%s;rport", p.transport, p.local, rand.Text()),
		"From: " + c.from, "To: " + c.to, "Call-ID: " + c.id, fmt.Sprintf("CSeq: %d %s", c.sequence, method), "Max-Forwards: 70",
		fmt.Sprintf("Contact: <sip:caller@%s>", p.local),
	}, headers)}
}

// Do sends a request until it gets a final response. After 32 s it returns the zero value.
func (c *Call) Do(request Message) Message {
	timeout := time.After(32 * time.Second)
	for c.peer.Send(request); ; {
		select {
		case response := <-c.responses:
			if response.Status() < 200 || response.Header("CSeq") != request.Header("CSeq") {
				continue
			}
			if response.Status() == 200 {
				c.follow(response)
			}
			return response
		case <-time.After(500 * time.Millisecond):
			c.peer.Send(request)
		case <-timeout:
			return Message{}
		}
	}
}

func (c *Call) follow(response Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if response.Method() == "INVITE" {
		c.to = response.Header("To")
	}
	var family, host string
	for line := range strings.Lines(response.Body) {
		_, _ = fmt.Sscanf(line, "c=IN %s %s", &family, &host)
		var port uint16
		if _, err := fmt.Sscanf(line, "m=audio %d", &port); err == nil && port != 0 {
			c.remote = netip.AddrPortFrom(netip.MustParseAddr(host), port)
		}
	}
}

// Request sends a request within the call, and returns its response.
func (c *Call) Request(method, body string, headers ...string) Message {
	return c.Do(c.NewRequest(method, body, headers...))
}

// Invite sends an INVITE, acknowledges its response and returns it.
func (c *Call) Invite(sdp string, headers ...string) Message {
	request := c.NewRequest("INVITE", sdp, headers...)
	response := c.Do(request)
	ack := c.NewRequest("ACK", "")
	if response.Status() != 200 {
		ack.Headers[0], ack.Headers[2] = request.Headers[0], "To: "+response.Header("To")
	}
	c.peer.Send(ack)
	return response
}

// Responses has the responses that no request has taken.
func (c *Call) Responses() <-chan Message { return c.responses }

// AnswerWith replaces the 200 with which the call answers the node's requests. The zero value is not sent.
func (c *Call) AnswerWith(answer func(request Message) Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answer = answer
}

func (c *Call) receive(m Message) {
	if m.Status() != 0 {
		offer(c.responses, m)
		return
	}
	offer(c.Requests, m)
	c.mu.Lock()
	answer := c.answer
	c.mu.Unlock()
	reply := m.Reply(200)
	switch {
	case m.Method() == "ACK":
		return
	case answer != nil:
		reply = answer(m)
	case m.Method() == "INVITE":
		reply.Body = c.SDP()
	}
	if reply.Start != "" {
		c.peer.Send(reply)
	}
	if m.Method() == "BYE" {
		c.end()
	}
}

// HangUp sends BYE and returns its response.
func (c *Call) HangUp() Message {
	response := c.Request("BYE", "")
	c.Vanish()
	return response
}

// Vanish ends the call without telling the node.
func (c *Call) Vanish() {
	c.end()
	c.peer.mu.Lock()
	defer c.peer.mu.Unlock()
	delete(c.peer.calls, c.id)
}

// Ended is closed when either side has hung up.
func (c *Call) Ended() <-chan struct{} { return c.life.Done() }
