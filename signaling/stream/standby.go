package stream

import (
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Standby knows the sessions of other servers that this one takes over if their holder fails.
type Standby interface {
	// Watch calls done once, from any goroutine: with true when this server claims the session of the resume token, with false when it
	// is no longer the session's standby. ok is false if it is not the standby, or if the token is wrong. done does not block.
	Watch(token string, done func(claimed bool)) (cancel func(), ok bool)
	// Suspect says that the client has lost its socket at the holder.
	Suspect(token string)
}

const nsStandby = "urn:atoll:standby"

var (
	readyFrame   = stanza.New(nsStandby, "ready").Bytes()
	claimedFrame = stanza.New(nsStandby, "claimed").Bytes()
)

const (
	// maxIdleMessage leaves room for <open/> with the longest domain.
	maxIdleMessage = 1 << 10
	// maxSuspicions is how often an idle socket may say <lost/>. Its client then opens another, within the connect rate.
	maxSuspicions = 64
)

// idleState is how far an idle socket has come.
type idleState int

const (
	watching idleState = iota
	claimed
	dismissed
	streaming
)

// idle is what a socket at the standby has until its stream begins.
type idle struct {
	socket *socket
	cancel func()

	mu    sync.Mutex
	state idleState
}

func wantsStandby(r *http.Request) bool { return r.URL.Query().Has("standby") }

// standBy accepts an idle socket. A refused one is upgraded and closed, because browsers delay their next sockets to a host where one failed.
func (s *Server) standBy(w http.ResponseWriter, r *http.Request) {
	if network := networkOf(s.address(r)); network.IsValid() && !s.idleConnects.Allow(time.Now(), network) {
		s.tooOften(w)
		return
	}
	k := s.upgrade(w, r, s.idle)
	if k == nil {
		return
	}
	k.previd = strings.Clone(k.previd) // or it would keep the whole request line
	k.secure = s.Visitor(r).Secure
	k.resumesOnly = true
	i := &idle{socket: k}
	ok := false
	if s.config.Standby != nil {
		i.cancel, ok = s.config.Standby.Watch(k.previd, i.done)
	}
	if !ok {
		s.stats.refused.Add(1)
		i.cancel = func() {}
		i.done(false)
	}
	i.confirm()
	k.idle = i
	s.run(k, s.idle)
}

// done takes the result of [Standby].Watch.
func (i *idle) done(isClaimed bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	k := i.socket
	switch {
	case i.state != watching:
	case isClaimed:
		i.state = claimed
		k.queue.fill(claimedFrame)
		_ = k.conduit.SetReadDeadline(time.Now().Add(k.server.limits.Negotiation))
	default:
		i.state = dismissed
		k.finish()
	}
}

// confirm tells the client that the server stands by, if it still does.
func (i *idle) confirm() bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.state == watching {
		i.socket.queue.fill(readyFrame)
	}
	return i.state == watching
}

// wait reads until the client begins a stream, and reports whether it has.
func (i *idle) wait() bool {
	defer i.cancel()
	k := i.socket
	for range maxSuspicions + 1 {
		message, err := k.read(maxIdleMessage)
		if err != nil {
			return false
		}
		if !isLost(message) {
			return i.begin(message)
		}
		if i.confirm() {
			k.server.config.Standby.Suspect(k.previd)
		}
	}
	return false
}

func isLost(message []byte) bool {
	el, err := stanza.Parse(message, stanza.Limits{Bytes: maxIdleMessage})
	return err == nil && el.Is(nsStandby, "lost")
}

// begin makes the socket an ordinary one whose first message has been read. A draining server takes only a session that it has claimed.
func (i *idle) begin(first []byte) bool {
	i.mu.Lock()
	was := i.state
	i.state = streaming
	i.mu.Unlock()
	k, s := i.socket, i.socket.server
	if was == dismissed || was == watching && s.refusing() || !s.promote(k) {
		return false
	}
	s.stats.opened.Add(1)
	s.beginStream(k)
	k.ahead = make(chan incoming, 1)
	k.ahead <- incoming{message: first}
	return true
}

// promote counts an idle socket among the ordinary ones, if there is room.
func (s *Server) promote(k *socket) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.sockets) >= s.limits.Sessions {
		return false
	}
	delete(s.idle, k)
	s.sockets[k] = struct{}{}
	return true
}
