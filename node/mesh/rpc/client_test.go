package rpc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func want[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// openAfter returns how many connections the node serves after a while.
func (n *node) openAfter(d time.Duration) int {
	time.Sleep(d)
	synctest.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.total
}

func (n *node) pooledPeers() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.idle)
}

// echoAtOnce returns how long a number of parallel requests take.
func (n *node) echoAtOnce(t *testing.T, peer *node, count int) time.Duration {
	start := time.Now()
	var calls sync.WaitGroup
	for range count {
		calls.Go(func() { n.wantEcho(t, peer, "", time.Minute) })
	}
	calls.Wait()
	return time.Since(start)
}

func TestFourIdleConnectionsAreKeptForTwoMinutes(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		a.echoAtOnce(t, b, 6)
		want(t, "idle connections", b.openAfter(time.Minute), 4)
		a.echoAtOnce(t, b, 1)
		want(t, "just before the reused one expires", b.openAfter(2*time.Minute), 1)
		want(t, "afterwards", b.openAfter(roundTrip), 0)
		want(t, "peers in the pool", a.pooledPeers(), 0)
	})
}

func TestIdleConnectionIsPingedBeforeReuse(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		a.echoAtOnce(t, b, 2)
		time.Sleep(19 * time.Millisecond)
		want(t, "after 19 ms", a.echoAtOnce(t, b, 1), roundTrip)
		time.Sleep(20 * time.Millisecond)
		want(t, "after 20 ms", a.echoAtOnce(t, b, 1), 2*roundTrip)
		time.Sleep(time.Second)
		a.host.Readdress("10.0.0.9")
		want(t, "without a reply", a.echoAtOnce(t, b, 1), 4*roundTrip+200*time.Millisecond)
	})
}

func TestOutdatedConnectionsAreReplaced(t *testing.T) {
	old, next := identity.NewSecret(), identity.NewSecret()
	for name, c := range map[string]struct {
		change func(a, b *node)
		open   int
	}{
		"another secret signs":         {func(a, _ *node) { a.cfg.Keyring.Set(old, next) }, 1},
		"the peer's secret is removed": {func(a, _ *node) { a.cfg.Keyring.Set(next) }, 1},
		"the peer has restarted":       {func(_, b *node) { b.member.Started++ }, 3},
	} {
		withTwoNodes(t, func(t *testing.T, a, b *node) {
			a.cfg.Keyring.Set(next, old)
			b.cfg.Keyring.Set(old, next)
			a.echoAtOnce(t, b, 2)
			b.cfg.Keyring.Set(next, old)
			c.change(a, b)
			want(t, name, a.echoAtOnce(t, b, 1), 3*roundTrip)
			want(t, name+": connections", b.openAfter(time.Second), c.open)
		})
	}
}

func TestConnectionThatHasJustBrokenIsNotReused(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		var raw net.Conn
		a.cfg.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			raw = must(a.host.DialContext(ctx, network, address))
			return raw, nil
		}
		a.wantEcho(t, b, "", 3*roundTrip)
		_ = raw.Close()
		synctest.Wait()
		a.wantEcho(t, b, "", 3*roundTrip)
	})
}

func TestUnusableConnectionsAreClosed(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		_ = must(Post(t.Context(), a, b.member, "/stream", time.Hour)).Close()
		want(t, "after an unread body", b.openAfter(time.Second)+a.pooledPeers(), 0)
		b.member.Name = "another"
		_, _ = Call[string](t.Context(), a, b.member, "/echo", "")
		want(t, "after finding another node", b.openAfter(time.Second), 0)
	})
}

func TestClientTimeouts(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		wantFailure := func(path, cause string, after time.Duration) {
			start := time.Now()
			_, err := Call[string](t.Context(), a, b.member, path, time.Hour)
			if took := time.Since(start).Truncate(time.Second); took != after || !strings.Contains(fmt.Sprint(err), cause) {
				t.Errorf("%s: got %v after %v, want %q after %v", path, err, took, cause, after)
			}
		}
		b.Handle("/slow", http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(time.Hour) }))
		wantFailure("/stream", "sent nothing", 30*time.Second)
		wantFailure("/slow", "timeout", 5*time.Minute)
		a.cfg.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		wantFailure("/echo", "deadline", 5*time.Second)
	})
}

// canned is a peer with one response, and the body of that response.
type canned struct {
	io.Reader
	status int
	closed bool
}

func (c *canned) Do(member.Member, *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: c.status, Body: c}, nil
}

func (c *canned) Close() error {
	c.closed = true
	return nil
}

func TestCallNamesTheFailureAndClosesTheBody(t *testing.T) {
	for status, cause := range map[int]string{200: "invalid character", 404: ErrNotServed.Error(), 201: `status 201: "` + strings.Repeat("x", 512) + `"`} {
		peer := &canned{Reader: strings.NewReader(strings.Repeat("x", 600)), status: status}
		_, err := Call[string](t.Context(), peer, member.Member{}, "/", "")
		if !strings.Contains(fmt.Sprint(err), cause) || errors.Is(err, ErrNotServed) != (status == 404) || !peer.closed {
			t.Errorf("got %v, closed: %v; want %q", err, peer.closed, cause)
		}
	}
}

func TestClosedEndpointSendsNothing(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *node) {
		a.echoAtOnce(t, b, 1)
		a.Close()
		body := &canned{}
		for _, r := range []*http.Request{httptest.NewRequest(http.MethodPost, "/echo", body), {}} {
			_, err := a.Do(b.member, r)
			want(t, "refused as closed", errors.Is(err, net.ErrClosed), true)
		}
		want(t, "the request's body is closed", body.closed, true)
		want(t, "open connections", b.openAfter(time.Second)+a.pooledPeers(), 0)
		want(t, "dials", b.conns.Load(), 1)
	})
}
