package turn

import (
	"net"
	"net/netip"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/logging"
	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/turn/credential"
	"github.com/atoll-mesh/atoll/turn/quota"
)

// fixture is a TURN server, a cluster member and an outside host, in virtual time.
type fixture struct {
	*testing.T
	net       *simnet.Network
	server    *Server
	host      *simnet.Host
	key       credential.Key
	media     *simnet.PacketConn // the member's media port
	otherPort *simnet.PacketConn // another port of the member
	outsider  *simnet.PacketConn
	addresses int
}

const (
	serverIP   = "192.0.2.1"
	memberIP   = "192.0.2.2"
	outsiderIP = "198.51.100.9"
)

// withServer runs f in a synctest bubble, which also detects leaked goroutines.
func withServer(t *testing.T, change func(*Config), f func(w *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{T: t, net: simnet.New(1), key: credential.NewKey([]byte("secret of the cluster"))}
		defer w.net.Close()
		w.net.SetDefault(simnet.Link{Delay: 5 * time.Millisecond})
		w.host = w.net.Host(serverIP)
		member, outsider := w.net.Host(memberIP), w.net.Host(outsiderIP)
		w.media, w.otherPort, w.outsider = w.listenUDP(member, ":10000"), w.listenUDP(member, ":10001"), w.listenUDP(outsider, ":10000")
		cfg := Config{
			Realm: "meet.test", Keys: func() []credential.Key { return []credential.Key{w.key} }, UDP: w.listenUDP(w.host, ":3478"), TCP: w.listenTCP(":3478"), TLS: w.listenTCP(":443"),
			Relays: []netip.Addr{w.host.Addr()},
			Listen: func(network, address string) (net.PacketConn, error) { return w.host.ListenPacket(network, address) },
		}
		if change != nil {
			change(&cfg)
		}
		var err error
		if w.server, err = Start(cfg); err != nil {
			t.Fatal(err)
		}
		w.server.SetPeers([]netip.AddrPort{netip.MustParseAddrPort(memberIP + ":10000")})
		var echoes []net.PacketConn
		for _, c := range []*simnet.PacketConn{w.media, w.otherPort, w.outsider} {
			go echo(c)
			echoes = append(echoes, c)
		}
		f(w)
		if err := w.server.Close(); err != nil {
			t.Error(err)
		}
		if s := w.server.Stats(); s.Allocations != 0 || s.Streams != 0 {
			t.Errorf("leaked: %+v", s)
		}
		for _, c := range echoes {
			_ = c.Close()
		}
	})
}

func (w *fixture) listenUDP(h *simnet.Host, address string) *simnet.PacketConn {
	w.Helper()
	c, err := h.ListenPacket("udp", address)
	if err != nil {
		w.Fatal(err)
	}
	return c
}

func (w *fixture) listenTCP(address string) net.Listener {
	w.Helper()
	l, err := w.host.Listen("tcp", address)
	if err != nil {
		w.Fatal(err)
	}
	return l
}

func echo(c net.PacketConn) {
	b := make([]byte, 2048)
	for {
		n, from, err := c.ReadFrom(b)
		if err != nil {
			return
		}
		_, _ = c.WriteTo(b[:n], from)
	}
}

// newHost returns a client host with a unique address.
func (w *fixture) newHost() *simnet.Host {
	w.addresses++
	return w.net.Host(netip.AddrFrom4([4]byte{203, 0, 113, byte(w.addresses)}).String())
}

// transports maps each client transport to its server port.
var transports = map[string]string{"UDP": "3478", "TCP": "3478", "TLS": "443"}

// dial opens a client's socket to the server.
func (w *fixture) dial(h *simnet.Host, transport string) net.PacketConn {
	w.Helper()
	if transport == "UDP" {
		return w.listenUDP(h, ":0")
	}
	c, err := h.Dial("tcp", net.JoinHostPort(serverIP, transports[transport]))
	if err != nil {
		w.Fatal(err)
	}
	return turn.NewSTUNConn(c)
}

// clientAs returns a pion client with the given credential.
func (w *fixture) clientAs(conn net.PacketConn, transport, username, password string) *turn.Client {
	w.Helper()
	at := net.JoinHostPort(serverIP, transports[transport])
	c, err := turn.NewClient(&turn.ClientConfig{
		STUNServerAddr: at, TURNServerAddr: at, Conn: conn, Username: username, Password: password,
		LoggerFactory: &logging.DefaultLoggerFactory{DefaultLogLevel: logging.LogLevelDisabled},
	})
	if err != nil {
		w.Fatal(err)
	}
	if err := c.Listen(); err != nil {
		w.Fatal(err)
	}
	return c
}

