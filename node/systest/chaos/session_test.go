package chaos

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// The page's timeouts: xmpp/stream.ts, meeting/media.ts, media/flow.ts.
const (
	silenceTimeout  = 1500 * time.Millisecond
	pingInterval    = 10 * time.Second
	resumeTimeout   = 4 * time.Second
	restartTimeout  = 3 * time.Second
	iceFailedAfter  = 15 * time.Second
	maxResumeDenied = 3

	pollInterval = 50 * time.Millisecond
	// standbyDelay is how long a session can be without a standby after it began or moved. It is lost if its node fails in that time.
	standbyDelay = 2 * time.Second
)

// session is one XMPP session of a client, with one endpoint id.
type session struct {
	*participant.Participant
	c *client
	*receiver
	sender     *sender
	ticketless bool
	entered    time.Time // that of its client
	readmitted sync.Once
	downlink   testcluster.Downlink
	claimedBy  atomic.Pointer[string] // the standby, until the session has resumed

	channelOpened, thrownOut atomic.Bool
	endpointMessages         atomic.Int32
	closeAnswered            atomic.Bool // the last message closed the stream, and was no redirect
	expires                  atomic.Bool // its client is offline for longer than it lasts

	mu        sync.Mutex
	presence  map[string]string // SourceInfo by endpoint
	roster    roster
	lastHeard time.Time // on the XMPP socket
	modules   moduleView
	recording recordingView
	endpoint  string // known from the bind on, also when the join fails

	// The rest belongs to attend.
	transport                 *participant.Transport
	told                      intent
	destination, at           string // nodes: where the media moves, and where the socket is
	arrived, pinged, reinvite time.Time
}

var (
	boundJID   = regexp.MustCompile(`<jid[^>]*>([0-9a-f]{8})`)
	joinedRoom = regexp.MustCompile(`^<presence to="([^/]*@(?:conference|breakout)[^/]*)/[^>]*><x `)
)

