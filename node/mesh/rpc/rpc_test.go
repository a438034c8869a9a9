package rpc

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const roundTrip = 100 * time.Millisecond

type node struct {
	*Endpoint
	member         member.Member
	host           *simnet.Host
	conns, handled atomic.Int32
}

func withTwoNodes(t *testing.T, test func(t *testing.T, a, b *node)) {
	synctest.Test(t, func(t *testing.T) {
		network, secret := simnet.New(1), identity.NewSecret()
		network.SetDefault(simnet.Link{Delay: roundTrip / 2})
		a, b := start(t, network.Host("10.0.0.1"), secret), start(t, network.Host("10.0.0.2"), secret)
		defer network.Close()
		defer a.Close()
		defer b.Close()
		test(t, a, b)
	})
}

func start(t *testing.T, host *simnet.Host, secret identity.Secret) *node {
	key := identity.NewKey()
	n := &node{host: host, member: member.Member{Name: key.Name(), Addr: netip.AddrPortFrom(host.Addr(), 7946), Meta: member.Meta{RPC: true}}}
	n.Endpoint = New(Config{Key: key, Keyring: identity.NewKeyring(secret), Dial: host.DialContext, Log: slog.New(slog.DiscardHandler)})
	n.Handle("POST /echo", JSON(func(r *http.Request, text string) string {
		n.handled.Add(1)
		return string(Peer(r)) + text
	}))
	n.Handle("POST /stream", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var interval time.Duration
		for ok := Read(w, r, &interval); ok && http.NewResponseController(w).Flush() == nil; _, _ = io.WriteString(w, "x") {
			select {
			case <-time.After(interval):
			case <-r.Context().Done():
				return
			}
		}
	}))
	l, err := host.Listen("tcp", ":7946")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			n.conns.Add(1)
			go func() { _ = n.Accept(conn) }()
		}
	}()
	return n
}

func (n *node) wantEcho(t *testing.T, peer *node, text string, limit time.Duration) {
	t.Helper()
	start := time.Now()
	got, err := Call[string](t.Context(), n, peer.member, "/echo", text)
	if took := time.Since(start); err != nil || got != string(n.member.Name)+text || took > limit {
		t.Errorf("got %.30q, %v after %v; the limit is %v", got, err, took, limit)
	}
}

func TestConnectionsAreReusedAndExpire(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		a.wantEcho(t, b, "new", 3*roundTrip)
		a.wantEcho(t, b, "at once", roundTrip)
		time.Sleep(time.Minute)
		a.wantEcho(t, b, "idle", 2*roundTrip)
		a.wantEcho(t, b, strings.Repeat("large", 1<<16), 5*time.Second)
		time.Sleep(idleTimeout + time.Second)
		b.mu.Lock()
		defer b.mu.Unlock()
		if b.conns.Load() != 1 || b.total != 0 {
			t.Errorf("%d connections, %d still open", b.conns.Load(), b.total)
		}
	})
}

func TestDeadConnectionDoesNotStallARequest(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		a.wantEcho(t, b, "", 3*roundTrip)
		time.Sleep(time.Second)
		a.host.Readdress("10.0.0.9")
		a.wantEcho(t, b, "", 4*roundTrip+pingSlack)
		if b.handled.Load() != 2 {
			t.Errorf("%d requests were handled", b.handled.Load())
		}
	})
}

func TestOnlyTheNamedMemberIsAsked(t *testing.T) {
	for cause, change := range map[string]func(a, b *node){
		"found node":       func(a, b *node) { b.member.Name = a.member.Name },
		"different secret": func(a, b *node) { b.cfg.Keyring.Set(identity.NewSecret(), a.cfg.Keyring.Primary()) },
		"ask node":         func(a, b *node) { a.cfg.Keyring.Set(identity.NewSecret(), b.cfg.Keyring.Primary()) },
	} {
		withTwoNodes(t, func(t *testing.T, a, b *node) {
			change(a, b)
			if _, err := Call[string](t.Context(), a, b.member, "/echo", ""); err == nil || !strings.Contains(err.Error(), cause) || b.handled.Load() > 0 {
				t.Errorf("got %v and %d handled requests, want %q", err, b.handled.Load(), cause)
			}
		})
	}
}

func TestRemovedSecretEndsConnections(t *testing.T) {
	for _, atServer := range []bool{true, false} {
		withTwoNodes(t, func(t *testing.T, a, b *node) {
			running, err := Post(t.Context(), a, b.member, "/stream", time.Second)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = running.Close() }()
			a.wantEcho(t, b, "pooled", 3*roundTrip)
			map[bool]*node{true: b, false: a}[atServer].cfg.Keyring.Set(identity.NewSecret())
			if _, err := Call[string](t.Context(), a, b.member, "/echo", ""); err == nil || b.handled.Load() != 1 {
				t.Errorf("a request ends with %v, and %d were handled", err, b.handled.Load())
			}
			if n, err := running.Read(make([]byte, 1)); n > 0 || errors.Is(err, io.EOF) {
				t.Errorf("the stream has %d more bytes and %v", n, err)
			}
		})
	}
}

func TestSilenceEnds(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		body, err := Post(t.Context(), a, b.member, "/stream", time.Hour)
		handshake, dialErr := a.host.DialContext(t.Context(), "tcp", b.member.Addr.String())
		if err != nil || dialErr != nil {
			t.Fatal(err, dialErr)
		}
		for i, silent := range []io.ReadCloser{handshake, body} {
			start, limit := time.Now(), []time.Duration{handshakeTimeout + roundTrip, readStall}[i]
			if _, err := silent.Read(make([]byte, 1)); err == nil || time.Since(start) > limit {
				t.Errorf("%v after %v; the limit is %v", err, time.Since(start), limit)
			}
			_ = silent.Close()
		}
	})
}
