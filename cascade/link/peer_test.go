package link

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

func TestNoLongerAMember(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		r.mesh(true)
		r.linked(2*time.Second, a, b)
		time.Sleep(time.Second)
		a.takeEvents()
		a.e.SetPeers(nil)
		within(t, time.Second, "end", func() bool { return !a.linked(b) && !b.linked(a) })
		if diff := cmp.Diff([]string{"down: no longer a member"}, a.takeEvents()); diff != "" {
			t.Error(diff)
		}
		if a.e.Send(b.name(), 0, wire.Claim{Room: "r"}) || a.e.SendMedia(b.name(), Audio, []byte("x")) || len(a.e.Peers()) != 0 {
			t.Error("the removed peer is still usable")
		}
		within(t, 5*time.Second, "death", func() bool { return !b.report(a).Alive })

		// The peer is removed and added again at once. The rig checks that LinkDown precedes LinkUp.
		for range 10 {
			a.setPeers(true, b)
			a.e.SetPeers(nil)
			a.setPeers(true, b)
			r.linked(15*time.Second, a, b)
		}
	})
}

func TestNotAMemberYet(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		a.setPeers(false, b) // b does not know a
		time.Sleep(5 * time.Second)
		if b.linked(a) || a.linked(b) {
			t.Fatal("linked with a node that is not a member")
		}
		b.setPeers(false, a)
		took := r.linked(time.Second, a, b)
		t.Logf("link %v after b knew", took)
		if took > 100*time.Millisecond {
			t.Error("linking was too slow")
		}
	})
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		a.setPeers(false, b)
		time.Sleep(25 * time.Second)
		if want := string(a.name()) + " is not a known member"; !strings.Contains(b.logged(), want) || !strings.Contains(a.logged(), want) {
			t.Errorf("logs %q and %q", a.logged(), b.logged())
		}
		b.setPeers(false, a)
		r.linked(4*time.Second, a, b)
	})
}

// Many nodes that are not members connect.
func TestUnknownConnsAreBounded(t *testing.T) {
	simulate(t, 1, func(t *testing.T, r *rig) {
		n := r.nodes[0]
		const more = 6
		host := r.net.Host("10.0.1.1") // one address, because completed handshakes do not count
		var conns []*quic.Conn
		for i := range maxUnknownConns + more {
			f := newFakeAt(t, r, true, host, uint16(1000+i))
			defer f.close()
			go func() {
				conn := f.dial(n, protocolControl)
				n.mu.Lock()
				defer n.mu.Unlock()
				conns = append(conns, conn)
			}()
			time.Sleep(5 * time.Millisecond) // quic-go keeps eight Retries
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		refused := 0
		for _, conn := range conns {
			if why := context.Cause(conn.Context()); why != nil {
				refused++
				if !strings.Contains(closed(why), "too many unknown nodes are waiting") {
					t.Error(why)
				}
			}
		}
		if refused != more || len(conns) != maxUnknownConns+more {
			t.Errorf("%d of %d were refused, want %d", refused, len(conns), more)
		}
		if log := n.logged(); strings.Count(log, "\n") != 1 {
			t.Errorf("log %q", log)
		}
		time.Sleep(15 * time.Second)
		n.e.mu.Lock()
		defer n.e.mu.Unlock()
		if n.e.unknownConns != 0 {
			t.Errorf("%d still wait", n.e.unknownConns)
		}
	})
}

func TestSeveralAddresses(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		nowhere := netip.MustParseAddrPort("10.9.9.9:7947")
		a.e.SetPeers([]Peer{{Name: b.name(), Addrs: []netip.AddrPort{nowhere, {}, b.addr}}})
		b.e.SetPeers([]Peer{{Name: a.name(), Addrs: nil}}) // b learns the address from heartbeats
		took := r.linked(5*time.Second, a, b)
		t.Logf("link after %v", took)
		if took > 2*time.Second || a.report(b).Addr != b.addr || b.report(a).Addr != a.addr {
			t.Errorf("%+v %+v", a.report(b), b.report(a))
		}
	})
}

