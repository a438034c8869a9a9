package ldapauth

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

const (
	maxFileBytes     = 1 << 20
	maxResponseBytes = 8 << 20 // per login
)

// connect opens a connection and secures it with TLS or StartTLS as configured. The connection is closed when ctx ends.
func (c *Client) connect(ctx context.Context, server string) (*ldap.Conn, error) {
	u, err := url.Parse(server)
	if err != nil {
		return nil, serverFailure("connect", err)
	}
	roots, err := c.roots()
	if err != nil {
		return nil, configFailure("ca-file", err, "correct the file, and make it readable for the node")
	}
	secured := u.Scheme == "ldaps"
	port := u.Port()
	switch {
	case port != "":
	case secured:
		port = ldap.DefaultLdapsPort
	default:
		port = ldap.DefaultLdapPort
	}
	var dialer net.Dialer
	tcp, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), port))
	if err != nil {
		return nil, serverFailure("connect", err)
	}
	context.AfterFunc(ctx, func() { _ = tcp.Close() })
	transport := net.Conn(&limitedConn{Conn: tcp, remaining: maxResponseBytes})
	var verifyErr error // go-ldap flattens a handshake error to text
	tlsConfig := &tls.Config{
		ServerName: u.Hostname(), MinVersion: tls.VersionTLS12,
		InsecureSkipVerify: true, // #nosec G402 -- VerifyConnection checks chain and name
		VerifyConnection: func(state tls.ConnectionState) error {
			verifyErr = verifyServer(state.PeerCertificates, u.Hostname(), roots)
			return verifyErr
		},
	}
	handshakeFailed := func(step string, err error) error {
		return cmp.Or(verifyErr, error(&failure{
			step: step, err: err, remedy: "check that the server has a certificate and TLS 1.2, and that scheme and port agree: ldap:// with 389 or 3268, ldaps:// with 636 or 3269",
		}))
	}
	if secured {
		tlsConn := tls.Client(transport, tlsConfig)
		if err := tlsConn.HandshakeContext(ctx); err != nil {
			return nil, handshakeFailed("TLS", err)
		}
		transport = tlsConn
	}
	conn := ldap.NewConn(transport, secured)
	conn.Start()
	if deadline, ok := ctx.Deadline(); ok {
		conn.SetTimeout(time.Until(deadline))
	}
	if !secured && c.settings.StartTLS {
		if err := conn.StartTLS(tlsConfig); err != nil {
			_ = conn.Close()
			return nil, handshakeFailed("StartTLS", err)
		}
	}
	return conn, nil
}

// limitedConn fails once a fixed number of bytes has been read.
type limitedConn struct {
	net.Conn

	remaining int
}

func (b *limitedConn) Read(p []byte) (int, error) {
	if b.remaining <= 0 {
		return 0, errors.New("the LDAP response is too large")
	}
	n, err := b.Conn.Read(p[:min(len(p), b.remaining)])
	b.remaining -= n
	return n, err
}

// password reads the service account's password.
func (c *Client) password() (string, error) {
	if c.settings.PasswordFile == "" {
		return "", nil
	}
	contents, err := readFile(c.settings.PasswordFile)
	if err != nil {
		return "", err
	}
	text, err := textfile.Text(contents)
	if err != nil {
		return "", fmt.Errorf("%s: %w", c.settings.PasswordFile, err)
	}
	text = textfile.Value(text)
	if text == "" {
		return "", fmt.Errorf("%s: it is empty; want the password of %s", c.settings.PasswordFile, c.settings.Bind)
	}
	return text, nil
}

func readFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if len(contents) > maxFileBytes {
		return nil, fmt.Errorf("%s: the file is larger than %d bytes", path, maxFileBytes)
	}
	return contents, err
}
