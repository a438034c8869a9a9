package participant

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func (p *Participant) iq(st *stanza.Element) {
	reply := func(kind, payload string) {
		p.stream.Send(fmt.Sprintf(`<iq id="%s" to="%s" type="%s" xmlns="jabber:client">%s</iq>`, escape(st.Attr("id")), escape(st.Attr("from")), kind, payload))
	}
	if query := st.Child(nsDisco, "query"); query != nil && st.Attr("type") == "get" {
		reply("result", discoInfo(p.cfg.Features, escape(query.Attr("node"))))
		return
	}
	jingle := st.Child(nsJingle, "jingle")
	if jingle == nil {
		if t := st.Attr("type"); t == "get" || t == "set" {
			reply("result", "")
		}
		return
	}
	reply("result", "")
	if room, _, _ := strings.Cut(st.Attr("from"), "/"); room != p.RoomJID() {
		return // it concerns the session of a former room
	}
	switch jingle.Attr("action") {
	case "session-initiate":
		o, err := parseOffer(jingle)
		if err == nil {
			err = p.accept(o)
		}
		p.fail(err)
	case "transport-info":
		o, err := parseOffer(jingle)
		if err == nil && o.restart != "" && !p.cfg.NoICERestart {
			err = p.restart(o)
		}
		p.fail(err)
	case "session-terminate":
		p.mu.Lock()
		p.ended = "terminated"
		if r := jingle.Child(nsJingle, "reason"); r != nil && len(r.Children) > 0 {
			p.ended = r.Children[0].Local
		}
		p.mu.Unlock()
		p.endSession()
	}
}

func (p *Participant) endSession() {
	p.mu.Lock()
	t, ws := p.transport, p.channel
	p.transport, p.channel, p.dataChannel = nil, nil, nil
	if t != nil {
		p.connected = make(chan struct{})
		clear(p.maps)
	}
	p.mu.Unlock()
	if ws != nil {
		_ = ws.CloseNow()
	}
	if t != nil {
		p.done.Go(func() { t.Close(true) })
	}
}

func (p *Participant) accept(o offer) error {
	p.endSession()
	transport, err := newTransport(p.cfg)
	if err != nil {
		return err
	}
	p.mu.Lock()
	p.transport, p.lastOffer = transport, o
	connected, declared := p.connected, p.declared
	p.declared = false
	p.mu.Unlock()
	xml, err := p.acceptXML(o, transport)
	if err != nil {
		return err
	}
	p.stream.Send(fmt.Sprintf(`<iq id="%s" to="%s/focus" type="set" xmlns="jabber:client">%s</iq>`, p.stream.NewID(), p.RoomJID(), xml))
	if info := p.sourceInfo(); info != "" && !declared {
		p.SendPresence(info)
	}
	p.done.Go(func() {
		ctx, cancel := context.WithTimeout(p.ctx, 20*time.Second)
		defer cancel()
		var channel sync.WaitGroup
		defer channel.Wait()
		if p.cfg.OnChannel != nil {
			p.done.Go(func() { p.keepChannel(transport) })
		} else if o.webSocket != "" && !p.cfg.NoWebSocket {
			channel.Go(func() { p.fail(p.openChannel(ctx, o.webSocket, transport)) })
		}
		if p.cfg.SignallingOnly {
			return
		}
		if err := transport.Connect(ctx, o.remote); err != nil {
			if p.Transport() == transport { // else the session ended meanwhile
				p.fail(err)
			}
			return
		}
		if o.sctp && p.cfg.NoWebSocket {
			if err := p.openDataChannel(transport); err != nil && p.Transport() == transport {
				p.fail(err)
			}
		}
		channel.Wait() // so that the channel is usable once Connected is closed
		close(connected)
	})
	return nil
}