func TestAddressChanges(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		r.mesh(false)
		r.linked(2*time.Second, a, b)
		b.die()
		b.host = r.net.Host("10.0.0.77")
		b.start()
		b.setPeers(false, a) // a is not told where b is now
		took := r.linked(10*time.Second, a, b)
		t.Logf("link after %v", took)
		if got := a.report(b).Addr; got != netip.MustParseAddrPort("10.0.0.77:7947") || took > 5*time.Second {
			t.Errorf("address %v", got)
		}
	})
}

func TestReplaced(t *testing.T) {
	simulate(t, 1, func(t *testing.T, r *rig) {
		n, f := r.nodes[0], newFake(t, r, true, "10.0.0.100")
		defer f.close()
		n.e.SetPeers([]Peer{f.peer()})
		first := f.hello()
		one, _, err := f.link(n, first)
		if err != nil {
			t.Fatal(err)
		}
		older := first
		older.Started--
		older.Clock++
		if _, _, err := f.link(n, older); closed(err) != "a newer link exists" {
			t.Errorf("an older start: %v", err)
		}
		if _, _, err := f.link(n, first); closed(err) != "a newer link exists" {
			t.Errorf("the same: %v", err)
		}
		if one.Context().Err() != nil {
			t.Fatal("the first was closed")
		}
		again := first
		again.Clock++
		two, _, err := f.link(n, again)
		if err != nil {
			t.Fatalf("redial: %v", err)
		}
		if why := ended(t, one, time.Second); why != "replaced by a newer link" {
			t.Errorf("closed for %q", why)
		}
		newer := first
		newer.Started++
		newer.Clock -= 1000
		three, _, err := f.link(n, newer)
		if err != nil {
			t.Fatalf("restart: %v", err)
		}
		ended(t, two, time.Second)
		_ = three.CloseWithError(0, "gone")
		time.Sleep(time.Second)
		if _, _, err := f.link(n, older); err != nil {
			t.Errorf("without an existing link: %v", err)
		}
		want := []string{
			"up", "down: replaced by a newer link", "up", "down: replaced by a newer link", "up",
			`down: closed by the peer: "gone"`, "up",
		}
		time.Sleep(time.Second)
		if diff := cmp.Diff(want, slices.Clone(n.takeEvents())); diff != "" {
			t.Error(diff)
		}
	})
}

// A handler delays the end of a link while its node becomes a member again.
func TestOldLinkEndsBeforeTheNewBegins(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		r.mesh(false)
		r.linked(2*time.Second, a, b)
		wait := make(chan struct{})
		b.mu.Lock()
		b.on = func(identity.Name, wire.Frame) { <-wait }
		b.mu.Unlock()
		a.e.Send(b.name(), 1, wire.Claim{Room: "r"})
		within(t, time.Second, "the frame", func() bool { return b.frameCount() == 1 })
		b.takeEvents()
		b.e.SetPeers(nil)
		b.setPeers(false, a)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if events := b.takeEvents(); slices.Contains(events, "up") {
			t.Errorf("%q", events)
		}
		close(wait)
		r.linked(5*time.Second, a, b)
	})
}

// The handler's LinkUp is slow.
func TestMediaWaitsForLinkUp(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		b.linkUpDelay = 2 * time.Second
		r.mesh(true)
		for range 300 {
			a.e.SendMedia(b.name(), Audio, []byte("x")) // the rig reports media that arrives before LinkUp
			a.e.Send(b.name(), 1, wire.Claim{Room: "r"})
			time.Sleep(10 * time.Millisecond)
		}
		within(t, time.Second, "media and frames", func() bool { return b.mediaCount() > 0 && b.frameCount() > 0 })
	})
}

// Each attempt costs a key exchange, and a dead member stays listed for ten minutes.
func TestSilentPeerIsRarelyDialled(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		r.mesh(false)
		r.linked(2*time.Second, a, b)
		b.die()
		time.Sleep(time.Minute)
		attempts := make(map[time.Time]bool)
		p := a.e.peer(b.name())
		for range 300 {
			time.Sleep(time.Second)
			p.mu.Lock()
			attempts[p.attempt.start] = true
			p.mu.Unlock()
		}
		delete(attempts, time.Time{})
		if len(attempts) < 9 || len(attempts) > 17 {
			t.Errorf("%d attempts in five minutes, want one every 18 to 33 s", len(attempts))
		}
		b.start()
		r.mesh(false)
		r.linked(2*time.Second, a, b)
	})
}
