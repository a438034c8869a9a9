package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/qlogwriter"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	protocolControl = "atoll-control-1"
	protocolMedia   = "atoll-media-1"

	minPacketSize = 1200 // the UDP payload that QUIC requires of a path (RFC 9000, section 14)

	handshakeTimeout = 10 * time.Second // for a peer whose heartbeats arrive, which is merely slow
	blindDialTimeout = 3 * time.Second
	maxDials         = 32 // concurrent, of each kind
	idleTimeout      = 15 * time.Second
	keepAlive        = 5 * time.Second
	maxHelloSize     = 1024
	maxClockSkew     = time.Minute
)

// QUIC application error codes.
const (
	codeShutdown  quic.ApplicationErrorCode = 0
	codeReplaced  quic.ApplicationErrorCode = 2
	codeNotMember quic.ApplicationErrorCode = 3
	codeMismatch  quic.ApplicationErrorCode = 4
	codeFraming   quic.ApplicationErrorCode = 5
	codeOverflow  quic.ApplicationErrorCode = 6
	codeRefused   quic.ApplicationErrorCode = 7
)

var (
	errShutdown  = errors.New("the node is shutting down")
	errNotMember = errors.New("no longer a member")
	errNoAnswer  = errors.New("no answer")
	errMoved     = errors.New("the peer's address has changed")
)

func (e *Endpoint) serverTLS(protocols ...string) *tls.Config {
	base := &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             protocols,
		ClientAuth:             tls.RequireAnyClientCert, // verified below, for clearer errors
		SessionTicketsDisabled: true,
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return e.Certificate() },
	}
	outer := base.Clone()
	outer.GetConfigForClient = func(info *tls.ClientHelloInfo) (*tls.Config, error) {
		from := info.Conn.RemoteAddr()
		inner := base.Clone()
		inner.VerifyConnection = func(state tls.ConnectionState) error {
			_, err := e.verify(state)
			if err != nil {
				e.errorLog.warn("refused a connection", "", from, err)
			}
			return err
		}
		return inner, nil
	}
	return outer
}

// clientTLS defers verifying the server's certificate until after the handshake, so that the server receives this node's certificate and
// can log why it rejects it.
func (e *Endpoint) clientTLS(protocol string) *tls.Config {
	return &tls.Config{
		MinVersion:           tls.VersionTLS13,
		NextProtos:           []string{protocol},
		InsecureSkipVerify:   true, // verified in dial
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return e.Certificate() },
	}
}

// Certificate returns this node's certificate from the cluster's CA.
func (e *Endpoint) Certificate() (*tls.Certificate, error) {
	return e.cfg.Keyring.Certificate(e.cfg.Key, time.Now())
}

// ClientTLS returns the configuration for a connection other than a link. It accepts only the named node, whose server must present its
// [Endpoint.Certificate] to clients that ask for that name.
func (e *Endpoint) ClientTLS(peer identity.Name) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		ServerName:         string(peer),
		InsecureSkipVerify: true, // verified below against the cluster's CA
		VerifyConnection: func(state tls.ConnectionState) error {
			name, err := e.verify(state)
			if err == nil && name != peer {
				err = fmt.Errorf("found node %s at the address of %s", name, peer)
			}
			return err
		},
	}
}

func (e *Endpoint) verify(state tls.ConnectionState) (identity.Name, error) {
	if len(state.PeerCertificates) == 0 {
		return "", errors.New("the peer sent no certificate")
	}
	return e.cfg.Keyring.Verify(state.PeerCertificates[0], time.Now())
}

func serverConfig() *quic.Config {
	c := clientConfig()
	c.MaxIncomingStreams = 1 // the one with the Hello
	c.KeepAlivePeriod = 0
	return c
}

// The packet size is fixed. quic-go raises it where the path allows but never lowers it, so a path whose MTU shrinks would pass heartbeats
// but no room traffic.
func clientConfig() *quic.Config {
	return &quic.Config{
		Versions:                       []quic.Version{quic.Version1},
		HandshakeIdleTimeout:           handshakeTimeout,
		MaxIdleTimeout:                 idleTimeout,
		KeepAlivePeriod:                keepAlive,
		InitialStreamReceiveWindow:     256 << 10,
		MaxStreamReceiveWindow:         4 << 20,
		InitialConnectionReceiveWindow: 512 << 10,
		MaxConnectionReceiveWindow:     8 << 20,
		MaxIncomingStreams:             -1,
		MaxIncomingUniStreams:          wire.Lanes,
		InitialPacketSize:              minPacketSize,
		DisablePathMTUDiscovery:        true,
		EnableDatagrams:                true,
	}
}

