package acme

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

// syncGrace is how long after its start a node's replica may still hold older keys than the cluster.
const syncGrace = 10 * time.Second

func (s *Service) custody() issuance.Custody {
	if s.cfg.Custody == nil {
		return issuance.Custody{}
	}
	return s.cfg.Custody()
}

func (s *Service) storedKeys() (c issuance.Certificate, a storedAccount) {
	s.cfg.Store.Read(certificateEntry, &c)
	s.cfg.Store.Read(accountEntry, &a)
	return c, a
}

// Retired returns the secrets from whose holders the stored keys must be kept, by the word of a node that holds the given secret.
func (s *Service) Retired(by identity.Secret) []identity.Fingerprint {
	c, a := s.storedKeys()
	return slices.Concat(issuance.Retired(c.Key, c.Label, by), issuance.Retired(a.Key, a.Label, by))
}

// widenLabels records that the holders of an added secret can read the keys too.
func (s *Service) widenLabels(now time.Time) {
	if s.cfg.ExpectPeers && (!s.cfg.Store.Synced() || now.Sub(s.started) < syncGrace) {
		return
	}
	c, a := s.storedKeys()
	custody := s.custody()
	c.Label = custody.Widen(c.Key, c.Label)
	if c.Label != nil {
		s.write(certificateEntry, c)
	}
	a.Label = custody.Widen(a.Key, a.Label)
	if a.Label != nil {
		s.write(accountEntry, a)
	}
}

// recordOrder writes an order with a label, so that one which a stolen node has made up cannot delay the replacement of the keys.
func (s *Service) recordOrder(o issuance.Order, p issuance.Plan) {
	if p.Replace {
		o.Label = s.custody().Label(o.Terms(), nil)
	}
	s.write(orderEntry, o)
}

// replaceAccountKey gives the account a new key (RFC 8555 7.3.5), which keeps its binding. If the CA refuses that, it registers another account and
// deactivates the old one. It reports whether the account is new.
func (o *activeOrder) replaceAccountKey(ctx context.Context, client *acme.Client, old acme.Account, stored storedAccount) (acme.Account, bool, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return old, false, err
	}
	if stored.Key, err = x509.MarshalPKCS8PrivateKey(key); err != nil {
		return old, false, err
	}
	account, err := client.AccountKeyRollover(ctx, old, key)
	if err == nil {
		stored.Label = o.custody().Label(stored.Key, stored.Label)
		o.write(accountEntry, stored)
		return account, false, nil
	}
	o.cfg.Log.Warn("the CA does not change the account's key; registering another account", "error", err)
	if account, err = o.register(ctx, client); err != nil {
		return old, false, err
	}
	if _, err := client.UpdateAccount(ctx, acme.Account{Location: old.Location, PrivateKey: old.PrivateKey, Status: acme.StatusDeactivated}); err != nil {
		o.cfg.Log.Warn("cannot deactivate the previous ACME account", "account", old.Location, "error", err)
	}
	return account, true, nil
}

// revokeExposed revokes a certificate that has been replaced, if holders of a removed secret know its key.
func (s *Service) revokeExposed(ctx context.Context, c issuance.Certificate) {
	if len(c.Chain) == 0 || !s.custody().Exposed(c.Key, c.Label) {
		return
	}
	if err := s.revoke(ctx, c); err != nil {
		s.cfg.Log.Warn("the previous certificate is not revoked; revoke it at the CA if a node was stolen", "ends", c.NotAfter, "error", err)
		return
	}
	s.cfg.Log.Info("the previous certificate is revoked, because holders of a removed secret know its key")
}

func (s *Service) revoke(ctx context.Context, c issuance.Certificate) error {
	switch {
	case c.Directory != s.cfg.Directory:
		return errors.New("it is from another CA")
	case !s.custody().Rotated(c.Label):
		return errors.New("the secret was exchanged without a rotation, so other nodes may still present it")
	}
	certificate, err := assemble(c, s.cfg.Domain)
	if err != nil {
		return err
	}
	key, ok := certificate.PrivateKey.(crypto.Signer)
	if !ok {
		return fmt.Errorf("its key is a %T", certificate.PrivateKey)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return s.client(s.transport()).RevokeCertificate(ctx, acme.Account{}, certificate.Leaf, key, acme.ReasonKeyCompromise)
}
