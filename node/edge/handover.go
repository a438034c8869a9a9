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

// Hold stops delivery to the receiver and flushes it, while the transport can still send. Up to 128 packets from the
// client are buffered in the ICE session for whoever continues the transport. Export and [ICESession.Redirect] follow.
// It must not be called from within a Receiver.
func (t *Transport) Hold() {
	if s := t.session.Load(); s != nil {
		s.Redirect(nil)
	}
	t.flush()
}

// Export stops a connected transport and returns its state. From then on it protects, unprotects and sends nothing, and
// its receiver gets no more calls. Its ICE session stays open and buffers the client's packets until it is redirected;
// the caller owns the session and must close it. Export must not be called from within a Receiver.
func (t *Transport) Export() (session.Media, error) {
	if t.CarriesSCTP() {
		return session.Media{}, fmt.Errorf("export transport: %w", ErrNotMovable)
	}
	t.mu.Lock()
	if t.phase != connected {
		defer t.mu.Unlock()
		if t.phase == connecting {
			return session.Media{}, fmt.Errorf("export transport: %w", ErrNotConnected)
		}
		return session.Media{}, fmt.Errorf("export transport: %w", ErrClosed)
	}
	t.phase = exported
	m := t.staticState()
	t.mu.Unlock()

	if s := t.session.Load(); s != nil {
		s.owner.Store(nil)
		s.setSink(nil)
	}
	state, err := t.dtls.export()
	if err != nil {
		// Media continues without the DTLS state; only close_notify cannot be sent.
		t.edge.log.Warn("hand-over without DTLS", "err", err)
	}
	m.DTLS = state
	t.delivering.Store(false)
	outbound, inbound := t.removeCiphers(ErrExported)
	t.edge.unregister(t)
	t.wipeKeys()

	m.Sent, m.SentRTCP = exportSent(outbound)
	m.Received, m.ReceivedRTCP = exportReceived(inbound)
	return m, nil
}

// Import creates a transport that continues where an exported one stopped. Its receiver gets no Connected call. If the
// edge has an unowned ICE session with the same credentials, such as a standby, the transport takes it over and makes
// it nominate and send; incoming packets wait for [Transport.Resume]. Otherwise the transport cannot reach the client
// until [Transport.SetPipe]. Without a usable DTLS state it cannot send close_notify. The transport copies what it
// needs from m.
func (e *Edge) Import(m session.Media, r Receiver) (*Transport, error) {
	t, err := e.restore(m, r)
	if err != nil {
		return nil, fmt.Errorf("import transport: %w", err)
	}
	e.joinBurst.imports.Add(1)
	t.phase, t.out.err = connected, nil // before the ICE session can see the transport
	e.mu.RLock()
	s := e.sessions[m.LocalUfrag]
	e.mu.RUnlock()
	if s != nil && s.agent.LocalCredentials() == t.local && s.owner.CompareAndSwap(nil, t) {
		t.session.Store(s)
	} else {
		s = nil
	}
	t.delivering.Store(true)
	if err := e.register(t); err != nil {
		if s != nil {
			s.owner.Store(nil)
		}
		t.removeCiphers(ErrClosed)
		t.wipeKeys()
		return nil, fmt.Errorf("import transport: %w", err)
	}
	t.dtls.resume(slices.Clone(m.DTLS))
	if s != nil {
		s.setSink(nil)
		s.SetRemote(t.remote)
		s.SetMode(ice.Mode{Answer: true, Check: true, Nominate: true, Send: true})
		t.outrank(s)
	}
	return t, nil
}

// Resume delivers packets from the transport's own ICE session, starting with those buffered since Import or
// [Transport.Hold].
func (t *Transport) Resume() {
	if s := t.session.Load(); s != nil {
		s.setSink(t.deliver)
	}
}

// ReplaceICESession completes an ICE restart: p is a session on which the client has answered with the credentials
// remote, and the transport now sends on it alone. Packets that arrive on the previous session, if any, are still
// delivered until the caller closes that session.
func (t *Transport) ReplaceICESession(s *ICESession, remote Credentials) (previous *ICESession, err error) {
	if previous, err = t.replaceICESession(s, remote); err == nil {
		t.outrank(s)
	}
	return previous, err
}

