package issuance

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const maxRetired = 8

// Label says whose holders could read a shared private key. It is authenticated, because a stolen node can write to the store until its secret is
// removed.
type Label struct {
	Readers []identity.Fingerprint `json:"readers"` // the oldest first
	// Retired were removed before the key was made. A node that has missed their removal stops accepting them.
	Retired []identity.Fingerprint `json:"retired,omitempty"`
	MACs    [][]byte               `json:"macs"` // one by each of the author's secrets
}

// Custody is what a node knows about the cluster's secrets. Its zero value labels nothing.
type Custody struct {
	Secrets []identity.Secret        // this node's, the primary first
	Removed []identity.Fingerprint   // from this node
	Nodes   [][]identity.Fingerprint // those of each live node, the primary first; empty if unknown
}

// Exposed reports whether the holder of a removed secret may know a key. A node that merely lacks a newer secret, as an evicted one does,
// must leave the key alone.
func (c Custody) Exposed(key []byte, l *Label) bool {
	if l == nil || len(key) == 0 {
		return len(key) > 0 && len(c.Removed) > 0
	}
	return !c.verifies(key, l) || len(l.Readers) == 0 || !c.holds(l.Readers[:1]) ||
		slices.ContainsFunc(l.Readers, func(f identity.Fingerprint) bool { return slices.Contains(c.Removed, f) })
}

// Settled reports whether no live node accepts a secret that this node lacks.
func (c Custody) Settled() bool {
	return !slices.ContainsFunc(c.Nodes, func(secrets []identity.Fingerprint) bool { return len(secrets) == 0 || !c.holds(secrets) })
}

// Rotated reports whether one of this node's secrets was in use together with the key. Otherwise the node may merely have been started with a
// wrong secret, while the rest of the cluster still uses the key.
func (c Custody) Rotated(l *Label) bool {
	return l != nil && slices.ContainsFunc(c.Secrets, func(s identity.Secret) bool { return slices.Contains(l.Readers, s.Fingerprint()) })
}

// Retired returns the secrets that were removed before a key was made, if a holder of the given secret says so.
func Retired(key []byte, l *Label, by identity.Secret) []identity.Fingerprint {
	if !(Custody{Secrets: []identity.Secret{by}}).verifies(key, l) {
		return nil
	}
	return l.Retired
}

// Label returns the label of a new key. Previous is that of the key which it replaces, or nil.
func (c Custody) Label(key []byte, previous *Label) *Label {
	if len(c.Secrets) == 0 {
		return nil
	}
	readers, retired := append(identity.Fingerprints(c.Secrets), slices.Concat(c.Nodes...)...), c.Removed
	if previous != nil {
		older := slices.DeleteFunc(slices.Concat(previous.Retired, previous.Readers), func(f identity.Fingerprint) bool { return !slices.Contains(readers, f) })
		readers = append(older, readers...)
		retired = slices.Concat(retired, previous.Readers, previous.Retired)
	}
	return c.sign(key, readers, retired)
}

// Widen returns a key's label with the secrets that this node has gained, or nil if the label is to stay.
func (c Custody) Widen(key []byte, l *Label) *Label {
	switch {
	case len(key) == 0, len(c.Secrets) == 0, c.Exposed(key, l):
		return nil
	case l == nil:
		return c.sign(key, identity.Fingerprints(c.Secrets), nil)
	}
	gained := slices.DeleteFunc(identity.Fingerprints(c.Secrets), func(f identity.Fingerprint) bool { return slices.Contains(l.Readers, f) })
	if len(gained) == 0 {
		return nil
	}
	return c.sign(key, slices.Concat(l.Readers, gained), l.Retired)
}

func (c Custody) sign(key []byte, readers, retired []identity.Fingerprint) *Label {
	l := new(Label)
	for _, f := range readers {
		if !slices.Contains(l.Readers, f) {
			l.Readers = append(l.Readers, f)
		}
	}
	for _, f := range retired {
		if !slices.Contains(l.Readers, f) && !slices.Contains(l.Retired, f) && len(l.Retired) < maxRetired {
			l.Retired = append(l.Retired, f)
		}
	}
	for _, s := range c.Secrets {
		l.MACs = append(l.MACs, l.mac(s, key))
	}
	return l
}

func (c Custody) verifies(key []byte, l *Label) bool {
	return slices.ContainsFunc(c.Secrets, func(s identity.Secret) bool {
		return l != nil && slices.ContainsFunc(l.MACs, func(mac []byte) bool { return hmac.Equal(mac, l.mac(s, key)) })
	})
}

func (c Custody) holds(secrets []identity.Fingerprint) bool {
	own := identity.Fingerprints(c.Secrets)
	return !slices.ContainsFunc(secrets, func(f identity.Fingerprint) bool { return !slices.Contains(own, f) })
}

func (l *Label) mac(secret identity.Secret, key []byte) []byte {
	mac := hmac.New(sha256.New, secret.Derive("key label"))
	mac.Write(fmt.Appendf(nil, "%x %v %v", key, l.Readers, l.Retired))
	return mac.Sum(nil)
}

// Terms returns what the label of an order authenticates: everything that can delay the next one.
func (o Order) Terms() []byte {
	return fmt.Appendf(nil, "order %s %d %d %d %d", o.By, o.Began.Unix(), o.Ended.Unix(), o.RetryAfter.Unix(), o.Failures)
}
