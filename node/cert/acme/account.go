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

	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

// Binding ties the ACME account to an account on the CA's site (External Account Binding, RFC 8555 7.3.4).
type Binding struct {
	KeyID string
	Key   []byte // for HMAC; it never leaves this node
}

// storedAccount is the store entry of the account that all nodes use.
type storedAccount struct {
	Directory string          `json:"authority"`
	Key       []byte          `json:"key"`               // PKCS #8
	KeyID     string          `json:"binding,omitempty"` // of the external account
	Email     string          `json:"email,omitempty"`   // as last sent to the CA
	Label     *issuance.Label `json:"label,omitempty"`   // of Key
}

// account returns the cluster's account, and whether it was registered just now. An existing account is only looked up,
// because some CAs accept a binding only once, and so that a node without the binding can renew.
func (o *activeOrder) account(ctx context.Context, client *acme.Client) (acme.Account, bool, error) {
	var stored storedAccount
	keyID := o.cfg.Binding.KeyID
	if o.cfg.Store.Read(accountEntry, &stored) && stored.Directory == o.cfg.Directory && (keyID == "" || keyID == stored.KeyID) {
		key, err := x509.ParsePKCS8PrivateKey(stored.Key)
		signer, ok := key.(crypto.Signer)
		exposed := o.replace && o.custody().Exposed(stored.Key, stored.Label)
		if !ok && exposed {
			account, err := o.register(ctx, client)
			return account, true, err
		}
		if !ok {
			return acme.Account{}, false, fmt.Errorf("read the key of the account: %w", err)
		}
		account, err := client.GetAccount(ctx, acme.Account{PrivateKey: signer})
		if err == nil && exposed {
			return o.replaceAccountKey(ctx, client, account, stored)
		}
		if err == nil {
			o.updateContact(ctx, client, account, stored)
			return account, false, nil
		}
		// Whoever knows an exposed key may have deactivated the account.
		if kind := failureKind(err); kind != "accountDoesNotExist" && (kind != "unauthorized" || !exposed) {
			return acme.Account{}, false, accountError(err)
		}
	}
	account, err := o.register(ctx, client)
	return account, true, err
}

func (o *activeOrder) register(ctx context.Context, client *acme.Client) (acme.Account, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return acme.Account{}, err
	}
	stored := storedAccount{Directory: o.cfg.Directory, KeyID: o.cfg.Binding.KeyID, Email: o.cfg.Email}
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
	_, previous := o.storedKeys()
	stored.Label = o.custody().Label(stored.Key, previous.Label)
	o.write(accountEntry, stored)
	return account, nil
}

// updateContact sends a changed address to the CA. A refusal does not block the order.
func (o *activeOrder) updateContact(ctx context.Context, client *acme.Client, account acme.Account, stored storedAccount) {
	if o.cfg.Email == "" || o.cfg.Email == stored.Email {
		return
	}
	if _, err := client.UpdateAccount(ctx, acme.Account{Location: account.Location, PrivateKey: account.PrivateKey, Contact: o.contact()}); err != nil {
		o.cfg.Log.Warn("the CA does not accept the address of --acme-email", "error", err)
		return
	}
	stored.Email = o.cfg.Email
	o.write(accountEntry, stored)
}

func (o *activeOrder) contact() []string {
	if o.cfg.Email == "" {
		return nil
	}
	return []string{"mailto:" + o.cfg.Email}
}

// accountError distinguishes a refused account from a failed challenge: CAs report both as "unauthorized".
func accountError(err error) error {
	err = fmt.Errorf("account: %w", err)
	if k := failureKind(err); k == "unauthorized" || k == "malformed" {
		return failure{issuance.AccountRefused, err}
	}
	return err
}
