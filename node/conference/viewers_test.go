package conference

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/broadcast"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// spectator is a viewer without a transport.
type spectator struct {
	*broadcast.Admission
	shown atomic.Pointer[string] // the end of the last video packet
	noise atomic.Int64           // audio packets
}

func (s *spectator) WriteRTCP([]byte) error { return nil }

func (s *spectator) WriteRTP(h *rtp.Header, payload []byte) error {
	if h.SSRC == 2 {
		s.shown.Store(new(string(payload[max(len(payload)-10, 0):])))
	} else if h.SSRC == 1 && string(payload) != opus.Silence {
		s.noise.Add(1)
	}
	return nil
}

func (s *spectator) sees(c *client, layer int) bool {
	shown := s.shown.Swap(nil)
	return shown != nil && *shown == fmt.Sprint(c.id, "/", layer)
}

func (s *spectator) isRevoked() bool { return s.Revoked().Err() != nil }

func (r *rig) spectate(person string) *spectator {
	r.t.Helper()
	a, err := r.viewers.Watch(r.t.Context(), testRoom, broadcast.Viewer{Person: person})
	if err != nil {
		r.t.Fatal(err)
	}
	s := &spectator{Admission: a}
	_, err = a.Audience().Add(s, audience.Formats{
		Audio: audience.Stream{SSRC: 1, Formats: sfu.DefaultFormats[:1]}, Video: audience.Stream{SSRC: 2, RTX: 3, Formats: sfu.DefaultFormats[1:]},
	})
	if err != nil {
		r.t.Fatal(err)
	}
	return s
}

func (r *rig) wantNoViewer(want error) {
	r.t.Helper()
	if _, err := r.viewers.Watch(r.t.Context(), testRoom, broadcast.Viewer{}); !errors.Is(err, want) {
		r.t.Errorf("a viewer got %v, want %v", err, want)
	}
}

// film makes the clients send 10 frames a second, with a keyframe in each second. A frame ends with its sender and layer.
func film(d time.Duration, clients ...*client) {
	for range d / (100 * time.Millisecond) {
		n := int(time.Now().UnixMilli() / 100 % (1 << 15))
		for _, c := range clients {
			transport := c.rig.transport(c)
			transport.to.Connected()
			for layer := range map[bool]int{false: 1, true: 3}[c.threeLayers] {
				b := fmt.Append(c.vp8(n, n%10 == 0), c.id, "/", layer)
				binary.BigEndian.PutUint32(b[8:], uint32(2+layer))
				if n%10 == 0 {
					binary.LittleEndian.PutUint32(b[22:], (180<<16|320)<<layer)
				}
				transport.to.RTP(b, time.Now())
			}
			transport.to.Tick(time.Now())
		}
		wait(100 * time.Millisecond)
	}
}

// countingMesh counts what a node sends for its rooms.
type countingMesh struct {
	Mesh
	exchange.Datagrams
	packets, frames *atomic.Int64
}

func (m countingMesh) SendMedia(peer identity.Name, sub uint32, encoding int, class link.Class, packet []byte) {
	m.packets.Add(1)
	m.Datagrams.SendMedia(peer, sub, encoding, class, packet)
}

func (m countingMesh) Send(to identity.Name, f wire.Frame) bool {
	m.frames.Add(1)
	return m.Mesh.Send(to, f)
}

func TestRoomDoesNotFeelTheSizeOfItsAudience(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		var packets, frames atomic.Int64
		for _, n := range c.nodes {
			counting := countingMesh{n.rooms.cfg.Mesh, n.rooms.cfg.Datagrams, &packets, &frames}
			n.rooms.cfg.Mesh, n.rooms.cfg.Datagrams = counting, counting
		}
		host := c.nodes[0].client()
		host.threeLayers = true
		host.join()
		wait(time.Second)
		host.commandBroadcast("start")
		measure := func(newcomers int) (cost [3]int64) {
			var last *spectator
			for range newcomers {
				last = c.nodes[1].spectate("")
			}
			film(10*time.Second, host)
			packets.Store(0)
			frames.Store(0)
			told := host.broadcastView().messages
			film(10*time.Second, host)
			if !last.sees(host, 2) {
				t.Error("a viewer does not get the highest layer")
			}
			return [3]int64{packets.Load(), frames.Load(), int64(host.broadcastView().messages - told)}
		}
		few, many := measure(1), measure(99)
		if few[0] != 3*100 || many[0] != few[0] || many[1] > few[1]*11/10 || many[2] != few[2] || host.broadcastView().Viewers != 100 {
			t.Errorf("packets, frames and stanzas are %v for one viewer and %v for %d", few, many, host.broadcastView().Viewers)
		}
	})
}

