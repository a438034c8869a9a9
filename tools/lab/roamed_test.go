//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// roam returns a script that changes a host's addresses, as on a change of network. Packets to the old ones are silently dropped.
func roam(n *lab.Namespace) string {
	v4, v6 := n.Addr().As4(), n.Addr6().As16()
	v4[3] += 100
	v6[15] += 100
	return fmt.Sprintf(`set -e
		four=$(ip -4 route show default | sed 's/ proto.*//') six=$(ip -6 route show default | sed 's/ proto.*//; s/ metric.*//')
		ip addr flush dev eth0 scope global
		ip addr add %d.%d.%d.%d/24 dev eth0
		ip addr add %s/64 dev eth0 nodad
		ip -4 route replace $four
		ip -6 route replace $six`, v4[0], v4[1], v4[2], v4[3], netip.AddrFrom16(v6))
}

// TestParticipantRoams changes the addresses of one of two participants. It stays at its node, and nobody sees it leave.
func TestParticipantRoams(t *testing.T) {
	m := newMesh(t, lab.Topology{Regions: lab.Mesh().Regions[:2], Links: lab.Mesh().Links[:1]}, "eu", "us")
	for k, region := range []string{"us", "eu"} {
		m.enter(m.visitor(uint8(k+1), region, lab.Media{}), m.cluster.Member(region), "roaming")
	}
	m.awaitVideo(m.people...)
	time.Sleep(3 * time.Second) // media flows steadily
	roaming := m.lab.Client(lab.Home(m.people[0].home))
	started, load := m.follow(func() error {
		_, err := roaming.Run(t.Context(), "sh", "-c", roam(roaming))
		return err
	})
	for _, v := range m.people {
		m.checkRecovered(v, started, load, 3*time.Second, 4*time.Second) // video waits for a keyframe
	}
	m.checkRosterStable(started, m.people...)
	m.measureSome(4*time.Second, m.people, m.checkMeeting(m.people, 10))
	m.chat("roamed", m.people...)
}

// TestShortOutage cuts one of two participants off for three seconds. It must not move to another node.
func TestShortOutage(t *testing.T) {
	m := newMesh(t, lab.Topology{Regions: lab.Mesh().Regions[:2], Links: lab.Mesh().Links[:1]}, "eu", "us")
	for k, region := range []string{"us", "eu"} {
		m.enter(m.visitor(uint8(k+1), region, lab.Media{}), m.cluster.Member(region), "outage")
	}
	m.awaitVideo(m.people...)
	time.Sleep(3 * time.Second) // media flows steadily
	victim := m.people[0]
	started, load := m.follow(func() error {
		_, err := m.lab.Client(lab.Home(victim.home)).Run(t.Context(), "sh", "-c", cutOff+"\nsleep 3\nnft delete table inet vanished")
		return err
	})
	for _, v := range m.people {
		m.checkRecovered(v, started, load, 3*time.Second+maxOutage, 3*time.Second+maxOutage)
	}
	var left []string
	elsewhere := m.cluster.Member("eu").Origin()[len("http://"):]
	if err := victim.page.Eval(fmt.Sprintf(`atollLab.returned.map(({ what }) => what).filter((what) => what === 'resumed from xmpp-websocket at %s')`, elsewhere), &left); err != nil {
		t.Fatal(err)
	}
	if len(left) != 0 {
		t.Errorf("%v went to another node: %v", victim, left)
	}
	m.checkRosterStable(started, m.people...)
	m.chat("after the outage", m.people...)
}
