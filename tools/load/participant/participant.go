// Package participant is a client without a browser. It uses the stock client's protocols (XMPP over WebSocket with
// stream management, the conference request, presence, Jingle and the bridge channel) with real ICE, DTLS and SRTP.
// Contract tests use it, and the benchmark loads a node with many of them.
//
// One lock guards its state (occupants, source maps and chat). Callbacks run on its reading goroutines and must not block.
package participant

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"
	"github.com/pion/datachannel"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Config configures a [Participant].
type Config struct {
	URL      string // of the XMPP WebSocket
	Domain   string
	Room     string // localpart
	Name     string
	Password string
	// User and UserPassword log in by SASL PLAIN. Without User the login is anonymous.
	User, UserPassword string
	// Knock makes [Join] wait in the lobby, if the room has one, until a moderator admits the participant.
	Knock bool
	// FollowMoves makes the participant change rooms when a moderator asks for that.
	FollowMoves bool
	// Ticket, if not nil, requests room tickets as the web client does. It is the last ticket, or "" at first.
	Ticket *string
	SSRCs  SSRCs
	// Features are the advertised disco features; nil means [Features]. Without SSRC rewriting, sources arrive by source-add.
	Features []string
	// Codecs are the advertised video codecs, such as "av1,vp8". Default: vp8.
	Codecs string
	// SignallingOnly never connects media: the offer is accepted, the transport stays idle.
	SignallingOnly bool
	// Muted declares the sources as muted in the presence, and sends the video type "none" when the bridge channel
	// opens, as Jitsi's client does.
	Muted bool
	// NoICERestart ignores the server's ICE restarts, as all clients before August 2026 do.
	NoICERestart bool
	// Firefox chooses the uplink as Firefox does: it ignores the NOMINATION attribute, follows a later nomination only to a pair of
	// higher priority, and closes an ICE generation as soon as the next has connected.
	Firefox bool
	// ReceiverReports sends one every second. They carry the highest sequence numbers, and admit no loss.
	ReceiverReports bool
	// IgnoreStaleAcks tolerates a decreasing XEP-0198 counter, as the web client does. That happens after a resumption
	// across a partition.
	IgnoreStaleAcks bool
	// NoWebSocket never opens the bridge channel's WebSocket, as behind a proxy that blocks it, and accepts an offer of SCTP. Without
	// it, the participant declines SCTP.
	NoWebSocket bool
	Network     Network // nil for the host's network
	// OnChannel is called whenever the bridge channel has opened. With it, the participant sends nothing there by itself, and reopens
	// the channel as the page does: when it ends, and when an offer names another URL.
	OnChannel func()
	// OnClaimed is called with the standby's URL when that has claimed the session. With it, the participant keeps an idle socket
	// there, as the page does.
	OnClaimed func(url string)
	// StandbyURL is the scheme and host of a standby that knows no URL of its own.
	StandbyURL string

	// OnProtected is called with every SRTP and SRTCP packet as it arrives, also with copies. Calls may overlap. It needs a Network.
	OnProtected func(from netip.AddrPort, packet []byte)

	OnRTP    func(header *rtp.Header, packet []byte, arrived time.Time)
	OnRTCP   func(compound []byte)
	OnBridge func(raw []byte)
	OnStanza func(raw []byte, st *stanza.Element)
	OnRaw    func(sent bool, message []byte)
}

// Chat is a received groupchat message.
type Chat struct{ From, Body string }

// Participant is one client in one room.
type Participant struct {
	cfg    Config
	room   atomic.Pointer[string]
	stream *Stream
	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup

	transport *Transport
	standsBy  atomic.Bool

	mu          sync.Mutex
	channel     *websocket.Conn
	dataChannel *datachannel.DataChannel // instead of channel
	constraints map[string]any           // the last receiver constraints sent
	maps        map[uint32]Mapping
	occupants   map[string]string // nick -> JID
	chats       []Chat
	subject     string
	inRoom      bool // self-presence has been received
	switching   bool // it is between two rooms
	leaving     bool
	declared    bool   // its join has named the sources of the next media session
	nextRoom    string // joined once the current room confirms the leave
	joined      chan struct{}
	connected   chan struct{} // of the current session
	lastOffer   offer         // including restarts
	ended       string        // reason of the last session-terminate
	failure     error
	changed     chan struct{} // closed and replaced whenever something above changes
}

// Join connects, sends the conference request and enters the room. It returns after the self-presence. Media follows
// once somebody else is there (see Connected).
func Join(ctx context.Context, cfg Config) (*Participant, error) {
	if cfg.Features == nil {
		cfg.Features = Features
	}
	if cfg.Codecs == "" {
		cfg.Codecs = "vp8"
	}
	p := &Participant{
		cfg:       cfg,
		maps:      make(map[uint32]Mapping),
		occupants: make(map[string]string),
		joined:    make(chan struct{}),
		connected: make(chan struct{}),
		changed:   make(chan struct{}),
	}
	room := cfg.Room + "@conference." + cfg.Domain
	p.room.Store(&room)
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.stream = NewStream(cfg.URL, cfg.Domain, p.handle, cfg.OnRaw)
	p.stream.network, p.stream.ignoreStaleAcks = cfg.Network, cfg.IgnoreStaleAcks
	p.stream.user, p.stream.password = cfg.User, cfg.UserPassword
	if err := p.enter(ctx); err != nil {
		p.Abort()
		return nil, err
	}
	if cfg.OnClaimed != nil {
		p.done.Go(p.keepIdleSocket)
	}
	return p, nil
}