// restart follows the server to another transport.
func (p *Participant) restart(o offer) error {
	t := p.Transport()
	if t == nil {
		return errors.New("transport-info without a session")
	}
	p.mu.Lock()
	sid := p.lastOffer.sid
	p.mu.Unlock()
	if o.sid != sid { // from a node that has revived a former session
		return nil
	}
	ufrag, pwd, err := t.Restart(o.remote)
	if err != nil {
		return err
	}
	p.mu.Lock()
	o.bridgeSession, o.webSocket = p.lastOffer.bridgeSession, cmp.Or(o.webSocket, p.lastOffer.webSocket)
	o.dtx = p.lastOffer.dtx
	p.lastOffer = o
	p.mu.Unlock()
	var contents string
	for _, name := range []string{"audio", "video"} {
		contents += fmt.Sprintf(`<content creator="initiator" name="%s"><transport ice-generation="%s" pwd="%s" ufrag="%s" xmlns="%s"/></content>`, name, o.restart, pwd, ufrag, nsICE)
	}
	p.stream.Send(fmt.Sprintf(`<iq id="%s" to="%s/focus" type="set" xmlns="jabber:client"><jingle action="transport-info" initiator="%s" sid="%s" xmlns="%s">%s</jingle></iq>`,
		p.stream.NewID(), p.RoomJID(), o.initiator, o.sid, nsJingle, contents))
	return nil
}

// RequestICERestart asks for an ICE restart in place, as Jitsi's clients do.
func (p *Participant) RequestICERestart() {
	p.mu.Lock()
	o := p.lastOffer
	p.mu.Unlock()
	p.stream.Send(fmt.Sprintf(`<iq id="%s" to="%s/focus" type="set" xmlns="jabber:client"><jingle action="session-info" initiator="%s" sid="%s" xmlns="%s"><bridge-session ice-restart="true" xmlns="http://jitsi.org/protocol/focus"/></jingle></iq>`,
		p.stream.NewID(), p.RoomJID(), o.initiator, o.sid, nsJingle))
}

// RestartSession ends the media session, clears its errors, and requests a new one.
func (p *Participant) RestartSession() {
	p.mu.Lock()
	o := p.lastOffer
	p.failure = nil
	p.mu.Unlock()
	p.endSession()
	p.stream.Send(fmt.Sprintf(`<iq id="%s" to="%s/focus" type="set" xmlns="jabber:client"><jingle action="session-terminate" initiator="%s" sid="%s" xmlns="%s"><reason><connectivity-error/></reason><bridge-session id="%s" restart="true" xmlns="%s"/></jingle></iq>`,
		p.stream.NewID(), p.RoomJID(), o.initiator, o.sid, nsJingle, o.bridgeSession, nsFocus))
}

// Destination returns scheme and host of the node that the last offer moves the session to, "" when it names none.
func (p *Participant) Destination() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lastOffer.socket
}

// Follow waits until the old node has closed the stream's socket, and resumes at url, or at the node that the last
// restart named. It then opens the bridge channel there.
func (p *Participant) Follow(ctx context.Context, url string) error {
	select {
	case <-p.stream.Failed():
	case <-ctx.Done():
		return fmt.Errorf("%s waits for the end of its socket: %w", p.cfg.Name, ctx.Err())
	}
	p.stream.Cut()
	p.mu.Lock()
	o, old, t := p.lastOffer, p.channel, p.transport
	p.channel = nil
	p.mu.Unlock()
	if url == "" {
		url = o.socket + "/xmpp-websocket"
	}
	if err := p.stream.Resume(ctx, url); err != nil {
		return fmt.Errorf("%s: %w", p.cfg.Name, err)
	}
	if old != nil {
		_ = old.CloseNow()
	}
	if at, _, _ := strings.Cut(url, "/xmpp-websocket"); !strings.HasPrefix(o.webSocket, at+"/") || t == nil || p.cfg.NoWebSocket {
		return nil // a new session follows, with a channel of its own
	}
	return p.openChannel(ctx, o.webSocket, t)
}