func TestBroadcastFollowsTheStage(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		host, guest := c.at(1), c.at(2)
		wait(2 * time.Second)
		host.commandBroadcast("start")
		s := c.nodes[1].spectate("")
		film(3*time.Second, host, guest)
		if !s.sees(host, 0) {
			t.Error("the first camera is not on stage")
		}
		hears := func(c *client) bool {
			s.noise.Store(0)
			for range 25 {
				c.rig.transport(c).to.RTP(append(c.opus()[:12], "\xf8in CELT any bytes are noise"...), time.Now())
				wait(20 * time.Millisecond)
			}
			wait(2 * time.Second)
			return s.noise.Load() > 0
		}
		if !hears(guest) {
			t.Error("the mix lacks another node's participant")
		}

		host.send(`<presence to="` + testRoom + `/` + string(host.id) + `" type="unavailable" xmlns="jabber:client"/>`)
		film(3*time.Second, guest)
		if !s.sees(guest, 0) || s.isRevoked() {
			t.Error("the broadcast has not gone on without the node's last participant")
		}
	})
}

// The viewer's node is further from the room's directory than a join waits.
func TestViewerFindsADistantRoom(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, 7, func(t *testing.T, c *cluster) {
		host := c.at(0)
		host.commandBroadcast("start")
		for _, far := range c.nodes[1:] {
			connect := func(delay time.Duration) {
				for _, n := range c.nodes {
					if n != far {
						c.net.Connect(far.host, n.host, simnet.Link{Delay: delay})
					}
				}
				wait(5 * time.Second)
			}
			connect(160 * time.Millisecond)
			s := far.spectate("")
			film(4*time.Second, host)
			if !s.sees(host, 0) || s.isRevoked() {
				t.Errorf("the viewer at %s has no video", far.host.Addr())
			}
			s.Release()
			connect(75 * time.Millisecond)
		}
		if got := host.jingles("session-initiate"); got != 1 || !host.broadcastView().On {
			t.Errorf("the host had %d sessions, and knows %+v", got, host.broadcastView())
		}
	})
}

func TestIsolatedNodeSendsItsViewersAway(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		c.at(0).commandBroadcast("start")
		isolated, other := c.nodes[1].spectate(""), c.nodes[2].spectate("")
		c.net.Partition(sites(c.nodes[1:2]), sites([]*clusterNode{c.nodes[0], c.nodes[2]}))
		wait(broadcast.IsolationTimeout / 2)
		if isolated.isRevoked() {
			t.Error("a viewer does not outlast a short outage")
		}
		wait(2 * broadcast.IsolationTimeout)
		if !isolated.isRevoked() || other.isRevoked() {
			t.Errorf("revoked at the isolated node: %t, at the other: %t", isolated.isRevoked(), other.isRevoked())
		}
		c.nodes[1].wantNoViewer(webcast.ErrOff)
		c.stop(c.nodes[2])
		if !other.isRevoked() {
			t.Error("a viewer outlasts its node")
		}
	})
}

func TestNewLoginRulesApplyToViewers(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		login := new(rules)
		r.rooms.cfg.Login = login
		host := r.client()
		host.SetPerson("ann")
		host.join()
		host.commandBroadcast("start")
		guest, user := r.spectate(""), r.spectate("bob")
		login.private.Store(true)
		r.rooms.RefreshRights()
		wait(time.Second)
		if !guest.isRevoked() || user.isRevoked() {
			t.Errorf("revoked of the guest: %t, of the user: %t", guest.isRevoked(), user.isRevoked())
		}
		r.wantNoViewer(broadcast.ErrLogin)
	})
}

func TestEncryptedMeetingHasNoViewers(t *testing.T) {
	inBubble(t, func(_ *testing.T, r *rig) {
		r.client().joinWithCheck(ourCheck).commandBroadcast("start")
		r.wantNoViewer(broadcast.ErrEncrypted)
	})
}
