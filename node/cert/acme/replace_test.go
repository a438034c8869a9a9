package acme

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/lww"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
	"github.com/atoll-mesh/atoll/tools/fake/pebble"
)

func TestRemovedSecretReplacesTheKeysOnce(t *testing.T) {
	for _, how := range []string{"rotated", "exchanged while down", "labels falsified"} {
		t.Run(how, func(t *testing.T) {
			w := &sharedStore{entries: lww.Map{}}
			clear, secure := serve(t, service(w, "b", ""), true, true)
			ca := pebble.Start(t, pebble.Config{HTTP: clear, TLS: secure, Resolver: pebble.Resolver(t)})
			s := service(w, "a", ca.URL)
			s.started = time.Time{}
			var custody issuance.Custody
			s.cfg.Custody = func() issuance.Custody { return custody }
			type ring = []identity.Secret
			tick := func(own, peer ring, wantOrders int) {
				t.Helper()
				custody.Secrets, custody.Nodes = own, [][]identity.Fingerprint{identity.Fingerprints(peer)}
				if state := s.State(); time.Now().After(state.At) {
					s.order(t.Context(), state.Plan)
				}
				s.widenLabels(time.Now())
				if got := int(ca.Orders.Load()); got != wantOrders {
					t.Fatalf("%d orders, want %d; the last: %+v", got, wantOrders, s.State().Last)
				}
			}
			old, next := identity.NewSecret(), identity.NewSecret()
			tick(ring{old}, ring{old}, 1)
			certificate, account := s.storedKeys()
			if how != "exchanged while down" {
				tick(ring{old}, ring{old, next}, 1)
				tick(ring{next, old}, ring{old, next}, 1)
				tick(ring{old}, ring{old}, 1) // the evicted node, once it is alone
			}
			if how == "labels falsified" {
				certificate.Label.Readers, account.Label = identity.Fingerprints(ring{next}), nil
				s.write(certificateEntry, certificate)
				s.write(accountEntry, account)
				s.write(orderEntry, issuance.Order{By: "a", Directory: ca.URL, Began: time.Now(), Ended: time.Now(), Failures: 9, RetryAfter: time.Now().Add(time.Hour)})
			}
			if how != "rotated" { // which even a node notices that never had the old secret
				custody.Removed = identity.Fingerprints(ring{old})
			}
			tick(ring{next}, ring{next, old}, 1)
			tick(ring{next}, nil, 1)
			if !s.State().Exposed || s.Certificate() == nil {
				t.Error("the old certificate must serve, and count as exposed")
			}
			tick(ring{next}, ring{next}, 2)
			if c, a := s.storedKeys(); bytes.Equal(c.Key, certificate.Key) || bytes.Equal(a.Key, account.Key) || s.State().Exposed {
				t.Errorf("a key has stayed: %+v", s.State().Last)
			}
			if how == "exchanged while down" {
				if strings.Contains(strings.Join(ca.Payloads(), ""), `"reason"`) {
					t.Error("a certificate that other nodes may present is revoked")
				}
			} else if certificate.Label.Readers = identity.Fingerprints(ring{next}); failureKind(s.revoke(t.Context(), certificate)) != "alreadyRevoked" {
				t.Error("the old certificate is not revoked")
			}

			if !slices.Contains(s.Retired(next), old.Fingerprint()) || len(s.Retired(old)) > 0 {
				t.Error("a node that has missed the removal must learn of it, from holders of the new secret alone")
			}
			if tick(ring{next}, ring{next}, 2); s.State().Exposed {
				t.Error("the new keys count as exposed")
			}
		})
	}
}
