package rpc

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// conn is an authenticated connection, which carries data only while the peer's CA is trusted.
type conn struct {
	net.Conn  // TLS
	raw       net.Conn
	cfg       *Config
	peer      identity.Name
	own, leaf *x509.Certificate // this node's and the peer's
	detach    func() bool       // from the endpoint
}

// handshake authenticates a connection, with tls.Client or tls.Server as role. It closes the connection if that fails.
func (e *Endpoint) handshake(ctx context.Context, raw net.Conn, role func(net.Conn, *tls.Config) *tls.Conn) (*conn, error) {
	own, err := e.cfg.Keyring.Certificate(e.cfg.Key, time.Now())
	if err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	c := &conn{raw: raw, cfg: &e.cfg, own: own.Leaf}
	c.detach = context.AfterFunc(e.ctx, func() { _ = raw.Close() })
	secured := role(raw, &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             []string{protocol},
		Certificates:           []tls.Certificate{*own},
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // verified below, by the cluster's own CA
		VerifyConnection:       c.verify,
		SessionTicketsDisabled: true,
	})
	c.Conn = secured
	_ = raw.SetDeadline(time.Now().Add(handshakeTimeout))
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = c.Close()
		return nil, err
	}
	_ = raw.SetDeadline(time.Time{})
	return c, nil
}

func (c *conn) verify(state tls.ConnectionState) (err error) {
	if len(state.PeerCertificates) == 0 || state.NegotiatedProtocol != protocol {
		return errors.New("the peer does not speak " + protocol)
	}
	c.leaf = state.PeerCertificates[0]
	c.peer, err = c.cfg.Keyring.Verify(c.leaf, time.Now())
	return err
}

func (c *conn) isTrusted() bool {
	_, ok := c.cfg.Keyring.Issuer(c.leaf)
	return ok
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.isTrusted() { // after the read, which may have waited
		_ = c.Close()
		return 0, identity.ErrSecretMismatch
	}
	return n, err
}

// Write checks trust and progress record by record, because the peer decides how long a large write takes.
func (c *conn) Write(p []byte) (sent int, err error) {
	const recordSize = 16 << 10
	for sent < len(p) && err == nil {
		if !c.isTrusted() {
			_ = c.Close()
			return sent, identity.ErrSecretMismatch
		}
		_ = c.SetWriteDeadline(time.Now().Add(writeStall))
		var n int
		n, err = c.Conn.Write(p[sent:min(len(p), sent+recordSize)])
		sent += n
	}
	return sent, err
}

// Close sends no close_notify, which could block. HTTP's framing reveals a truncated message.
func (c *conn) Close() error {
	c.detach()
	return c.raw.Close()
}
