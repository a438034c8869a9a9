package link

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"slices"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

var errSecretRemoved = errors.New("the secret of this link has been removed")

// rekey applies a change of the keyring to all links.
func (e *Endpoint) rekey() {
	e.rekeyed.Store(true)
	for _, p := range e.peers.Load().list {
		if l := p.up.Load(); l != nil {
			l.rekey()
		}
	}
}

// rekey ends the link unless the peer has shown a secret that the keyring holds, and otherwise proves this node's secrets.
func (l *control) rekey() {
	e := l.p.e
	l.mu.Lock()
	theirs, inbound := l.proofs.MACs, slices.Clone(l.inbound)
	l.mu.Unlock()
	trusted := e.certified(l.conn)
	var ours wire.Proofs
	for _, secret := range e.cfg.Keyring.Secrets() {
		own, ownErr := l.proof(secret, e.self)
		want, err := l.proof(secret, l.p.name)
		if ownErr == nil && err == nil {
			ours.MACs = append(ours.MACs, own)
			trusted = trusted || slices.ContainsFunc(theirs, func(mac []byte) bool { return hmac.Equal(mac, want) })
		}
	}
	if !trusted {
		l.fail(codeNotMember, errSecretRemoved)
		return
	}
	l.send(0, ours)
	for _, conn := range inbound {
		e.checkMedia(conn)
	}
}

// checkMedia closes a media connection whose secret has been removed. One that runs through a shim is authenticated by its link.
func (e *Endpoint) checkMedia(conn *quic.Conn) {
	if _, shimmed := conn.LocalAddr().(shimAddr); !shimmed && !e.certified(conn) {
		_ = conn.CloseWithError(codeNotMember, errSecretRemoved.Error())
	}
}

func (e *Endpoint) certified(conn *quic.Conn) bool {
	_, ok := e.cfg.Keyring.Issuer(conn.ConnectionState().TLS.PeerCertificates[0])
	return ok
}

// proof returns the MAC by which one end of this connection shows that it holds a secret.
func (l *control) proof(secret identity.Secret, by identity.Name) ([]byte, error) {
	state := l.conn.ConnectionState().TLS
	binding, err := state.ExportKeyingMaterial("EXPORTER-atoll-proof", []byte(by), sha256.Size)
	mac := hmac.New(sha256.New, secret.Derive("link proof"))
	mac.Write(binding)
	return mac.Sum(nil), err
}
