package edge

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// forwarder is a Receiver that only passes RTP to a function.
type forwarder struct{ rtp func([]byte) }

func (forwarder) Connected()             {}
func (forwarder) Flush()                 {}
func (forwarder) RTCP([]byte, time.Time) {}
func (forwarder) Tick(time.Time)         {}
func (forwarder) Pace(time.Time)         {}
func (forwarder) Closed(error)           {}
func (f forwarder) RTP(b []byte, _ time.Time) bool {
	if f.rtp != nil {
		f.rtp(b)
	}
	return false
}

// connectDirectly returns a transport that is wired to a socket without ICE or DTLS, and the client's SRTP context.
func connectDirectly(t testing.TB, e *Edge, r Receiver) (tr *Transport, conn *net.UDPConn, up *srtp.Context) {
	t.Helper()
	conn = testconn.DialUDP(t, "udp4", net.UDPAddrFromAddrPort(e.Addr()))
	tr = openTransport(t, e, r)
	const profile = srtp.ProtectionProfileAeadAes128Gcm
	key, salt := make([]byte, 16), make([]byte, 12)
	protect, err := newProtector(key, salt, profile)
	if err != nil {
		t.Fatal(err)
	}
	unprotect, err := newUnprotector(key, salt, profile)
	if err != nil {
		t.Fatal(err)
	}
	if up, err = srtp.CreateContext(key, salt, profile); err != nil {
		t.Fatal(err)
	}
	at := ice.CandidatePair{Remote: conn.LocalAddr().(*net.UDPAddr).AddrPort(), Local: netip.MustParseAddr("127.0.0.1")}
	tr.ICESession().mu.Lock()
	tr.ICESession().agent.SetMode(time.Now(), ice.Mode{})
	tr.ICESession().addPair(at)
	tr.ICESession().mu.Unlock()
	tr.mu.Lock()
	tr.phase = connected
	tr.mu.Unlock()
	tr.out.Lock()
	tr.out.protector, tr.out.err = protect, nil
	tr.out.Unlock()
	tr.in.Lock()
	tr.in.unprotector = unprotect
	tr.in.Unlock()
	tr.delivering.Store(true)
	tr.ICESession().route.Store(e.sock.Route(at.Remote, at.Local))
	return tr, conn, up
}
