package warmpath

import (
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// slowNetwork is that of Firefox behind TURN, late in a session. The socket of the first ICE restart reaches the first node only after the meeting's
// gathering time, and any other a little later, unless a pair has been nominated by then.
type slowNetwork struct {
	participant.Network
	c *client
}

func (n slowNetwork) ListenPacket(address string) (net.PacketConn, error) {
	socket, err := n.Network.ListenPacket(address)
	if err != nil || n.c.restarts.Load() != 1 {
		return socket, err
	}
	return &slowSocket{PacketConn: socket, holder: n.c.m.Machines[0].Addr() + ":", gatheredAt: time.Now().Add(n.c.m.gathering)}, nil
}

type slowSocket struct {
	net.PacketConn
	holder     string
	gatheredAt time.Time
	concluded  atomic.Bool // before the other nodes were checked
}

func (s *slowSocket) reachesOthers() bool { return time.Since(s.gatheredAt) > 200*time.Millisecond }

func (s *slowSocket) WriteTo(b []byte, to net.Addr) (int, error) {
	if time.Now().Before(s.gatheredAt) || !strings.HasPrefix(to.String(), s.holder) && (!s.reachesOthers() || s.concluded.Load()) {
		return len(b), nil
	}
	return s.PacketConn.WriteTo(b, to)
}

func (s *slowSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	n, from, err := s.PacketConn.ReadFrom(b)
	if check := new(stun.Message); !s.reachesOthers() && stun.Decode(b[:n], check) == nil && check.Contains(stun.AttrUseCandidate) {
		s.concluded.Store(true)
	}
	return n, from, err
}

func TestSlowGatheringStillArms(t *testing.T) {
	tier.Sim(t)
	const gathering = 1500 * time.Millisecond
	meet(t, setup{nodes: 2, browser: chromium, gathering: gathering}, func(m *meeting) {
		m.armed()
		time.Sleep(gathering)
		m.outlive(m.Machines[0], vanished, m.clients, atStandby)
	})
}

func TestFailedArmingIsRepeated(t *testing.T) {
	tier.Sim(t)
	meet(t, setup{nodes: 2, browser: chromium, gathering: time.Hour}, func(m *meeting) {
		m.armed()
		time.Sleep(7 * time.Second)
		m.wantNoLoss("while the first arming fails")
		m.outlive(m.Machines[0], vanished, m.clients, atStandby)
	})
}
