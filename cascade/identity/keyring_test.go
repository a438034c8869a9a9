package identity

import (
	"errors"
	"testing"
)

func TestKeyringFollowsItsSecrets(t *testing.T) {
	old, next, key := NewSecret(), NewSecret(), NewKey()
	k := NewKeyring(old, next)
	keys, names := k.Keys("test"), k.NamingKeys("test")
	before, _ := k.Certificate(key, noon)
	if n := testing.AllocsPerRun(10, func() { keys() }); n != 0 {
		t.Errorf("%v allocations for cached keys", n)
	}
	k.Set(next)
	after, _ := k.Certificate(key, noon)
	_, errBefore := k.Verify(before.Leaf, noon)
	if _, err := k.Verify(after.Leaf, noon); err != nil || !errors.Is(errBefore, ErrSecretMismatch) {
		t.Errorf("the new certificate: %v; the old one: %v", err, errBefore)
	}
	if len(keys()) != 1 || len(names()) != 2 {
		t.Errorf("%d keys and %d naming keys, want 1 and 2", len(keys()), len(names()))
	}
}

// A connection with such a certificate would outlast the removal of the old secret.
func TestCertificateMustNameItsTrueIssuer(t *testing.T) {
	old, next := NewSecret(), NewSecret()
	a := old.Authority()
	a.certificate.SubjectKeyId = next.Authority().certificate.SubjectKeyId
	if _, err := NewKeyring(old, next).Verify(issue(t, a, NewKey(), noon).Leaf, noon); err == nil {
		t.Error("a certificate that names the wrong issuer was accepted")
	}
}
