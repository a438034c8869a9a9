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

// TestMTUFalls lets the MTU of a path fall from 1500 to 1280 while two nodes have a link over sockets of the system, of which quic-go
// knows more than of others. From 5 s after the fall everything arrives.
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
	r.mesh(true, true)
	eventually(t, "a link", func() bool { return a.linked(b) && b.linked(a) && a.report(b).Media })
	a.wholeSecond(b, "before the fall")
	if err := l.ChangeBoth("eu", "us", func(i *wan.Impairment) { i.MTU = 1280 }); err != nil {
		t.Fatal(err)
	}
	for range 5 {
		a.busySecond(b)
	}
	a.wholeSecond(b, "after the fall")
}

// wholeSecond sends until everything of a second has arrived. A machine that is busy with other things takes a few.
func (n *node) wholeSecond(to *node, when string) {
	n.rig.t.Helper()
	const most = 5
	for range most {
		frames, sounds, pictures := n.busySecond(to)
		n.rig.t.Logf("%s: frames %d of 100, sound %d of 50, video %d of 100", when, frames, sounds, pictures)
		if frames == 100 && sounds == 50 && pictures == 100 {
			return
		}
	}
	n.rig.t.Errorf("%s there is no second in %d of which everything arrives", when, most)
}

// busySecond sends for a second what a full room does and returns how much of it arrived.
func (n *node) busySecond(to *node) (frames, sounds, pictures int) {
	before := to.got()
	to.takeMedia()
	for i := range 100 { // more than a packet, as when many join
		n.e.Send(to.name(), 1, wire.Claim{Room: fmt.Sprintf("a-room-with-a-name-of-some-length-%04d", i)})
	}
	sound, picture := make([]byte, 160), make([]byte, 1200)
	turn := time.NewTicker(20 * time.Millisecond)
	defer turn.Stop()
	for range 50 {
		n.e.SendMedia(to.name(), Video, picture)
		n.e.SendMedia(to.name(), Video, picture)
		n.e.SendMedia(to.name(), Audio, sound)
		<-turn.C
	}
	for _, m := range to.packets() {
		if len(m) == len(sound) {
			sounds++
		} else {
			pictures++
		}
	}
	return to.got() - before, sounds, pictures
}
