// Package identity holds the credentials that make a node a member of a cluster: the cluster's [Secret] and the node's
// own [Key].
//
// It does no I/O of its own: it persists data through a [Folder] that the caller provides.
//
// # Secret
//
// A cluster secret is 32 random bytes. Its text form is
//
//	atoll1-<base32 of 32 bytes of secret and 4 bytes of checksum>
//
// in the lower-case RFC 4648 alphabet without padding, which gives 58 characters after the prefix. The checksum is the
// first four bytes of SHA-256("atoll1" || secret). It catches a typing error before that locks a node out of its
// cluster. Guests receive values derived from the secret (TURN passwords, tokens) and can attack them offline, so
// nothing weaker is accepted: no passphrases, no short values and no bytes with an obvious pattern.
//
// # Keyring
//
// A node holds its secrets in a [Keyring], which all of its parts share. The first secret signs and all verify, so two nodes work together if
// each holds the first secret of the other. Logs and reports name a secret by its [Fingerprint].
//
// # Key and name
//
// A node generates its Ed25519 key at its first start and stores it. The node's name is the first ten characters of the
// lower-case base32 encoding of SHA-256(public key in PKIX form). The name has 50 bits, is a valid DNS label, and is
// the prefix of the resume tokens that the node issues.
//
// [Key.Sign] signs a message prefixed with "atoll signed message" and a zero byte.
//
// # Certificates
//
// The secret also determines the cluster's certificate authority (CA): an Ed25519 key whose seed is
// Derive("authority"), with the subject "CN=atoll cluster". Every node can issue certificates without contacting
// another, and anyone who has the secret can become a member.
//
// A node issues a certificate for its own key, valid for a day. The common name and the only DNS name are the node's
// name. A peer accepts a certificate if the cluster's CA issued it, its name matches its key, and it is within its
// validity period, with a tolerance of one minute ([Authority.Verify]). The validity period starts an hour before
// issuance, so nodes whose clocks differ by less than that complete the TLS handshake and can report the clock skew
// explicitly. A certificate from a node with a different secret always yields [ErrSecretMismatch], whatever else is
// wrong with it.
//
// # Derived keys
//
// Each of the cluster's keys is derived from the secret and a label that names its purpose ([Secret.Derive]). This
// package uses "authority" for the CA, "gossip" for gossip between nodes ([GossipKey]) and "heartbeat" for their
// heartbeats ([HeartbeatKey]).
package identity

import (
	"errors"
	"fmt"
	"io/fs"
)

const keyFile = "node.key" // in the data folder

// Folder is a node's persistent storage. Its files are readable by their owner only.
type Folder interface {
	// Read returns a file's contents, or fs.ErrNotExist.
	Read(name string) ([]byte, error)
	// Write replaces a file atomically.
	Write(name string, contents []byte) error
}

// LoadKey reads the node's key from the folder, or generates and stores one.
func LoadKey(folder Folder, generate func() Key) (Key, error) {
	contents, err := folder.Read(keyFile)
	if errors.Is(err, fs.ErrNotExist) {
		key := generate()
		if err := folder.Write(keyFile, key.PEM()); err != nil {
			return Key{}, fmt.Errorf("save the new node key: %w", err)
		}
		return key, nil
	}
	if err != nil {
		return Key{}, fmt.Errorf("read the node key: %w", err)
	}
	key, err := ParseKey(contents)
	if err != nil {
		return Key{}, fmt.Errorf("%s in the data folder: %w; delete it, and the node takes a new name", keyFile, err)
	}
	return key, nil
}
