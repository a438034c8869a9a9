//go:build lab && linux

package lab_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/release"
)

// TestReleases has a node of the last release and one of today share a room, as while a cluster is upgraded. Then the old one is drained,
// and its participant goes on at the new one.
func TestReleases(t *testing.T) {
	const released = "../../" + release.Program
	if _, err := os.Stat(released); err != nil {
		t.Fatalf("%v: make %s builds it", err, release.Program)
	}
	const room = "releases"
	m := newMesh(t, lab.Mesh())
	today := m.cluster.Program
	for _, node := range [][2]string{{"eu", released}, {"us", today}} {
		m.cluster.Program = node[1]
		flags := []string{"--node-url", lab.Origin(m.lab.Node(node[0])), "--origins", strings.Join(m.origins[:2], ",")} // pages go from one to the other
		if _, err := m.cluster.Start(node[0], flags...); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	for k, region := range []string{"eu", "us"} {
		m.enter(m.visitor(uint8(k+1), region, lab.Media{}), m.cluster.Member(region), room)
	}
	m.awaitVideo(m.people...)
	m.measureSome(6*time.Second, m.people, m.checkMeeting(m.people, 20))
	m.chat("old and new", m.people...)
	time.Sleep(*sharesFlag)
	m.measureSome(6*time.Second, m.people, m.checkMeeting(m.people, 20))

	started := time.Now()
	out, err := exec.Command("ip", "netns", "exec", m.lab.Node("eu").Name, released, "drain", "--deadline", "30s").CombinedOutput()
	if err != nil {
		t.Errorf("atoll drain: %v", err)
	}
	t.Logf("%s", out)
	m.measureSome(6*time.Second, m.people, m.checkMeeting(m.people, 20))
	m.chat("new alone", m.people...)
	m.checkRosterStable(started, m.people...)
}