func mediaConfig(packet uint16, t *tracer) *quic.Config {
	c := clientConfig()
	c.InitialPacketSize = packet
	c.Tracer = func(context.Context, bool, quic.ConnectionID) qlogwriter.Trace { return t }
	return c
}

// dial connects to an address and verifies that the peer answers there. Concurrent dials are limited so that a slow node makes progress,
// and media connections and peers without heartbeats have their own limits so that no kind delays another.
func (e *Endpoint) dial(
	ctx context.Context, transport *quic.Transport, peer identity.Name, addr net.Addr, protocol string, config *quic.Config, heard bool,
) (*quic.Conn, error) {
	slots := e.dialSlots.control
	if protocol == protocolMedia {
		slots = e.dialSlots.media
	}
	if !heard {
		slots = e.dialSlots.blind
		config.HandshakeIdleTimeout = blindDialTimeout
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*config.HandshakeIdleTimeout)
	defer cancel()
	conn, err := transport.Dial(ctx, addr, e.clientTLS(protocol), config)
	var idle *quic.IdleTimeoutError
	if errors.As(err, &idle) {
		err = context.DeadlineExceeded
	}
	if err != nil {
		if err = describeError(err); heard && errors.Is(err, errNoAnswer) {
			err = fmt.Errorf("heartbeats pass but %d-byte packets do not: the path has an MTU below 1280, or a firewall drops QUIC", config.InitialPacketSize)
		}
		return nil, err
	}
	name, err := e.verify(conn.ConnectionState().TLS)
	if err == nil && name != peer {
		err = fmt.Errorf("found node %s at the address of %s", name, peer)
	}
	if err != nil {
		_ = conn.CloseWithError(codeMismatch, err.Error())
		return nil, err
	}
	return conn, nil
}

// describeError rephrases quic-go's connection errors for operators.
func describeError(err error) error {
	var (
		application *quic.ApplicationError
		transport   *quic.TransportError
		idle        *quic.IdleTimeoutError
		handshake   *quic.HandshakeTimeoutError
		reset       *quic.StatelessResetError
	)
	switch {
	case errors.As(err, &application) && application.Remote:
		return fmt.Errorf("closed by the peer: %.200q", application.ErrorMessage)
	case errors.As(err, &transport) && transport.Remote && transport.ErrorCode.IsCryptoError():
		return errors.New("the peer rejected our certificate: it has a different secret, or its clock or ours is wrong")
	case errors.As(err, &idle):
		return fmt.Errorf("nothing received for %v", idleTimeout)
	case errors.As(err, &handshake), errors.Is(err, context.DeadlineExceeded):
		return errNoAnswer
	case errors.As(err, &reset):
		return errors.New("the peer restarted")
	}
	return err
}

// hello returns this node's encoded Hello with the current time.
func (e *Endpoint) hello() []byte {
	h := e.cfg.Hello
	h.Clock = uint64(time.Now().UnixMilli())
	return wire.AppendFramed(nil, h, h.Newest)
}

// readHello reads exactly one Hello.
func readHello(r io.Reader) (wire.Hello, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return wire.Hello{}, err
	}
	length := int(head[0])<<24 | int(head[1])<<16 | int(head[2])<<8 | int(head[3])
	if length == 0 || length > maxHelloSize {
		return wire.Hello{}, fmt.Errorf("hello of %d bytes, want 1 to %d", length, maxHelloSize)
	}
	body := make([]byte, length)
	if _, err := io.ReadFull(r, body); err != nil {
		return wire.Hello{}, err
	}
	frame, err := wire.Parse(body, wire.Version)
	if err != nil {
		return wire.Hello{}, err
	}
	h, ok := frame.(wire.Hello)
	if !ok {
		return wire.Hello{}, fmt.Errorf("got %T, want a hello", frame)
	}
	return h, nil
}

// negotiate validates a peer's Hello and returns the protocol version to use.
func (e *Endpoint) negotiate(peer identity.Name, h wire.Hello, now time.Time) (uint16, error) {
	if h.Name != peer {
		return 0, fmt.Errorf("hello names node %s, but the certificate belongs to %s", h.Name, peer)
	}
	skew := time.UnixMilli(int64(h.Clock)).Sub(now).Round(time.Second)
	if skew.Abs() > maxClockSkew {
		return 0, fmt.Errorf("the clocks of %s and %s differ by %v, the limit is %v", peer, e.self, skew.Abs(), maxClockSkew)
	}
	return wire.Negotiate(e.cfg.Hello, h)
}
