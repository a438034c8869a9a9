// Package trust provides the HTTP transport for OIDC providers and key servers, which may use a private CA.
//
// With a CA file, only its certificates are trusted, and only for that server. Requests are rare, so the file is read
// for each of them: a replaced file applies immediately, and an empty one trusts no server.
package trust

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"

	"github.com/atoll-mesh/atoll/node/config/cafile"
)

const (
	maxConnections = 16
	maxRedirects   = 3
	maxFileBytes   = 1 << 20
)

// Transport is an [http.RoundTripper] for one server.
type Transport struct {
	caFile string

	mu       sync.Mutex
	contents []byte // of caFile when current was created
	current  *http.Transport
}

// New returns a transport that trusts the certificates in caFile, or the system's if caFile is "".
func New(caFile string) *Transport { return &Transport{caFile: caFile} }

// Check returns an error if the CA file is unusable.
func (t *Transport) Check() error {
	_, err := t.load()
	return err
}

// RoundTrip implements [http.RoundTripper].
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	transport, err := t.load()
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, err
	}
	response, err := transport.RoundTrip(r)
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		err = fmt.Errorf("%w; want ca-file with the certificate of the server's CA", err)
	}
	return response, err
}

func (t *Transport) load() (*http.Transport, error) {
	contents, err := t.read()
	if err != nil {
		return nil, fmt.Errorf("read ca-file: %w", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current != nil && bytes.Equal(contents, t.contents) {
		return t.current, nil
	}
	next := http.DefaultTransport.(*http.Transport).Clone()
	next.MaxConnsPerHost = maxConnections
	if t.caFile != "" {
		roots, err := cafile.Parse(contents)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.caFile, err)
		}
		next.TLSClientConfig = &tls.Config{RootCAs: roots}
	}
	if t.current != nil {
		t.current.CloseIdleConnections()
	}
	t.current = next
	t.contents = contents
	return next, nil
}

func (t *Transport) read() ([]byte, error) {
	if t.caFile == "" {
		return nil, nil
	}
	file, err := os.Open(t.caFile)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	return io.ReadAll(io.LimitReader(file, maxFileBytes))
}

// SameOrigin is a CheckRedirect for [http.Client]. It refuses redirects to another server and from HTTPS to HTTP.
func SameOrigin(next *http.Request, via []*http.Request) error {
	first := via[0].URL
	if len(via) > maxRedirects || next.URL.Host != first.Host || first.Scheme == "https" && next.URL.Scheme != "https" {
		return errors.New("the server redirects to another one, away from TLS, or too often")
	}
	return nil
}
