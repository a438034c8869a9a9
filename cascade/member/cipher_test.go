package member

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Earlier releases leave the encryption to memberlist.
func TestEncryptionMatchesMemberlist(t *testing.T) {
	secret := identity.NewSecret()
	l := must(Start(Config{
		Network: Sockets{}, Bind: "127.0.0.1:0", Key: identity.NewKey(), Keyring: identity.NewKeyring(secret, identity.NewSecret()), Log: slog.New(slog.DiscardHandler),
	}))
	defer l.Close()
	c := memberlist.DefaultWANConfig()
	c.Name, c.BindAddr, c.BindPort, c.LogOutput = "stock", "127.0.0.1", 0, io.Discard
	c.SecretKey, c.Label = identity.GossipKey(secret), string(labelOf(secret, "gossip label")[labelHeader:])
	stock := must(memberlist.Create(c))
	defer func() { _ = stock.Shutdown() }()
	if _, err := stock.Join([]string{l.Addr().String()}); err != nil {
		t.Errorf("its stream: %v", err)
	}
	if _, err := l.gossip.Load().Join([]string{stock.LocalNode().Address()}); err != nil {
		t.Errorf("our stream: %v", err)
	}
	if _, err := stock.Ping(string(l.self), net.UDPAddrFromAddrPort(l.Addr())); err != nil {
		t.Errorf("packets: %v", err)
	}
}

func TestRemovalEndsAQueryInProgress(t *testing.T) {
	simulate(t, 1, func(w *world) {
		next := identity.NewSecret()
		keyring, n := identity.NewKeyring(next, w.secret), w.prepare("10.0.1.1")
		n.start(func(c *Config) {
			c.Keyring = keyring
			c.HandleTask = func(_ context.Context, _ netip.Addr, task []byte) []byte {
				time.Sleep(2 * time.Second)
				return task
			}
		})
		network := w.prepare("10.0.2.1").config(nil).Network
		ask := func(secret identity.Secret) error {
			_, err := SendQuery(w.t.Context(), network, secret, n.list.Addr(), Query{Task: []byte("1")})
			return err
		}
		before := ask(w.secret)
		time.AfterFunc(time.Second, func() { keyring.Set(next) })
		if during, after, other := ask(w.secret), ask(w.secret), ask(next); before != nil || during == nil || after == nil || other != nil {
			t.Errorf("before the removal: %v; during: %v; after: %v; with the new secret: %v", before, during, after, other)
		}
	})
}
