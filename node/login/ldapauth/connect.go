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

	"github.com/atoll-mesh/atoll/node/config/plain"
)

const (
	largestFile   = 1 << 20
	largestAnswer = 8 << 20 // bytes that a server may send in one log-in
)

// connect opens a connection that nobody on the way can read. It ends with ctx.
func (d *Client) connect(ctx context.Context, server string) (*ldap.Conn, error) {
	u, err := url.Parse(server)
	if err != nil {
		return nil, away("connect", err)
	}
	roots, err := d.roots()
	if err != nil {
		return nil, misled("ca-file", err, "correct the file, and make it readable for the node")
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
	below, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), port))
	if err != nil {
		return nil, away("connect", err)
	}
	context.AfterFunc(ctx, func() { _ = below.Close() })
	way := net.Conn(&bounded{Conn: below, left: largestAnswer})
	var untrusted error // go-ldap turns the error of a handshake into text
	settings := &tls.Config{
		ServerName: u.Hostname(), MinVersion: tls.VersionTLS12,
		InsecureSkipVerify: true, // #nosec G402 -- VerifyConnection checks chain and name
		VerifyConnection: func(state tls.ConnectionState) error {
			untrusted = verifyServer(state.PeerCertificates, u.Hostname(), roots)
			return untrusted
		},
	}
	handshakeFailed := func(step string, err error) error {
		return cmp.Or(untrusted, error(&failure{
			step: step, err: err, remedy: "check that the server has a certificate and TLS 1.2, and that scheme and port agree: ldap:// with 389 or 3268, ldaps:// with 636 or 3269",
		}))
	}
	if secured {
		over := tls.Client(way, settings)
		if err := over.HandshakeContext(ctx); err != nil {
			return nil, handshakeFailed("TLS", err)
		}
		way = over
	}
	c := ldap.NewConn(way, secured)
	c.Start()
	if until, ok := ctx.Deadline(); ok {
		c.SetTimeout(time.Until(until))
	}
	if !secured && d.settings.StartTLS {
		if err := c.StartTLS(settings); err != nil {
			_ = c.Close()
			return nil, handshakeFailed("StartTLS", err)
		}
	}
	return c, nil
}

// bounded is a connection by which only so much comes.
type bounded struct {
	net.Conn

	left int
}

func (b *bounded) Read(into []byte) (int, error) {
	if b.left <= 0 {
		return 0, errors.New("the directory says too much")
	}
	n, err := b.Conn.Read(into[:min(len(into), b.left)])
	b.left -= n
	return n, err
}

// password returns the one of the account that searches.
func (d *Client) password() (string, error) {
	if d.settings.PasswordFile == "" {
		return "", nil
	}
	contents, err := readFile(d.settings.PasswordFile)
	if err != nil {
		return "", err
	}
	text, err := plain.Text(contents)
	if err != nil {
		return "", fmt.Errorf("%s: %w", d.settings.PasswordFile, err)
	}
	if text = plain.Value(text); text == "" {
		return "", fmt.Errorf("%s: it is empty; want the password of %s", d.settings.PasswordFile, d.settings.Bind)
	}
	return text, nil
}

func readFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, largestFile+1))
	if len(contents) > largestFile {
		return nil, fmt.Errorf("%s: the file is larger than %d bytes", path, largestFile)
	}
	return contents, err
}