func (t *Transport) replaceICESession(s *ICESession, remote Credentials) (previous *ICESession, err error) {
	s.in.Lock() // a packet from s may be on its way to Deliver, which would lock s.in again if it found s installed
	defer s.in.Unlock()
	previous = t.session.Load()
	if previous == s {
		return nil, errors.New("replace ICE session: the transport already owns it")
	}
	if previous != nil {
		previous.in.Lock()
		defer previous.in.Unlock()
	}
	if err := t.installSession(s, previous, remote); err != nil {
		return nil, fmt.Errorf("replace ICE session: %w", err)
	}
	t.SetPipe(nil)
	s.sink = t.deliver
	s.deliverBuffered()
	return previous, nil
}

func (t *Transport) installSession(s, previous *ICESession, remote Credentials) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.phase != connected || t.session.Load() != previous {
		return ErrClosed
	}
	if !s.owner.CompareAndSwap(nil, t) {
		return errors.New("the session has an owner")
	}
	t.local, t.remote = s.agent.LocalCredentials(), ice.Credentials(remote)
	t.session.Store(s)
	signal(t.edge.resteer)
	if previous != nil {
		previous.owner.Store(nil)
		previous.sink = func(b []byte, _ time.Time, _ *frameTracker) bool { return t.Deliver(b) }
	}
	return nil
}

// NewTransportWithICE creates a transport on a prepared ICE session for a client that starts a new media session, with
// a new handshake and new keys. The client's parameters are those of [Transport.SetRemote]. The session must have no
// owner, and is closed if the parameters are refused. Resume must follow.
func (e *Edge) NewTransportWithICE(s *ICESession, remote Credentials, fingerprint string, r Receiver) (*Transport, error) {
	t := e.newTransport(r)
	t.local = s.agent.LocalCredentials()
	if !s.owner.CompareAndSwap(nil, t) {
		return nil, errors.New("new transport: the ICE session has an owner")
	}
	t.session.Store(s)
	s.setSink(nil)
	if err := e.register(t); err != nil {
		s.owner.Store(nil)
		return nil, fmt.Errorf("new transport: %w", err)
	}
	if err := t.SetRemote(remote.Ufrag, remote.Pwd, fingerprint); err != nil {
		t.Close()
		return nil, fmt.Errorf("new transport: %w", err)
	}
	s.SetMode(ice.Mode{Answer: true, Check: true, Nominate: true, Send: true})
	return t, nil
}

// restore builds a transport from exported state.
func (e *Edge) restore(m session.Media, r Receiver) (*Transport, error) {
	t := e.newTransport(r)
	t.lastReceived.Store(e.instant(time.Now()))
	t.local = ice.Credentials{Ufrag: m.LocalUfrag, Pwd: m.LocalPwd}
	t.remote = ice.Credentials{Ufrag: m.RemoteUfrag, Pwd: m.RemotePwd}
	t.nomination = m.Nomination
	var err error
	if t.remoteFingerprint, err = parseFingerprint(m.RemoteFingerprint); err != nil {
		return nil, err
	}
	t.fingerprintText = t.remoteFingerprint.String()
	t.config = srtp.Config{Profile: srtp.ProtectionProfile(m.Profile), Keys: srtp.SessionKeys{
		LocalMasterKey: slices.Clone(m.LocalKey), LocalMasterSalt: slices.Clone(m.LocalSalt),
		RemoteMasterKey: slices.Clone(m.RemoteKey), RemoteMasterSalt: slices.Clone(m.RemoteSalt),
	}}
	outbound, err := newProtector(m.LocalKey, m.LocalSalt, t.config.Profile)
	if err != nil {
		return nil, err
	}
	inbound, err := newUnprotector(m.RemoteKey, m.RemoteSalt, t.config.Profile)
	if err != nil {
		return nil, err
	}
	for _, c := range m.Sent {
		err = errors.Join(err, outbound.rtp.Restore(c.SSRC, counter.RestoreWindow(c.Index, c.Window)))
	}
	for _, c := range m.Received {
		err = errors.Join(err, inbound.rtp.Restore(c.SSRC, counter.RestoreWindow(c.Index, c.Window)))
	}
	for _, c := range m.SentRTCP {
		err = errors.Join(err, outbound.rtcp.Restore(c.SSRC, c.Next))
	}
	for _, c := range m.ReceivedRTCP {
		err = errors.Join(err, inbound.rtcp.Restore(c.SSRC, counter.RTCPWindow{Highest: c.Index, Seen: c.Window}))
	}
	if err != nil {
		return nil, err
	}
	t.out.protector, t.in.unprotector = outbound, inbound
	return t, nil
}