func (c *client) enter(at string) (*session, error) {
	s := &session{c: c, receiver: newReceiver(), sender: newSender(), presence: map[string]string{}, roster: newRoster(), at: at}
	c.mu.Lock()
	ticket := c.ticket
	if ticket == "" {
		c.entered = time.Now()
	}
	s.entered = c.entered
	c.mu.Unlock()
	s.ticketless = ticket == ""
	cfg := participant.Config{
		Password: c.password, Ticket: &ticket, Knock: c.w.hosted != nil, FollowMoves: true,
		URL: at + "/xmpp-websocket", Domain: "localhost", Room: c.room, Name: c.name, Network: networkOf(c.host), SSRCs: ownSSRCs,
		Firefox: c.firefox, ReceiverReports: true, OnStanza: s.onStanza, OnRaw: s.onRaw, OnProtected: s.downlink.Observe,
		OnClaimed: func(url string) { s.c.w.logf("%s is claimed by %s", c.name, url); s.claimedBy.Store(&url) },
		OnRTP: func(h *rtp.Header, packet []byte, at time.Time) {
			s.audit("media", packet)
			s.onRTP(h, packet, at)
			if c.w.tap != nil {
				c.w.tap(s, h, packet)
			}
		},
		OnBridge: func(raw []byte) {
			s.trace("reads", raw)
			s.audit("bridge message", raw)
			s.sender.onBridge(raw)
			if bytes.Contains(raw, []byte("EndpointMessage")) {
				s.endpointMessages.Add(1)
			}
		},
		OnRTCP:    func(compound []byte) { s.touch(); s.sender.onRTCP(compound) },
		OnChannel: func() { s.c.w.logf("%s has a bridge channel", c.name); s.channelOpened.Store(true) },
	}
	if c.plain {
		cfg.Features = slices.DeleteFunc(slices.Clone(participant.Features), func(f string) bool { return strings.Contains(f, "ssrc-rewriting") })
	}
	timeout := resumeTimeout
	if c.w.access != nil {
		timeout = joinTimeout
		cfg.IgnoreStaleAcks = true // the standby beyond a partition has an old counter, which the page ignores
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var err error
	if s.Participant, err = participant.Join(ctx, cfg); err != nil && s.endpoint != "" {
		c.w.vanished(s.endpoint) // the node may have let it in
	}
	s.arrived, s.pinged = time.Now(), time.Now()
	return s, err
}

func (s *session) trace(what string, message []byte) {
	if *traceFlag {
		s.c.w.logf("%s %s %.600s", s.c.name, what, message)
	}
}

func (s *session) onRaw(sent bool, message []byte) {
	s.trace(map[bool]string{true: "sends", false: "receives"}[sent], message)
	if !sent && bytes.HasPrefix(message, []byte("<iq")) {
		s.mu.Lock()
		s.lastHeard = time.Now()
		s.mu.Unlock()
	}
	if m := joinedRoom.FindSubmatch(message); m != nil && sent {
		s.mu.Lock()
		s.modules.room = string(m[1])
		s.mu.Unlock()
	}
	if m := boundJID.FindSubmatch(message); m != nil && !sent {
		s.endpoint = string(m[1])
		s.c.w.access.register(s)
	}
	if !sent && s.c.room == "large" && s.ticketless && bytes.Contains(message, []byte(`code="201"`)) {
		s.c.w.noteOpening()
	}
	if !sent {
		s.audit("stanza", message)
		s.closeAnswered.Store(bytes.HasPrefix(message, []byte("<close ")) && !bytes.Contains(message, []byte("see-other-uri")))
	}
	if text := string(message); !sent && strings.HasPrefix(text, "<stream:error") {
		s.c.w.logf("%s gets %s", s.c.name, text)
		if strings.Contains(text, "<conflict") {
			s.thrownOut.Store(true)
		}
	}
}

// mayYield reports whether a client is new since a recent outage, even if it has reloaded, so that an older meeting may still return.
func (s *session) mayYield() bool {
	w := s.c.w
	outagesBefore := w.outagesSince(s.entered.Add(-restoreTime)) - w.outagesSince(s.entered)
	return outagesBefore > 0 && time.Since(s.entered) < restoreTime
}

func (s *session) onStanza(_ []byte, st *stanza.Element) {
	if s.isFromFormerRoom(st) {
		return
	}
	if jingle := st.Child("urn:xmpp:jingle:1", "jingle"); jingle != nil {
		s.c.w.logf("%s gets %s", s.c.name, jingle.Attr("action"))
		s.onJingle(jingle)
		if jingle.Attr("action") == "session-initiate" {
			s.sender.newSession()
		}
	}
	if ticket := st.Child("urn:atoll:ticket", "ticket"); ticket != nil {
		s.c.mu.Lock()
		s.c.ticket = ticket.Text
		s.c.mu.Unlock()
	}
	if s.c.w.hosted != nil && s.onModuleStanza(st) || st.Local != "presence" {
		return
	}
	_, nick, _ := strings.Cut(st.Attr("from"), "/")
	if st.Attr("type") == "unavailable" && nick == s.endpoint {
		s.thrownOut.Store(true)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.recording.update(nick, st) {
		s.c.w.logf("%s knows the recording %+v", s.c.name, s.recording)
		return
	}
	if returned := s.roster.update(nick, st); returned && s.c.w.hosted == nil { // there they come back from breakout rooms
		if s.mayYield() {
			s.readmitted.Do(func() { s.c.w.excuse(meetingYielded) }) // each node admits its occupants to the meeting that stays
		} else {
			s.c.w.errorf("%s sees %s leave and come again", s.c.name, nick)
		}
	}
	if info := st.Child("jabber:client", "SourceInfo"); info != nil {
		s.presence[nick] = info.Text
	}
}

func (s *session) presences() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.presence)
}