func (p *Participant) enter(ctx context.Context) error {
	if err := p.stream.Connect(ctx); err != nil {
		return err
	}
	for _, q := range []struct{ to, payload string }{
		{p.cfg.Domain, `<services xmlns="urn:xmpp:extdisco:2"/>`},
		{p.cfg.Domain, `<query xmlns="` + nsDisco + `"/>`},
	} {
		// The stock client does not wait for these answers.
		p.stream.Send(fmt.Sprintf(`<iq id="%s" to="%s" type="get" xmlns="jabber:client">%s</iq>`, p.stream.NewID(), q.to, q.payload))
	}
	answer, err := p.stream.Request(ctx, "focus."+p.cfg.Domain, "set",
		`<conference machine-uid="0123456789abcdef" room="`+p.RoomJID()+`" xmlns="http://jitsi.org/protocol/focus"><property name="rtcstatsEnabled" value="false"/><property name="visitors-version" value="1"/></conference>`)
	if err != nil {
		return err
	}
	conference := answer.Child("http://jitsi.org/protocol/focus", "conference")
	if conference == nil || conference.Attr("ready") != "true" {
		return fmt.Errorf("conference request: answer is %s", answer.Raw)
	}
	p.sendPresence("{}", true, "")
	select {
	case <-p.joined:
	case <-p.stream.Failed():
		return fmt.Errorf("join %s: the stream ended", p.RoomJID())
	case <-ctx.Done():
		return fmt.Errorf("join %s: %w", p.RoomJID(), ctx.Err())
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failure
}

// SendPresence sends the whole presence of a stock client with the given SourceInfo JSON, unless it is leaving its room.
func (p *Participant) SendPresence(sourceInfo string) {
	if !p.isLeaving() {
		p.sendPresence(sourceInfo, false, "")
	}
}

// sendPresence enters the room if join is set.
func (p *Participant) sendPresence(sourceInfo string, join bool, password string) {
	muc, credentials := `<x xmlns="`+nsMUC+`"/>`, ""
	if password = cmp.Or(password, p.cfg.Password); password != "" {
		credentials = `<password>` + escape(password) + `</password>`
	}
	if p.cfg.Ticket != nil {
		credentials += `<ticket xmlns="urn:atoll:ticket">` + escape(*p.cfg.Ticket) + `</ticket>`
	}
	if credentials != "" {
		muc = `<x xmlns="` + nsMUC + `">` + credentials + `</x>`
	}
	if !join { // the MUC element would join again (XEP-0045 7.2.1)
		muc = ""
	}
	p.stream.Send(`<presence to="` + p.RoomJID() + `/` + p.Endpoint() + `" xmlns="jabber:client">` + muc +
		`<stats-id>Go-load</stats-id><c hash="sha-1" node="` + capsNode + `" ver="` + capsVersion(p.cfg.Features) + `" xmlns="` + nsCaps + `"/>` +
		`<SourceInfo>` + escape(sourceInfo) + `</SourceInfo><jitsi_participant_codecList>` + escape(p.cfg.Codecs) + `</jitsi_participant_codecList>` +
		`<nick xmlns="http://jabber.org/protocol/nick">` + escape(p.cfg.Name) + `</nick></presence>`)
}

// Endpoint returns the endpoint ID: the first eight characters of the JID.
func (p *Participant) Endpoint() string { return p.stream.JID[:8] }

// JID returns the full JID.
func (p *Participant) JID() string { return p.stream.JID }

// RoomJID returns the bare JID of the room that the participant is in or is entering.
func (p *Participant) RoomJID() string { return *p.room.Load() }

// Stream returns the XMPP stream, to cut it, resume it or send stanzas on it.
func (p *Participant) Stream() *Stream { return p.stream }

// Connected is closed when the current session's media is connected.
func (p *Participant) Connected() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.connected
}

// AwaitMedia waits until media is connected, has failed, or ctx ends.
func (p *Participant) AwaitMedia(ctx context.Context) error {
	for {
		p.mu.Lock()
		connected, changed, failure := p.connected, p.changed, p.failure
		p.mu.Unlock()
		if failure != nil {
			return failure
		}
		select {
		case <-connected:
			return nil
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%s waits for media: %w", p.cfg.Name, ctx.Err())
		}
	}
}

// Transport returns the current session's media transport, or nil.
func (p *Participant) Transport() *Transport {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.transport
}

// Chat sends a groupchat message.
func (p *Participant) Chat(body string) {
	p.stream.Send(`<message id="` + p.stream.NewID() + `" to="` + p.RoomJID() + `" type="groupchat" xmlns="jabber:client"><body>` + escape(body) + `</body></message>`)
}

