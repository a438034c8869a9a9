//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// readdressScript replaces the addresses of the first region's node.
const readdressScript = `ip addr flush dev eth0 scope global && ip addr add 10.1.1.20/24 dev eth0 && ip route add default via 10.1.1.1 &&
	ip addr add fd00:1:1::20/64 dev eth0 nodad && ip route replace ::/0 via fd00:1:1::1`

// TestNodeMoved changes the addresses of one of two nodes. Its participant joined by the node's name, and reconnects by
// names that it resolves at the other node's DNS.
func TestNodeMoved(t *testing.T) {
	m := newMesh(t, lab.Topology{Regions: lab.Mesh().Regions[:2], Links: lab.Mesh().Links[:1]})
	m.cluster.DiscoverAddrs = true
	for _, region := range []string{"eu", "us"} {
		if _, err := m.cluster.Start(region, "--domain", zoneName, "--https", ":443", "--dns", ":53"); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	resolve(t, m.lab.Client(lab.Home("eu")), m.lab.Node("us"))
	m.enterBy(m.visitor(1, "eu", lab.Media{}), fmt.Sprintf("https://%s.%s", m.cluster.Member("eu").Name, zoneName), "moved")
	m.enter(m.visitor(2, "us", lab.Media{}), m.cluster.Member("us"), "moved")
	m.awaitVideo(m.people...)
	m.measureSome(4*time.Second, m.people, m.checkMeeting(m.people, 15))

	started := time.Now()
	if _, err := m.lab.Node("eu").Run(t.Context(), "sh", "-c", readdressScript); err != nil {
		t.Fatal(err)
	}
	time.Sleep(3 * time.Second) // packets in flight arrive
	for !m.haveMedia(m.people, m.people) {
		if time.Since(started) > 2*maxRecoveryTime {
			t.Fatal("neither audio nor video has returned")
		}
	}
	back := time.Since(started)
	t.Logf("audio and video flow both ways %.1f s after the move", back.Seconds())
	if back > maxRecoveryTime {
		t.Errorf("audio or video stopped for %v, want at most %v", back, maxRecoveryTime)
	}
	m.linkUp("eu", "us", true)
	m.measureSome(4*time.Second, m.people, m.checkMeeting(m.people, 15))
	m.chat("moved", m.people...)
	m.checkRosterStable(started, m.people...)
}
