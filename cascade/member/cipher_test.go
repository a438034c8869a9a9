package member

import (
	"io"
	"log/slog"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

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
		n.start(func(c *Config) { c.Keyring = keyring })
		network := w.prepare("10.0.2.1").config(nil).Network
		ask := func(secret identity.Secret) error {
			conn := must(network.DialContext(w.t.Context(), "tcp", n.list.Addr().String()))
			defer conn.Close()
			e := newQueryCipher(secret)
			must(conn.Write(e.label))
			time.Sleep(1500 * time.Millisecond)
			nonce, err := e.write(conn, nil, Query{}, queryAAD)
			if err == nil {
				_, err = e.read(conn, new(Response), slices.Concat(responseAAD, nonce))
			}
			return err
		}
		before := ask(w.secret)
		time.AfterFunc(time.Second, func() { keyring.Set(next) })
		if during, after, other := ask(w.secret), ask(w.secret), ask(next); before != nil || during == nil || after == nil || other != nil {
			t.Errorf("before the removal: %v; during: %v; after: %v; with the new secret: %v", before, during, after, other)
		}
	})
}
