package identity

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// MaxSecrets is the capacity of a keyring.
const MaxSecrets = 4

// Keyring holds the secrets of a node. The first one, the primary, signs, and all of them verify. It is safe for concurrent use.
type Keyring struct {
	current     atomic.Pointer[generation]
	authorities func() []Authority

	mu         sync.Mutex
	watchers   map[*func()]struct{}
	leaf       tls.Certificate
	leafSecret Secret
}

// generation is the immutable state of a keyring between two changes.
type generation struct {
	secrets []Secret
	known   []Secret // secrets, followed by the latest removed ones
}

// NewKeyring returns a keyring with one to [MaxSecrets] secrets.
func NewKeyring(secrets ...Secret) *Keyring {
	k := &Keyring{watchers: make(map[*func()]struct{})}
	k.current.Store(&generation{})
	k.authorities = Derived(k, Secret.Authority)
	k.Set(secrets...)
	return k
}

// Set replaces the secrets, and returns after all watchers have returned.
func (k *Keyring) Set(secrets ...Secret) {
	k.mu.Lock()
	removed := slices.DeleteFunc(slices.Clone(k.current.Load().known), func(s Secret) bool { return slices.Contains(secrets, s) })
	k.current.Store(&generation{slices.Clone(secrets), slices.Concat(secrets, removed[:min(len(removed), MaxSecrets)])})
	watchers := slices.Collect(maps.Keys(k.watchers))
	k.mu.Unlock()
	for _, changed := range watchers {
		(*changed)()
	}
}

// Watch calls changed after every Set, until stop is called.
func (k *Keyring) Watch(changed func()) (stop func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.watchers[&changed] = struct{}{}
	return func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		delete(k.watchers, &changed)
	}
}

// Secrets returns the secrets, the primary first. The caller must not change the slice.
func (k *Keyring) Secrets() []Secret { return k.current.Load().secrets }

// Primary returns the secret that signs.
func (k *Keyring) Primary() Secret { return k.Secrets()[0] }

// Has reports whether s is one of the secrets.
func (k *Keyring) Has(s Secret) bool { return slices.Contains(k.Secrets(), s) }

// Derived returns a function that yields one value for each current secret, that of the primary first. The values are cached: between two
// changes of the keyring, a call costs two atomic loads.
func Derived[T any](k *Keyring, derive func(Secret) T) func() []T {
	return cached(k, func(g *generation) []Secret { return g.secrets }, derive)
}

func cached[T any](k *Keyring, secrets func(*generation) []Secret, derive func(Secret) T) func() []T {
	type entry struct {
		of     *generation
		values []T
	}
	var cache atomic.Pointer[entry]
	return func() []T {
		g, e := k.current.Load(), cache.Load()
		if e == nil || e.of != g {
			e = &entry{of: g}
			for _, s := range secrets(g) {
				e.values = append(e.values, derive(s))
			}
			cache.Store(e)
		}
		return e.values
	}
}

// Keys yields the current keys of one purpose. The first signs, and all verify.
type Keys func() [][]byte

// FixedKeys returns keys that never change.
func FixedKeys(keys ...[]byte) Keys { return func() [][]byte { return keys } }

// Keys returns the keys of a purpose; see [Secret.Derive].
func (k *Keyring) Keys(purpose string) Keys {
	return Derived(k, func(s Secret) []byte { return s.Derive(purpose) })
}

// NamingKeys is Keys followed by the keys of the latest removed secrets. It serves to recognise the identifiers of running meetings, and must
// never verify anything.
func (k *Keyring) NamingKeys(purpose string) Keys {
	return cached(k, func(g *generation) []Secret { return g.known }, func(s Secret) []byte { return s.Derive(purpose) })
}

// Certificate returns a certificate for a node's key from the primary secret's authority. It is cached until [NeedsRenewal].
func (k *Keyring) Certificate(key Key, now time.Time) (*tls.Certificate, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if a := k.authorities()[0]; k.leaf.Leaf == nil || k.leafSecret != a.secret || !key.private.Equal(k.leaf.PrivateKey) || NeedsRenewal(k.leaf, now) {
		leaf, err := a.Issue(key, now)
		if err != nil {
			return nil, err
		}
		k.leaf = leaf
		k.leafSecret = a.secret
	}
	return new(k.leaf), nil
}

// Verify is [Authority.Verify] for the authorities of all secrets.
func (k *Keyring) Verify(leaf *x509.Certificate, now time.Time) (Name, error) {
	a, ok := k.authorityOf(leaf)
	if !ok {
		return "", ErrSecretMismatch
	}
	return a.Verify(leaf, now)
}

// Issuer returns the secret behind a certificate that Verify has accepted, if the keyring still holds it. It checks no signature.
func (k *Keyring) Issuer(leaf *x509.Certificate) (Secret, bool) {
	a, ok := k.authorityOf(leaf)
	return a.secret, ok
}

// authorityOf returns the authority that a certificate names. Verify tries no other, so the name of a verified certificate is true.
func (k *Keyring) authorityOf(leaf *x509.Certificate) (Authority, bool) {
	for _, a := range k.authorities() {
		if bytes.Equal(leaf.AuthorityKeyId, a.certificate.SubjectKeyId) {
			return a, true
		}
	}
	return Authority{}, false
}