// attend runs the session until the person hangs up or the session is lost.
func (s *session) attend() {
	ctx, cancel := context.WithCancel(context.Background())
	var media sync.WaitGroup
	media.Go(func() { s.runMedia(ctx) })
	defer s.checkOneSender()
	defer media.Wait()
	defer cancel()
	s.told = s.c.wants()
	s.SendPresence(s.told.sourceInfo(s.Endpoint()))
	for ; !s.c.wants().gone && !s.c.takeReload(); time.Sleep(pollInterval) {
		if s.thrownOut.Load() {
			s.lose("is thrown out")
			if s.c.w.access != nil && !s.c.stranger { // a removed member does not come back by itself
				s.c.hangUp()
			}
			return
		}
		if !s.online() && !s.resume() {
			s.lose("has lost its session")
			return
		}
		s.watchMedia()
		s.watchRoster()
		s.signal()
		s.serveLobby()
	}
	s.closeAnswered.Store(false)
	s.Leave()
	left, confirmed := time.Now(), s.closeAnswered.Load()
	s.c.w.running.Go(func() {
		time.Sleep(standbyDelay)
		switch w := s.c.w; {
		case !confirmed, w.splitSince(left.Add(-mergeTime)):
			w.vanished(s.Endpoint())
		case w.failedAround(left, s.at):
			w.saidGoodbye(s.Endpoint(), goodbye{at: left, mayBeLost: true})
			w.vanished(s.Endpoint())
		default:
			w.saidGoodbye(s.Endpoint(), goodbye{at: left})
		}
	})
}

// lose ends a session that cannot go on. For a member who has not left, that is a fault or needs an excuse.
func (s *session) lose(how string) {
	w, removed := s.c.w, s.thrownOut.Load()
	s.mu.Lock()
	unaware := w.hosted != nil && s.transport == nil && w.outagesSince(s.lastHeard) > 1
	s.mu.Unlock()
	s.c.logf("%s", how)
	switch {
	case s.c.wants().gone, s.c.stranger:
	case w.restartedSince(s.arrived):
		w.excuse(allRestarted)
	case removed && s.c.password == "" && s.mayPrecedeRestore():
		w.excuse(beforeRestore)
	case removed:
		s.errorf("%s", how)
	case w.failedAround(s.arrived, s.at, s.c.home):
		w.excuse(noStandbyYet)
	case s.expires.Load():
		w.excuse(sessionExpired)
	case w.splitSince(time.Now().Add(-maxResumeDenied * resumeTimeout)):
		w.excuse(sessionCutOff)
	case unaware:
		w.excuse(missedFailures)
	default:
		s.errorf("%s", how)
	}
	s.c.w.vanished(s.Endpoint())
	s.Abort()
}

// mayPrecedeRestore reports whether the session may have found its room empty, and so without the password.
func (s *session) mayPrecedeRestore() bool {
	w := s.c.w
	if w.restartedSince(s.arrived.Add(-maxRosterDelay)) {
		return true
	}
	if !w.founding.locked || time.Since(s.arrived) >= maxRosterDelay {
		return false
	}
	return slices.ContainsFunc(w.founding.witness.overtakenReloads(), func(r reload) bool { return r.covers(s.arrived) })
}

func (s *session) silent() bool { return s.transport != nil && s.silence() > silenceTimeout }

// online reports whether the socket is of use. It pings a node that has become quiet.
func (s *session) online() bool {
	if to := s.Destination(); to != s.destination {
		s.destination = to
		if to != "" {
			s.c.home = to
		}
	}
	var resumeAt string
	s.c.change(func(i *intent) { resumeAt, i.resumeAt = i.resumeAt, "" })
	if resumeAt != "" {
		s.c.home, s.arrived = resumeAt, time.Now() // the session may move although no answer reaches the client
		return false
	}
	if standby := s.claimedBy.Load(); standby != nil {
		s.c.home = *standby
		return false
	}
	select {
	case <-s.Stream().Failed():
		return false
	default:
	}
	if since := time.Since(s.pinged); since < pingInterval && (!s.silent() || since < silenceTimeout) {
		return true
	}
	s.pinged = time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err := s.Stream().Request(ctx, "localhost", "get", `<ping xmlns="urn:xmpp:ping"/>`)
	return err == nil
}

