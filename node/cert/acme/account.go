package acme

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"fmt"

	"github.com/mholt/acmez/v3/acme"

	"github.com/atoll-mesh/atoll/node/cert/acme/plan"
)

// Binding ties the ACME account to one that was made on the authority's site (External Account Binding, RFC 8555 7.3.4).
type Binding struct {
	KeyID string
	Key   []byte // for HMAC; it never leaves this node
}

// storedAccount is the note of the account that all nodes order by.
type storedAccount struct {
	Authority string `json:"authority"`
	Key       []byte `json:"key"`               // PKCS #8
	KeyID     string `json:"binding,omitempty"` // of the external account
	Email     string `json:"email,omitempty"`   // that the authority was told last
}

// account returns the account of the cluster, and whether it was registered just now. An account that exists is only looked up: some
// authorities take a binding once, and a node without the binding can renew.
func (o *ordering) account(ctx context.Context, client *acme.Client) (acme.Account, bool, error) {
	var stored storedAccount
	keyID := o.cfg.Binding.KeyID
	if o.cfg.Store.Read(accountNote, &stored) && stored.Authority == o.cfg.Directory && (keyID == "" || keyID == stored.KeyID) {
		key, err := x509.ParsePKCS8PrivateKey(stored.Key)
		signer, ok := key.(crypto.Signer)
		if !ok {
			return acme.Account{}, false, fmt.Errorf("read the key of the account: %w", err)
		}
		account, err := client.GetAccount(ctx, acme.Account{PrivateKey: signer})
		if err == nil {
			o.updateContact(ctx, client, account, stored)
			return account, false, nil
		}
		if kind(err) != "accountDoesNotExist" {
			return acme.Account{}, false, accountError(err)
		}
	}
	account, err := o.register(ctx, client)
	return account, true, err
}

func (o *ordering) register(ctx context.Context, client *acme.Client) (acme.Account, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return acme.Account{}, err
	}
	stored := storedAccount{Authority: o.cfg.Directory, KeyID: o.cfg.Binding.KeyID, Email: o.cfg.Email}
	if stored.Key, err = x509.MarshalPKCS8PrivateKey(key); err != nil {
		return acme.Account{}, err
	}
	account := acme.Account{TermsOfServiceAgreed: true, PrivateKey: key, Contact: o.contact()}
	if b := o.cfg.Binding; b.KeyID != "" {
		if err := account.SetExternalAccountBinding(ctx, client, acme.EAB{KeyID: b.KeyID, MACKey: base64.RawURLEncoding.EncodeToString(b.Key)}); err != nil {
			return acme.Account{}, fmt.Errorf("bind the account: %w", err)
		}
	}
	if account, err = client.NewAccount(ctx, account); err != nil {
		return acme.Account{}, accountError(err)
	}
	o.write(accountNote, stored)
	return account, nil
}

// updateContact tells the authority of a new address. A refusal does not hold up the certificate.
func (o *ordering) updateContact(ctx context.Context, client *acme.Client, account acme.Account, stored storedAccount) {
	if o.cfg.Email == "" || o.cfg.Email == stored.Email {
		return
	}
	if _, err := client.UpdateAccount(ctx, acme.Account{Location: account.Location, PrivateKey: account.PrivateKey, Contact: o.contact()}); err != nil {
		o.cfg.Log.Warn("the authority does not take the address of --acme-email", "error", err)
		return
	}
	stored.Email = o.cfg.Email
	o.write(accountNote, stored)
}

func (o *ordering) contact() []string {
	if o.cfg.Email == "" {
		return nil
	}
	return []string{"mailto:" + o.cfg.Email}
}

// accountError tells a refused account from a failed challenge: authorities call both "unauthorized".
func accountError(err error) error {
	err = fmt.Errorf("account: %w", err)
	if k := kind(err); k == "unauthorized" || k == "malformed" {
		return failure{plan.AccountRefused, err}
	}
	return err
}