// State is a participant's view of its room.
type State struct {
	Occupants map[string]string
	Chats     []Chat
	Subject   string
	Maps      map[uint32]Mapping
	Ended     string
}

// State returns a copy of the current state.
func (p *Participant) State() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := State{Occupants: make(map[string]string), Maps: make(map[uint32]Mapping), Chats: append([]Chat(nil), p.chats...), Subject: p.subject, Ended: p.ended}
	for k, v := range p.occupants {
		s.Occupants[k] = v
	}
	for k, v := range p.maps {
		s.Maps[k] = v
	}
	return s
}

// Await waits until ok holds for the state. If ctx ends first, the error includes what.
func (p *Participant) Await(ctx context.Context, what string, ok func(State) bool) error {
	for {
		p.mu.Lock()
		changed := p.changed
		p.mu.Unlock()
		if ok(p.State()) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%s waits for %s: %w", p.cfg.Name, what, ctx.Err())
		}
	}
}

// Leave leaves the room and closes the stream, as on a hang-up.
func (p *Participant) Leave() {
	p.stream.Send(`<presence to="` + p.RoomJID() + `/` + p.Endpoint() + `" type="unavailable" xmlns="jabber:client"/>`)
	p.stream.Close()
	p.shutdown(true)
}

// Abort drops all connections without notifying the node.
func (p *Participant) Abort() {
	if t := p.Transport(); t != nil {
		t.SuppressDTLS()
	}
	p.stream.Cut()
	p.shutdown(false)
}

// shutdown closes everything but the stream. That is already closed, so no new session can start.
func (p *Participant) shutdown(graceful bool) {
	p.mu.Lock()
	channel, transport := p.channel, p.transport
	p.channel, p.failure = nil, errClosed
	p.mu.Unlock()
	if transport != nil && !graceful {
		transport.SuppressDTLS()
	}
	p.cancel()
	if channel != nil {
		_ = channel.CloseNow()
	}
	if transport != nil {
		transport.Close(graceful)
	}
	p.done.Wait()
}

func (p *Participant) handle(raw []byte, st *stanza.Element) {
	if p.cfg.OnStanza != nil {
		p.cfg.OnStanza(raw, st)
	}
	from, _, _ := strings.Cut(st.Attr("from"), "/")
	switch {
	case p.follow(st):
	case st.Local == "iq":
		p.iq(st)
	case from != p.RoomJID():
	case st.Local == "presence":
		p.presence(st)
	case st.Local == "message":
		p.message(st)
	}
	p.notify()
}

// notify wakes the callers of Await.
func (p *Participant) notify() {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *Participant) presence(st *stanza.Element) {
	_, nick, _ := strings.Cut(st.Attr("from"), "/")
	p.mu.Lock()
	defer p.mu.Unlock()
	switch st.Attr("type") {
	case "error":
		p.failure = fmt.Errorf("join refused: %s", st.Raw)
		p.markJoined()
		return
	case "unavailable":
		delete(p.occupants, nick)
		return
	}
	x := st.Child(nsMUCUser, "x")
	if x == nil {
		return
	}
	if item := x.Child(nsMUCUser, "item"); item != nil {
		p.occupants[nick] = item.Attr("jid")
	}
	for _, s := range x.Children {
		if s.Local == "status" && s.Attr("code") == "110" {
			p.inRoom, p.switching = true, false
			p.markJoined()
		}
	}
}

func (p *Participant) markJoined() {
	select {
	case <-p.joined:
	default:
		close(p.joined)
	}
}

func (p *Participant) message(st *stanza.Element) {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, nick, _ := strings.Cut(st.Attr("from"), "/")
	if body := st.Child("jabber:client", "body"); body != nil {
		p.chats = append(p.chats, Chat{From: nick, Body: body.Text})
	}
	if subject := st.Child("jabber:client", "subject"); subject != nil {
		p.subject = subject.Text
	}
}

func (p *Participant) fail(err error) {
	if err == nil || p.ctx.Err() != nil {
		return
	}
	p.mu.Lock()
	p.failure = errors.Join(p.failure, err)
	p.mu.Unlock()
	p.notify()
}

// Err returns the errors since the join, or nil.
func (p *Participant) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failure
}

// sourceInfo returns the presence's SourceInfo, or "" for a receive-only participant.
func (p *Participant) sourceInfo() string {
	var parts []string
	if p.cfg.SSRCs.Audio != 0 {
		parts = append(parts, fmt.Sprintf(`"%s-a0":{"muted":%t}`, p.Endpoint(), p.cfg.Muted))
	}
	if len(p.cfg.SSRCs.Video) > 0 {
		parts = append(parts, fmt.Sprintf(`"%s-v0":{"muted":%t}`, p.Endpoint(), p.cfg.Muted))
	}
	if len(parts) == 0 {
		return ""
	}
	return "{" + strings.Join(parts, ",") + "}"
}

var errClosed = errors.New("participant is closed")

var escaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "'", "&apos;")

func escape(s string) string { return escaper.Replace(s) }
