// Package testseed derives the secret and the node keys of a simulated cluster from a seed. Keys give names, and names decide who dials,
// who is standby and who keeps a directory entry.
//
// The variable ATOLL_CLUSTER_SEED, 0 by default, is part of every seed. A test that fails prints it.
package testseed

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base32"
	"encoding/pem"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Seed gives the same values in every run, in whichever order they are requested.
type Seed struct {
	t    testing.TB
	text string
}

// New returns the seed of a test's cluster.
func New(t testing.TB, seed uint64) Seed {
	variant := cmp.Or(os.Getenv("ATOLL_CLUSTER_SEED"), "0")
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("seed %d, ATOLL_CLUSTER_SEED=%s", seed, variant)
		}
	})
	return Seed{t, fmt.Sprintf("%d %s", seed, variant)}
}

// Secret returns the cluster's secret.
func (s Seed) Secret() identity.Secret {
	value := s.derive("secret")
	checksum := sha256.Sum256(append([]byte("atoll1"), value...))
	text := base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(append(value, checksum[:4]...))
	secret, err := identity.ParseSecret("atoll1-" + strings.ToLower(text))
	if err != nil {
		s.t.Fatal(err)
	}
	return secret
}

// Key returns a different node key for each list of numbers.
func (s Seed) Key(numbers ...int) identity.Key {
	der, err := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(s.derive(fmt.Sprint(numbers))))
	if err != nil {
		s.t.Fatal(err)
	}
	key, err := identity.ParseKey(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	if err != nil {
		s.t.Fatal(err)
	}
	return key
}

func (s Seed) derive(label string) []byte {
	sum := sha256.Sum256([]byte(s.text + " " + label))
	return sum[:]
}
