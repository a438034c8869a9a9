package identity

import (
	"crypto/ed25519"
	"errors"
	"fmt"
)

// signaturePrefix separates these signatures from those of other protocols that use the same key.
const signaturePrefix = "atoll signed message\x00"

// Sign signs a message with the node's key, for [Verify]. The message must state its own purpose.
func (k Key) Sign(message []byte) []byte {
	return ed25519.Sign(k.private, append([]byte(signaturePrefix), message...))
}

// Verify checks that the public key matches the name, and that the signature over the message is valid.
func Verify(name Name, public, message, signature []byte) error {
	if len(public) != ed25519.PublicKeySize {
		return fmt.Errorf("public key of %s has %d bytes, want %d", name, len(public), ed25519.PublicKeySize)
	}
	if other := NameOf(public); other != name {
		return fmt.Errorf("public key belongs to %s, not to %s", other, name)
	}
	if !ed25519.Verify(public, append([]byte(signaturePrefix), message...), signature) {
		return errors.New("invalid signature for node " + string(name))
	}
	return nil
}

// GossipKey returns the 32-byte key that encrypts gossip.
func GossipKey(secret Secret) []byte { return secret.Derive("gossip") }

// HeartbeatKey returns the 32-byte key that authenticates heartbeats.
func HeartbeatKey(secret Secret) []byte { return secret.Derive("heartbeat") }
