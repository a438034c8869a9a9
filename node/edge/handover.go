package edge

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/edge/counter"
	"github.com/atoll-mesh/atoll/node/edge/ice"
)

// Hold stops delivery to the receiver, while the transport can still send. Up to 128 packets from the client are
// buffered in the ICE session for whoever continues the transport. Export and [ICESession.Redirect] follow. It must not
// be called from within a Receiver.
func (l *Transport) Hold() {
	if p := l.path.Load(); p != nil {
		p.Redirect(nil)
	}
}

// Export stops a connected transport and returns its state. From then on it protects, unprotects and sends nothing, and
// its receiver gets no more calls. Its ICE session stays open and buffers the client's packets until it is redirected;
// the caller owns the session and must close it. Export must not be called from within a Receiver.
func (l *Transport) Export() (session.Media, error) {
	l.mu.Lock()
	if l.phase != connected {
		defer l.mu.Unlock()
		if l.phase == waiting {
			return session.Media{}, fmt.Errorf("export leg: %w", ErrNotConnected)
		}
		return session.Media{}, fmt.Errorf("export leg: %w", ErrClosed)
	}
	l.phase = frozen
	m := l.media()
	l.mu.Unlock()

	if p := l.path.Load(); p != nil {
		p.owner.Store(nil)
		p.deliverTo(nil)
	}
	state, err := l.dtls.freeze()
	if err != nil {
		// Media continues without the DTLS state; only close_notify cannot be sent.
		l.edge.log.Warn("hand-over without DTLS", "err", err)
	}
	m.DTLS = state
	l.open.Store(false)
	seal, open := l.disarm(ErrExported)
	l.edge.forget(l)
	l.wipe()

	m.Sent, m.SentRTCP = sent(seal)
	m.Received, m.ReceivedRTCP = received(open)
	return m, nil
}

// Import creates a transport that continues where an exported one stopped. Its receiver gets no Connected call. If the
// edge has an unowned ICE session with the same credentials, such as a standby, the transport takes it over and makes
// it nominate and send; incoming packets wait for [Transport.Resume]. Otherwise the transport cannot reach the client
// until [Transport.SetPipe]. Without a usable DTLS state it cannot send close_notify. The transport copies what it
// needs from m.
func (e *Edge) Import(m session.Media, r Receiver) (*Transport, error) {
	l, err := e.restore(m, r)
	if err != nil {
		return nil, fmt.Errorf("import leg: %w", err)
	}
	e.mu.RLock()
	p := e.paths[m.LocalUfrag]
	e.mu.RUnlock()
	if p != nil && p.engine.LocalCredentials() == l.local && p.owner.CompareAndSwap(nil, l) {
		l.path.Store(p)
	} else {
		p = nil
	}
	l.phase = connected
	l.out.err = nil
	l.open.Store(true)
	if err := e.register(l); err != nil {
		if p != nil {
			p.owner.Store(nil)
		}
		l.disarm(ErrClosed)
		l.wipe()
		return nil, fmt.Errorf("import leg: %w", err)
	}
	l.dtls.resume(slices.Clone(m.DTLS))
	if p != nil {
		p.deliverTo(nil)
		p.SetRemote(l.remote)
		p.SetMode(ice.Mode{Answer: true, Check: true, Nominate: true, Send: true})
	}
	return l, nil
}

// Resume delivers packets from the transport's own ICE session, starting with those buffered since Import or
// [Transport.Hold].
func (l *Transport) Resume() {
	if p := l.path.Load(); p != nil {
		p.deliverTo(l.deliver)
	}
}

// ReplaceICESession completes an ICE restart: p is a session on which the client has answered with the credentials
// remote, and the transport now sends on it alone. Packets that arrive on the previous session, if any, are still
// delivered until the caller closes that session.
func (l *Transport) ReplaceICESession(p *ICESession, remote Credentials) (before *ICESession, err error) {
	p.in.Lock() // a packet from s may be on its way to Deliver, which would lock s.in again if it found s installed
	defer p.in.Unlock()
	if before = l.path.Load(); before == p {
		return nil, errors.New("take a path: it is the leg's own")
	}
	if before != nil {
		before.in.Lock()
		defer before.in.Unlock()
	}
	if err := l.adopt(p, before, remote); err != nil {
		return nil, fmt.Errorf("take a path: %w", err)
	}
	l.SetPipe(nil)
	if before != nil {
		before.shard.drain() // nothing of the transport is protected in that shard afterwards
	}
	p.sink = l.deliver
	p.release()
	return before, nil
}

