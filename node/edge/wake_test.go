package edge

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/tools/simnet"
)

// simulatedEdge is an edge in virtual time.
type simulatedEdge struct {
	*Edge
	t       *testing.T
	start   time.Time
	clients *simnet.Host
}

func simulate(t *testing.T, test func(*testing.T, *simulatedEdge)) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1)
		defer network.Close()
		e, err := Listen(Config{Listen: "10.0.0.1:10000", ListenPacket: simnet.Sockets{Host: network.Host("10.0.0.1")}.ListenPacket})
		if err != nil {
			t.Fatal(err)
		}
		defer e.Close()
		test(t, &simulatedEdge{e, t, time.Now(), network.Host("10.0.0.2")})
	})
}

// connect returns a transport that sends to a socket without ICE or DTLS.
func (e *simulatedEdge) connect(r Receiver) (*Transport, net.PacketConn) {
	conn, err := simnet.Sockets{Host: e.clients}.ListenPacket("udp", ":0")
	if err != nil {
		e.t.Fatal(err)
	}
	tr := openTransport(e.t, e.Edge, r)
	protect, err := newProtector(make([]byte, 16), make([]byte, 12), srtp.ProtectionProfileAeadAes128Gcm)
	if err != nil {
		e.t.Fatal(err)
	}
	tr.setCiphers(protect, nil)
	tr.out.Lock()
	tr.out.err = nil
	tr.out.Unlock()
	client := netip.AddrPortFrom(netip.MustParseAddr("10.0.0.2"), conn.LocalAddr().(*net.UDPAddr).AddrPort().Port())
	tr.ICESession().route.Store(e.sock.Route(client, netip.Addr{}))
	tr.delivering.Store(true)
	return tr, conn
}

func (e *simulatedEdge) at(ms int) time.Time {
	return e.start.Add(time.Duration(ms) * time.Millisecond)
}

// arrivals returns the milliseconds at which packets arrive during the next second.
func (e *simulatedEdge) arrivals(conn net.PacketConn) (ms []int) {
	_ = conn.SetReadDeadline(time.Now().Add(time.Second))
	for {
		if _, _, err := conn.ReadFrom(make([]byte, 1500)); err != nil {
			return ms
		}
		ms = append(ms, int(time.Since(e.start).Milliseconds()))
	}
}

// pacer is a Receiver that sends a packet from each call of Pace, and asks for more calls until it has sent its burst.
type pacer struct {
	forwarder
	mu         sync.Mutex
	transport  *Transport
	sent       uint16
	burst      uint16
	askAgainIn time.Duration
}

func (p *pacer) Pace(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent++
	_ = p.transport.SendRTP(packet(p.transport.Buffer(), 1, p.sent)) // the test looks at what arrives
	if p.sent < p.burst {
		p.transport.WakeAt(now.Add(p.askAgainIn))
	}
}

func (e *simulatedEdge) connectPacer(p *pacer) (*Transport, net.PacketConn) {
	tr, conn := e.connect(p)
	p.transport = tr
	return tr, conn
}

func TestWakeAt(t *testing.T) {
	for name, c := range map[string]struct {
		requests   []int
		burst      uint16
		askAgainIn time.Duration
		want       []int
	}{
		"no request":        {},
		"nearest multiple":  {requests: []int{11}, want: []int{10}},
		"beyond a tick":     {requests: []int{64}, want: []int{65}},
		"in the past":       {requests: []int{-100_000}, want: []int{5}},
		"the earliest wins": {requests: []int{30, 10, 50}, want: []int{10}},
		"again from Pace":   {requests: []int{5}, burst: 4, askAgainIn: 6 * time.Millisecond, want: []int{5, 10, 15, 20}},
		"no busy loop":      {requests: []int{5}, burst: 3, want: []int{5, 10, 15}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, e *simulatedEdge) {
				tr, conn := e.connectPacer(&pacer{burst: c.burst, askAgainIn: c.askAgainIn})
				for _, ms := range c.requests {
					tr.WakeAt(e.at(ms))
				}
				if got := e.arrivals(conn); !slices.Equal(got, c.want) {
					t.Errorf("packets arrived at %v ms, want %v", got, c.want)
				}
				if tr.shard.waker.timer.Stop() {
					t.Error("the timer runs without a request")
				}
			})
		})
	}
}

func TestTransportsAreWokenIndependently(t *testing.T) {
	simulate(t, func(t *testing.T, e *simulatedEdge) {
		var readers sync.WaitGroup
		for i, ms := range []int{40, 10, 25, 10, 25} {
			tr, conn := e.connectPacer(&pacer{})
			tr.WakeAt(e.at(ms))
			want := []int{ms}
			if i == 2 {
				tr.Close()
				want = nil
			}
			readers.Go(func() {
				if got := e.arrivals(conn); !slices.Equal(got, want) {
					t.Errorf("transport %d sent at %v ms, want %v", i, got, want)
				}
			})
		}
		readers.Wait()
	})
}

func TestClosedTransportIsNotPaced(t *testing.T) {
	simulate(t, func(t *testing.T, e *simulatedEdge) {
		p := &pacer{burst: 1000}
		tr, _ := e.connectPacer(p)
		tr.WakeAt(e.at(5))
		time.Sleep(12 * time.Millisecond)
		tr.Close()
		time.Sleep(time.Second)
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.sent != 2 {
			t.Errorf("Pace was called %d times, want 2", p.sent)
		}
	})
}

func TestWakeAtDoesNotAllocate(t *testing.T) {
	e := &Edge{started: time.Now()}
	s := &shard{waker: newWaker(e)}
	defer s.waker.timer.Stop()
	tr, batch := &Transport{edge: e, shard: s}, make([]*Transport, 0, 1)
	allocs := testing.AllocsPerRun(100, func() {
		tr.WakeAt(time.Now().Add(time.Minute))
		if len(s.waker.takeDue(batch, time.Hour)) != 1 {
			t.Fatal("the request was lost")
		}
	})
	if allocs != 0 {
		t.Errorf("%v allocations per request", allocs)
	}
}
