package member

import (
	"log/slog"
	"net"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// realLists is how many lists run with real sockets.
var realLists = 50

// This test uses real sockets and real time. Its limit assumes an idle machine.
func TestFiftyRealListsFormOneCluster(t *testing.T) {
	tier.Sim(t)
	size := realLists
	secret := identity.NewSecret()
	lists := make([]*List, size)
	complete := make(chan struct{}, size)
	lost := lateness(t)
	used, start := cpu(t), time.Now()
	for i := range lists {
		c := Config{
			Network: Sockets{}, Bind: "127.0.0.1:0", Key: identity.NewKey(), Keyring: identity.NewKeyring(secret), Self: Meta{Region: "eu", Build: "test"},
			Log: slog.New(slog.DiscardHandler),
		}
		var once sync.Once
		c.Changed = func(all []Member) {
			if len(alivePeers(all)) == size-1 {
				once.Do(func() { complete <- struct{}{} })
			}
		}
		if i > 0 {
			c.Join = []string{lists[0].Addr().String()}
		}
		var err error
		if lists[i], err = Start(c); err != nil {
			t.Fatal(err)
		}
	}
	limit := time.After(3 * time.Minute)
	for range size {
		select {
		case <-complete:
		case <-limit:
			for _, l := range lists {
				t.Logf("%s sees %d", l.self, len(alivePeers(l.Members())))
			}
			t.Fatal("no cluster within three minutes")
		}
	}
	took, busy := time.Since(start), lost()
	t.Logf("%d lists are one cluster after %v (the machine was busy for %v of it), %v of CPU", size, took.Round(time.Millisecond),
		busy.Round(time.Millisecond), (cpu(t) - used).Round(time.Millisecond))
	switch {
	case !tier.Long():
	case busy >= time.Second:
		tier.Inconclusive(t, "timers were late by %v in total", busy)
	case took > 5*time.Second:
		t.Errorf("it took %v, want 5 s at most", took)
	}
	time.Sleep(2 * time.Second) // until settleDuration's extra exchanges have run
	used, start = cpu(t), time.Now()
	time.Sleep(2 * time.Second)
	t.Logf("idle: %.2f %% of a core per list", 100*(cpu(t)-used).Seconds()/time.Since(start).Seconds()/float64(size))
	for _, l := range lists {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	}
	for range 300 { // waits for memberlist's pending probes
		if runtime.NumGoroutine() < 20 {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Errorf("%d goroutines are left", runtime.NumGoroutine())
}

// lateness measures scheduling delay, which shows that other processes load the machine.
func lateness(t *testing.T) func() time.Duration {
	t.Helper()
	stop, sum := make(chan struct{}), make(chan time.Duration)
	go func() {
		const nap = 5 * time.Millisecond
		var late time.Duration
		for {
			start := time.Now()
			select {
			case <-time.After(nap):
				late += max(time.Since(start)-nap-nap/5, 0)
			case <-stop:
				sum <- late
				return
			}
		}
	}()
	return func() time.Duration {
		close(stop)
		return <-sum
	}
}

func cpu(t *testing.T) time.Duration {
	t.Helper()
	var r syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
		t.Fatal(err)
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// busy is a network on which the UDP port of the first listeners is taken.
type busy struct {
	Sockets
	taken int
	ports []string
}

func (b *busy) ListenPacket(network, address string) (net.PacketConn, error) {
	b.ports = append(b.ports, address)
	if b.taken > 0 {
		b.taken--
		return nil, &net.OpError{Op: "listen", Net: network, Err: syscall.EADDRINUSE}
	}
	return b.Sockets.ListenPacket(network, address)
}

func TestBothProtocolsHaveOnePort(t *testing.T) {
	problems := newProblemLog(slog.New(slog.DiscardHandler))
	b := &busy{taken: 3}
	tr, err := openTransport(b, "127.0.0.1:0", identity.NewKeyring(identity.NewSecret()), problems)
	if err != nil {
		t.Fatal(err)
	}
	// Four tries, and more when others on this machine have the port.
	if n := len(b.ports); n < 4 || tr.addr().String() != b.ports[n-1] || tr.conn.LocalAddr().String() != b.ports[n-1] || tr.addr().Port() == 0 {
		t.Errorf("tried %v, has %v and %v", b.ports, tr.addr(), tr.conn.LocalAddr())
	}
	if err := tr.Shutdown(); err != nil {
		t.Error(err)
	}
	// An explicit port is tried once, and released on failure.
	free := freeport.Get(t)
	if _, err := openTransport(&busy{taken: 1}, free, identity.NewKeyring(identity.NewSecret()), problems); err == nil {
		t.Error("no error")
	}
	tr, err = openTransport(Sockets{}, free, identity.NewKeyring(identity.NewSecret()), problems)
	if err != nil {
		t.Fatal(err)
	}
	_ = tr.Shutdown()
	for _, bind := range []string{"", "127.0.0.1", "127.0.0.1:x"} {
		if _, err := openTransport(Sockets{}, bind, identity.NewKeyring(identity.NewSecret()), problems); err == nil {
			t.Errorf("bound to %q", bind)
		}
	}
}

// The reply must arrive although unread bytes are discarded.
func TestAnotherSecretOverTCP(t *testing.T) {
	out := [2]*logBuffer{{}, {}}
	var lists [2]*List
	for i := range lists {
		c := Config{
			Network: Sockets{}, Bind: "127.0.0.1:0", Key: identity.NewKey(), Keyring: identity.NewKeyring(identity.NewSecret()),
			Log: slog.New(slog.NewTextHandler(out[i], nil)),
		}
		if i > 0 {
			c.Join = []string{lists[0].Addr().String()}
		}
		lists[i] = must(Start(c))
		defer func() { _ = lists[i].Close() }()
	}
	for range 1500 {
		if len(out[0].with("different secret")) == 1 && len(out[1].with("different secret", lists[0].Addr().String())) == 1 {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
	t.Errorf("logs: %s and %s", out[0], out[1])
}

func TestAdvertisedAddress(t *testing.T) {
	for _, c := range [][3]string{
		{"192.0.2.1:5", "10.0.0.1:7", "192.0.2.1:5"},
		{"192.0.2.1:0", "10.0.0.1:7", "192.0.2.1:7"},
		{"0.0.0.0:5", "10.0.0.1:7", "10.0.0.1:5"},
		{"[::ffff:192.0.2.1]:5", "[::]:7", "192.0.2.1:5"},
	} {
		if got, err := advertiseAddr(addrPort(c[0]), addrPort(c[1])); err != nil || got.String() != c[2] {
			t.Errorf("%v: %v, %v", c, got, err)
		}
	}
	if _, err := advertiseAddr(addrPort("224.0.0.1:1"), addrPort("10.0.0.1:7")); err == nil {
		t.Error("multicast")
	}
	if got, err := advertiseAddr(addrPort("0.0.0.0:0"), addrPort("[::]:7")); err == nil {
		t.Errorf("without any IP: %v", got)
	}
}