func (l *Transport) adopt(p, before *ICESession, remote Credentials) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.phase != connected || l.path.Load() != before {
		return ErrClosed
	}
	if !p.owner.CompareAndSwap(nil, l) {
		return errors.New("it has an owner")
	}
	l.local, l.remote = p.engine.LocalCredentials(), ice.Credentials(remote)
	l.path.Store(p)
	if before != nil {
		before.owner.Store(nil)
		before.sink = func(b []byte, _ time.Time) bool { return l.Deliver(b) }
	}
	return nil
}

// NewTransportWithICE creates a transport on a prepared ICE session for a client that starts a new media session, with
// a new handshake and new keys. The client's parameters are those of [Transport.SetRemote]. The session must have no
// owner, and is closed if the parameters are refused. Resume must follow.
func (e *Edge) NewTransportWithICE(p *ICESession, remote Credentials, fingerprint string, r Receiver) (*Transport, error) {
	l := e.newLeg(r)
	l.local = p.engine.LocalCredentials()
	if !p.owner.CompareAndSwap(nil, l) {
		return nil, errors.New("begin leg: the path has an owner")
	}
	l.path.Store(p)
	p.deliverTo(nil)
	if err := e.register(l); err != nil {
		p.owner.Store(nil)
		return nil, fmt.Errorf("begin leg: %w", err)
	}
	if err := l.SetRemote(remote.Ufrag, remote.Pwd, fingerprint); err != nil {
		l.Close()
		return nil, fmt.Errorf("begin leg: %w", err)
	}
	p.SetMode(ice.Mode{Answer: true, Check: true, Nominate: true, Send: true})
	return l, nil
}

// restore builds a transport from exported state.
func (e *Edge) restore(m session.Media, r Receiver) (*Transport, error) {
	l := e.newLeg(r)
	l.heard.Store(e.instant(time.Now()))
	l.local = ice.Credentials{Ufrag: m.LocalUfrag, Pwd: m.LocalPwd}
	l.remote = ice.Credentials{Ufrag: m.RemoteUfrag, Pwd: m.RemotePwd}
	var err error
	if l.want, err = parseFingerprint(m.RemoteFingerprint); err != nil {
		return nil, err
	}
	l.config = srtp.Config{Profile: srtp.ProtectionProfile(m.Profile), Keys: srtp.SessionKeys{
		LocalMasterKey: slices.Clone(m.LocalKey), LocalMasterSalt: slices.Clone(m.LocalSalt),
		RemoteMasterKey: slices.Clone(m.RemoteKey), RemoteMasterSalt: slices.Clone(m.RemoteSalt),
	}}
	seal, err := newSealer(m.LocalKey, m.LocalSalt, l.config.Profile)
	if err != nil {
		return nil, err
	}
	open, err := newOpener(m.RemoteKey, m.RemoteSalt, l.config.Profile)
	if err != nil {
		return nil, err
	}
	for _, c := range m.Sent {
		err = errors.Join(err, seal.rtp.Restore(c.SSRC, counter.RestoreWindow(c.Index, c.Window)))
	}
	for _, c := range m.Received {
		err = errors.Join(err, open.rtp.Restore(c.SSRC, counter.RestoreWindow(c.Index, c.Window)))
	}
	for _, c := range m.SentRTCP {
		err = errors.Join(err, seal.rtcp.Restore(c.SSRC, c.Next))
	}
	for _, c := range m.ReceivedRTCP {
		err = errors.Join(err, open.rtcp.Restore(c.SSRC, counter.RTCPWindow{Highest: c.Index, Seen: c.Window}))
	}
	if err != nil {
		return nil, err
	}
	l.out.seal, l.in.open = seal, open
	return l, nil
}
