package openid

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
)

// A provider is usable as soon as a retry succeeds, and cached metadata outlives later failures.
func TestDiscoveryIsRetriedAndCached(t *testing.T) {
	server := oidc.Start(t)
	asked := make(chan bool, 9)
	server.Discover = func() { asked <- true }
	p, err := New(config.OpenID{Path: "a", Issuer: server.URL}, identity.FixedKeys(make([]byte, 32)), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	url := server.URL
	server.URL = "http://other.example"
	now := time.Now()
	for _, c := range []struct {
		after time.Duration
		url   string
		good  bool
		asked int
	}{
		{0, "http://other.example", false, 1},
		{time.Second, url, false, 0},
		{retryInterval + time.Second, url, true, 1},
		{time.Minute, "http://other.example", true, 0},
		{2 * refreshInterval, "http://other.example", true, 1},
		{2*refreshInterval + retryInterval, "http://other.example", true, 0},
	} {
		if server.URL != c.url { // a background refresh may still be reading it
			server.URL = c.url
		}
		if found, err := p.discover(now.Add(c.after)); (found != nil) != c.good || (err == nil) != c.good {
			t.Errorf("after %v: %v, %v", c.after, found, err)
		}
		for range c.asked {
			<-asked
		}
		if len(asked) > 0 {
			t.Errorf("after %v: unexpected discovery request", c.after)
		}
	}
}

func TestFlowStateValidation(t *testing.T) {
	key, now := make([]byte, 32), time.Now()
	encrypted, err := (&flowState{Provider: "a", State: "s", ReturnPath: "/room", Expires: now.Add(flowTimeout)}).encrypt(key)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := decryptState([][]byte{[]byte("the primary"), key}, encrypted, "a", "s", now.Add(flowTimeout)); err != nil || got.ReturnPath != "/room" {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := decryptState([][]byte{[]byte("the primary"), key}, encrypted, "a", "s", now.Add(flowTimeout+time.Second)); !errors.Is(err, errInvalidState) {
		t.Errorf("too late: %v", err)
	}
	if _, err := decryptState([][]byte{key}, encrypted, "a", "s", now.Add(-time.Hour)); !errors.Is(err, errInvalidState) {
		t.Errorf("from the future: %v", err)
	}
	if _, err := decryptState([][]byte{[]byte("the primary"), key}, encrypted, "b", "s", now); !errors.Is(err, errInvalidState) {
		t.Errorf("at another provider: %v", err)
	}
	for i := range encrypted {
		if _, err := decryptState([][]byte{[]byte("the primary"), key}, encrypted[:i]+"x"+encrypted[i+1:], "a", "s", now); encrypted[i] != 'x' && err == nil && i < len(encrypted)-1 {
			t.Fatalf("character %d can be changed", i)
		}
	}
}
