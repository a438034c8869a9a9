//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// lease takes the addresses of the first region's node away and gives it others.
const lease = `ip addr flush dev eth0 scope global && ip addr add 10.1.1.20/24 dev eth0 && ip route add default via 10.1.1.1 &&
	ip addr add fd00:1:1::20/64 dev eth0 nodad && ip route replace ::/0 via fd00:1:1::1`

// TestNodeMoved gives the machine of one of two nodes other addresses. Its participant came by the node's name and comes back by names, for which
// it asks the other node's DNS.
func TestNodeMoved(t *testing.T) {
	m := newMesh(t, lab.Topology{Regions: lab.Mesh().Regions[:2], Links: lab.Mesh().Links[:1]})
	m.cluster.Untold = true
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
	m.met(m.people...)
	m.judged(4*time.Second, m.people, m.meet(m.people, 15))

	began := time.Now()
	if _, err := m.lab.Node("eu").Run(t.Context(), "sh", "-c", lease); err != nil {
		t.Fatal(err)
	}
	time.Sleep(3 * time.Second) // what is under way arrives
	for !m.together(m.people, m.people) {
		if time.Since(began) > 2*promised {
			t.Fatal("they have neither sound nor pictures")
		}
	}
	back := time.Since(began)
	t.Logf("sound and pictures flow both ways %.1f s after the move", back.Seconds())
	if back > promised {
		t.Errorf("they were without sound or pictures for %v, want %v at most", back, promised)
	}
	m.linkUp("eu", "us", true)
	m.judged(4*time.Second, m.people, m.meet(m.people, 15))
	m.chat("moved", m.people...)
	m.nobodyCameOrWent(began, m.people...)
}
