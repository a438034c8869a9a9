package rtc

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"sync"
	"time"

	"github.com/pion/interceptor"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/node/edge"
)

const connectTimeout = 15 * time.Second

var errClosed = errors.New("the session has ended")

// Session is one client, from its offer until it leaves. Its methods are safe for concurrent use, except
// NewPeerConnection.
type Session struct {
	Room   string // bare JID, as nodes know it
	Token  string // bearer token, or ""
	Client netip.Addr
	Query  url.Values
	Offer  *Offer

	endpoint *Endpoint
	id, etag string
	deleted  bool // guarded by the server's lock

	tap       Tap
	pc        *webrtc.PeerConnection
	release   func() // ends the claim on the media port
	connected chan struct{}
	ended     context.Context //nolint:containedctx // it is the session's lifetime
	end       context.CancelFunc
}

// Network returns the prefix that counts as the client's address for limits. It is invalid for loopback, which may be
// a proxy that does not name its clients.
func (s *Session) Network() (network netip.Prefix) {
	if !s.Client.IsLoopback() {
		network, _ = s.Client.Prefix(min(s.Client.BitLen(), 64))
	}
	return network
}

// Connected is closed once ICE and DTLS are complete.
func (s *Session) Connected() <-chan struct{} { return s.connected }

// Done is closed when the session ends, for whatever reason: also if Accept or the answer fails.
func (s *Session) Done() <-chan struct{} { return s.ended.Done() }

// Close ends the session without waiting. The client gets a DTLS close_notify.
func (s *Session) Close() { s.end() }

// NewPeerConnection creates the session's PeerConnection. Accept calls it once, after it has admitted the client.
//
// The answer has exactly the given codecs, with their RTCPFeedback, and header extensions: normally a part of
// [Session.Offer]. There are no interceptors besides the given ones, which may be nil. The session closes the
// PeerConnection and owns its OnConnectionStateChange.
func (s *Session) NewPeerConnection(audio, video Media, interceptors *interceptor.Registry) (*webrtc.PeerConnection, error) {
	stack, err := s.endpoint.server.openStack()
	if err != nil {
		return nil, err
	}
	engine := new(webrtc.MediaEngine)
	if err := errors.Join(audio.register(engine, webrtc.RTPCodecTypeAudio), video.register(engine, webrtc.RTPCodecTypeVideo)); err != nil {
		return nil, unprocessable("the payload types conflict")
	}
	if interceptors == nil {
		interceptors = new(interceptor.Registry)
	}
	local := edge.Credentials{Ufrag: rand.Text()[:16], Pwd: rand.Text()}
	settings := stack.settings
	settings.BufferFactory = s.bufferFactory()
	settings.SetICECredentials(local.Ufrag, local.Pwd)
	api := webrtc.NewAPI(webrtc.WithSettingEngine(settings), webrtc.WithMediaEngine(engine), webrtc.WithInterceptorRegistry(interceptors))
	s.pc, err = api.NewPeerConnection(webrtc.Configuration{Certificates: []webrtc.Certificate{stack.certificate}})
	if err != nil {
		return nil, fmt.Errorf("create a PeerConnection: %w", err)
	}
	s.release = stack.conn.Claim(local)
	connect := sync.OnceFunc(func() { close(s.connected) })
	s.pc.OnConnectionStateChange(func(state webrtc.PeerConnectionState) {
		if state == webrtc.PeerConnectionStateConnected {
			connect()
		}
		if state == webrtc.PeerConnectionStateFailed || state == webrtc.PeerConnectionStateClosed {
			s.Close()
		}
	})
	return s.pc, nil
}

// negotiate returns pion's answer to the offer.
func (s *Session) negotiate(ctx context.Context) (string, error) {
	if err := s.pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeOffer, SDP: s.Offer.normalized}); err != nil {
		return "", unprocessable("apply the offer: " + err.Error())
	}
	answer, err := s.pc.CreateAnswer(nil)
	if err != nil {
		return "", unprocessable("answer the offer: " + err.Error())
	}
	gathered := webrtc.GatheringCompletePromise(s.pc)
	if err := s.pc.SetLocalDescription(answer); err != nil {
		return "", unprocessable("apply the answer: " + err.Error())
	}
	select {
	case <-gathered: // the mux knows the session from here on
		return answer.SDP, nil
	case <-s.Done():
		return "", errClosed
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// run waits for the session's end and releases what it holds.
func (s *Session) run() {
	server := s.endpoint.server
	defer server.work.Done()
	timeout := time.NewTimer(connectTimeout)
	select {
	case <-s.connected:
	case <-s.Done():
	case <-timeout.C:
		s.Close()
	}
	timeout.Stop()
	server.endHandshake(s)
	<-s.Done()
	server.remove(s)
	if s.pc != nil {
		_ = s.pc.GracefulClose() // fails only to notify a client that is gone
		s.release()
	}
}
