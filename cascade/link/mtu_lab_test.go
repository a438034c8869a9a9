//go:build lab && long && linux

package link

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// TestMTUFalls lowers a path's MTU from 1500 to 1280 under a link on real sockets, for which quic-go uses more features than for
// simulated ones. From 5 s after the change, everything must arrive.
func TestMTUFalls(t *testing.T) {
	l := lab.New(t, lab.Topology{
		Regions: []lab.Region{{Name: "eu"}, {Name: "us"}},
		Links:   []lab.Link{{A: "eu", B: "us", Impairment: wan.Impairment{Delay: 5 * time.Millisecond}}},
	})
	r := &rig{t: t, net: simnet.New(1), secret: identity.NewSecret()}
	for _, region := range []string{"eu", "us"} {
		host := l.Node(region)
		at := netip.AddrPortFrom(host.Addr6(), port) // the longest header
		conn, err := host.ListenPacket(at.String())
		if err != nil {
			t.Fatal(err)
		}
		n := &node{rig: r, key: identity.NewKey(), secret: r.secret, addr: at}
		n.startOn(conn)
		defer n.stop()
		r.nodes = append(r.nodes, n)
	}
	a, b := r.nodes[0], r.nodes[1]
	r.mesh(true)
	eventually(t, "a link", func() bool { return a.linked(b) && b.linked(a) && a.report(b).Media })
	a.sendUntilLossless(b, "before the MTU change")
	if err := l.ChangeBoth("eu", "us", func(i *wan.Impairment) { i.MTU = 1280 }); err != nil {
		t.Fatal(err)
	}
	for range 5 {
		a.busySecond(b)
	}
	a.sendUntilLossless(b, "after the MTU change")
}

// sendUntilLossless sends until one second's traffic arrives completely. A busy machine may need several attempts.
func (n *node) sendUntilLossless(to *node, when string) {
	n.rig.t.Helper()
	const attempts = 5
	for range attempts {
		frames, audioPackets, videoPackets := n.busySecond(to)
		n.rig.t.Logf("%s: frames %d of 100, audio %d of 50, video %d of 100", when, frames, audioPackets, videoPackets)
		if frames == 100 && audioPackets == 50 && videoPackets == 100 {
			return
		}
	}
	n.rig.t.Errorf("%s, none of %d seconds was lossless", when, attempts)
}

// busySecond sends one second of a full room's traffic, and returns how much arrived.
func (n *node) busySecond(to *node) (frames, audioPackets, videoPackets int) {
	before := to.frameCount()
	to.takeMedia()
	for i := range 100 { // more than a packet, as when many join
		n.e.Send(to.name(), 1, wire.Claim{Room: fmt.Sprintf("a-room-with-a-name-of-some-length-%04d", i)})
	}
	audio, video := make([]byte, 160), make([]byte, 1200)
	turn := time.NewTicker(20 * time.Millisecond)
	defer turn.Stop()
	for range 50 {
		n.e.SendMedia(to.name(), Video, video)
		n.e.SendMedia(to.name(), Video, video)
		n.e.SendMedia(to.name(), Audio, audio)
		<-turn.C
	}
	for _, m := range to.packets() {
		if len(m) == len(audio) {
			audioPackets++
		} else {
			videoPackets++
		}
	}
	return to.frameCount() - before, audioPackets, videoPackets
}
