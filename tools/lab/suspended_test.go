//go:build lab && long && linux

package lab_test

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// maxRecoveryTime bounds the loss of audio or video when a participant's node hangs or changes its address.
const maxRecoveryTime = 25 * time.Second

// TestNodeSuspended suspends the node of one of three participants, for -lab.suspension or until that participant has
// been back for a few seconds. It must recover at another node within maxRecoveryTime, and everybody must see and hear
// everybody, also after the node resumes.
func TestNodeSuspended(t *testing.T) {
	m := newMesh(t, lab.Mesh())
	regions := []string{"eu", "us", "ap"}
	for _, region := range regions {
		if _, err := m.cluster.Start(region, "--node-url", lab.Origin(m.lab.Node(region)), "--origins", strings.Join(m.origins, ",")); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	for k, region := range regions {
		m.enter(m.visitor(uint8(k+1), region, lab.Media{}), m.cluster.Member(region), "suspended")
	}
	m.awaitVideo(m.people...)
	time.Sleep(3 * time.Second) // the session is replicated
	node, victim := m.cluster.Member("us"), m.people[1]

	started := time.Now()
	if err := node.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = node.Process.Signal(syscall.SIGCONT) }()
	time.Sleep(5 * time.Second)
	for !m.haveMedia([]*visitor{victim}, m.people) {
		if time.Since(started) > 40*time.Second {
			t.Fatalf("%v has neither audio nor video", victim)
		}
	}
	back := time.Since(started)
	t.Logf("%v has audio and video %.1f s after its node hung", victim, back.Seconds())
	if back > maxRecoveryTime {
		t.Errorf("%v was without audio or video for %v, want at most %v", victim, back, maxRecoveryTime)
	}
	m.awaitVideo(m.people...)
	m.measureSome(4*time.Second, m.people, m.checkMeeting(m.people, 10))
	m.chat("while it hangs", m.people...)

	time.Sleep(time.Until(started.Add(*suspensionFlag)))
	if err := node.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	woken := time.Now()
	time.Sleep(8 * time.Second) // four digests
	m.checkRosterStable(woken, m.people...)
	m.measureSome(4*time.Second, m.people, m.checkMeeting(m.people, 10))
	m.chat("when it is awake", m.people...)
}