// resume tries the nodes in turn and reports whether the session goes on.
func (s *session) resume() bool {
	began, denied := time.Now(), 0
	for attempt := 0; denied < maxResumeDenied && time.Since(began) < time.Minute; attempt++ {
		s.Stream().Cut()
		if s.c.wants().gone {
			return false
		}
		time.Sleep(100 * time.Millisecond)
		at := s.c.nodes()[attempt%len(s.c.w.Machines)]
		ctx, cancel := context.WithTimeout(context.Background(), resumeTimeout)
		err := s.Stream().Resume(ctx, at+"/xmpp-websocket")
		cancel()
		if err == nil {
			s.c.logf("has resumed at %s", at)
			s.claimedBy.Store(nil)
			s.c.machine.Store(s.c.w.machineAt(at))
			if s.silent() {
				s.reinvite = time.Now().Add(restartTimeout)
				if at == s.c.home {
					s.RequestICERestart()
				}
			}
			s.c.home, s.at, s.arrived, s.pinged = at, at, time.Now(), time.Now()
			return true
		}
		s.c.logf("cannot resume at %s: %s", at, cause(err))
		if errors.Is(err, participant.ErrDenied) {
			denied++
		}
	}
	return false
}

// watchMedia asks for a new media session when the present one has failed.
func (s *session) watchMedia() {
	if !s.silent() {
		s.reinvite = time.Time{}
	}
	overdue := !s.reinvite.IsZero() && time.Now().After(s.reinvite)
	if err := s.Err(); s.transport != nil && s.transport == s.Transport() && (err != nil || overdue || s.silence() > iceFailedAfter) {
		s.c.logf("asks for a new media session (%v)", err)
		s.RestartSession()
	}
}

// signal tells the node what has changed, and everything after a new session or channel.
func (s *session) signal() {
	want, endpoint := s.c.wants(), s.Endpoint()
	transport := s.Transport()
	fresh := transport != s.transport
	if fresh {
		s.transport, s.told.screen = transport, false
		s.touch()
	}
	if transport != nil && want.screen != s.told.screen {
		s.SignalScreen(want.screen, screenSSRC, screenSSRC+1)
	}
	if fresh || want.microphone != s.told.microphone || want.camera != s.told.camera || want.screen != s.told.screen {
		s.SendPresence(want.sourceInfo(endpoint))
	}
	// A message for a closed channel is sent when the next one opens.
	opened := s.channelOpened.Swap(false)
	if opened || want.view != s.told.view {
		_ = s.Bridge(want.view.message())
	}
	if opened || want.camera != s.told.camera {
		_ = s.Bridge(videoType(endpoint+"-v0", map[bool]string{true: "camera", false: "none"}[want.camera]))
	}
	if want.screen && (opened || !s.told.screen) {
		_ = s.Bridge(videoType(endpoint+"-v1", "desktop"))
	}
	s.told = want

	s.c.mu.Lock()
	outbox := s.c.outbox
	s.c.outbox = nil
	s.c.mu.Unlock()
	for _, text := range outbox {
		s.Chat(text)
	}
}

func videoType(source, kind string) map[string]any {
	return map[string]any{"colibriClass": "SourceVideoTypeMessage", "sourceName": source, "videoType": kind}
}

func (i intent) sourceInfo(endpoint string) string {
	info := map[string]any{endpoint + "-a0": map[string]any{"muted": !i.microphone}, endpoint + "-v0": map[string]any{"muted": !i.camera}}
	if i.screen {
		info[endpoint+"-v1"] = map[string]any{"muted": false, "videoType": "desktop"}
	}
	raw, err := json.Marshal(info)
	if err != nil {
		panic(fmt.Errorf("encode source info: %w", err))
	}
	return string(raw)
}

// runMedia sends RTP and feedback over whichever media session there is.
func (s *session) runMedia(ctx context.Context) {
	ticker := time.NewTicker(mediaInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if transport := s.Transport(); transport != nil {
			want := s.c.wants()
			s.sender.send(transport, s.Endpoint(), want)
			s.sendFeedback(transport, time.Now().Before(want.nackUntil))
		}
	}
}
