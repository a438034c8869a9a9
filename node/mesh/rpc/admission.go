package rpc

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strconv"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

const foundingHeader = "Atoll-Founding"

// Admission decides with which nodes an endpoint exchanges data.
type Admission interface {
	Founding() member.Founding
	// Authorize returns why a peer is refused. The peer has an address only before a request is sent to it.
	Authorize(ctx context.Context, peer member.Member) error
}

// SetAdmission must precede all requests.
func (e *Endpoint) SetAdmission(a Admission) { e.admission = a }

// FoundingOf returns the founding that a request or a response states.
func FoundingOf(h http.Header) member.Founding {
	founding, _ := strconv.ParseUint(h.Get(foundingHeader), 16, 64) // 0 is member.Unstated
	return member.Founding(founding)
}

func (e *Endpoint) stateFounding(h http.Header) {
	if e.admission != nil {
		h.Set(foundingHeader, strconv.FormatUint(uint64(e.admission.Founding()), 16))
	}
}

func (e *Endpoint) authorize(ctx context.Context, peer member.Member) error {
	if e.admission == nil {
		return nil
	}
	return e.admission.Authorize(ctx, peer)
}

// Do sends a request, whose URL is a path, to a peer of which it needs Name and Addr. The caller must close the
// response's body; the connection is reused if the body was read to its end.
func (e *Endpoint) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	if err := e.authorize(req.Context(), peer); err != nil {
		if req.Body != nil {
			_ = req.Body.Close() // as every RoundTripper does
		}
		return nil, err
	}
	response, err := e.DoUnchecked(peer, req)
	if err != nil {
		return nil, err
	}
	responder := member.Member{Name: peer.Name, Founding: FoundingOf(response.Header)}
	if err := e.authorize(req.Context(), responder); err != nil {
		return nil, errors.Join(err, response.Body.Close())
	}
	return response, nil
}

func (e *Endpoint) serve(w http.ResponseWriter, r *http.Request) {
	err := e.authorize(r.Context(), member.Member{Name: Peer(r), Founding: FoundingOf(r.Header)})
	e.stateFounding(w.Header())
	if err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	e.mux.ServeHTTP(w, r)
}

// Identify returns the name of the node at an address, which the handshake proves whatever secret the node has, and
// the secret with which it claims to sign. That is zero if the keyring lacks it.
func (e *Endpoint) Identify(ctx context.Context, addr netip.AddrPort) (identity.Name, identity.Secret, error) {
	raw, err := e.cfg.Dial(ctx, "tcp", addr.String())
	if err != nil {
		return "", identity.Secret{}, fmt.Errorf("identify a node: %w", err)
	}
	defer func() { _ = raw.Close() }()
	c := tls.Client(raw, &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{protocol},
		InsecureSkipVerify: true, // a name is the hash of a key, and no data follows
	})
	if err := c.HandshakeContext(ctx); err != nil {
		return "", identity.Secret{}, fmt.Errorf("identify the node at %v: %w", addr, err)
	}
	leaf := c.ConnectionState().PeerCertificates[0]
	key, ok := leaf.PublicKey.(ed25519.PublicKey)
	if !ok || c.ConnectionState().NegotiatedProtocol != protocol {
		return "", identity.Secret{}, fmt.Errorf("%v is no node", addr)
	}
	secret, _ := e.cfg.Keyring.Issuer(leaf)
	return identity.NameOf(key), secret, nil
}