// allocate returns the relay of a client.
func (w *fixture) allocate(c *turn.Client) net.PacketConn {
	w.Helper()
	relay, err := c.Allocate()
	if err != nil {
		w.Fatal(err)
	}
	return relay
}

func closeClient(c *turn.Client, conn interface{ Close() error }, relay net.PacketConn) {
	if relay != nil {
		_ = relay.Close()
	}
	c.Close()
	_ = conn.Close()
}

// echoes reports whether a peer's echo arrives within a second.
func (w *fixture) echoes(relay net.PacketConn, peer net.Addr, what string) bool {
	w.Helper()
	if _, err := relay.WriteTo([]byte(what), peer); err != nil {
		return false
	}
	return w.receives(relay, what)
}

func (w *fixture) receives(relay net.PacketConn, what string) bool {
	w.Helper()
	if err := relay.SetReadDeadline(time.Now().Add(time.Second)); err != nil {
		w.Fatal(err)
	}
	b := make([]byte, 2048)
	for {
		n, _, err := relay.ReadFrom(b)
		if err != nil {
			return false
		}
		if string(b[:n]) == what {
			return true
		}
	}
}

// rawClient builds TURN requests by hand.
type rawClient struct {
	*testing.T
	conn     net.PacketConn
	to       net.Addr
	nonce    stun.Nonce
	username string
	password string
}

// newRawClient opens a socket and obtains a nonce.
func (w *fixture) newRawClient(h *simnet.Host, transport, username, password string) *rawClient {
	w.Helper()
	port, err := strconv.Atoi(transports[transport])
	if err != nil {
		w.Fatal(err)
	}
	r := &rawClient{T: w.T, conn: w.dial(h, transport), to: &net.UDPAddr{IP: net.ParseIP(serverIP), Port: port}, username: username, password: password}
	answer := r.roundTrip(r.request(stun.MethodAllocate, false))
	if err := r.nonce.GetFrom(answer); err != nil {
		w.Fatalf("%v: %v", answer, err)
	}
	return r
}

// request builds a request with a new transaction ID.
func (r *rawClient) request(method stun.Method, signed bool, more ...stun.Setter) []byte {
	r.Helper()
	setters := append([]stun.Setter{stun.TransactionID, stun.NewType(method, stun.ClassRequest), udpTransport{}}, more...)
	if signed {
		setters = append(setters, stun.NewUsername(r.username), stun.NewRealm("meet.test"), r.nonce,
			stun.NewLongTermIntegrity(r.username, "meet.test", r.password))
	}
	m, err := stun.Build(setters...)
	if err != nil {
		r.Fatal(err)
	}
	return m.Raw
}

// udpTransport is REQUESTED-TRANSPORT for UDP (RFC 8656 18.8).
type udpTransport struct{}

func (udpTransport) AddTo(m *stun.Message) error {
	m.Add(stun.AttrRequestedTransport, []byte{17, 0, 0, 0})
	return nil
}

// lifetime is a LIFETIME attribute.
type lifetime uint32

func (l lifetime) AddTo(m *stun.Message) error {
	m.Add(stun.AttrLifetime, []byte{byte(l >> 24), byte(l >> 16), byte(l >> 8), byte(l)})
	return nil
}

// roundTrip sends a request and returns the response, or nil after a second.
func (r *rawClient) roundTrip(request []byte) *stun.Message {
	r.Helper()
	if _, err := r.conn.WriteTo(request, r.to); err != nil {
		return nil
	}
	if err := r.conn.SetReadDeadline(time.Now().Add(time.Second)); err != nil {
		return nil
	}
	b := make([]byte, 2048)
	n, _, err := r.conn.ReadFrom(b)
	if err != nil {
		return nil
	}
	m := &stun.Message{Raw: b[:n]}
	if err := m.Decode(); err != nil {
		r.Fatal(err)
	}
	return m
}

// errorCode returns the response's error code, 0 for success and -1 for no response.
func errorCode(m *stun.Message) int {
	if m == nil {
		return -1
	}
	var e stun.ErrorCodeAttribute
	if e.GetFrom(m) != nil {
		return 0
	}
	return int(e.Code)
}

// smallLimits are low enough for a test to reach.
var smallLimits = quota.Limits{User: 3, Address: 4, Total: 100, Addresses: 2, UserRate: 10_000, AddressRate: 1_000_000, Burst: time.Second, Requests: 100}

// allocateRaw returns a raw client on a new host that has an allocation.
func (w *fixture) allocateRaw(user, transport string) *rawClient {
	w.Helper()
	username, password := w.key.Issue(time.Now(), user)
	r := w.newRawClient(w.newHost(), transport, username, password)
	if got := errorCode(r.roundTrip(r.request(stun.MethodAllocate, true))); got != 0 {
		_ = r.conn.Close()
		w.Fatalf("answered %d", got)
	}
	return r
}
