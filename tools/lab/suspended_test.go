//go:build lab && long && linux

package lab_test

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// promised is how long a participant may be without sound or pictures whose node hangs, or is not where it was.
const promised = 25 * time.Second

// TestNodeSuspended lets the node of one of three hang, for as long as -lab.suspension says or until its participant has been back for
// a few seconds. It has sound and pictures at another node as soon as promised, and everybody sees and hears everybody, also when the node goes on.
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
	m.met(m.people...)
	time.Sleep(3 * time.Second) // it is on record at another node
	node, victim := m.cluster.Member("us"), m.people[1]

	began := time.Now()
	if err := node.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = node.Process.Signal(syscall.SIGCONT) }()
	time.Sleep(5 * time.Second)
	for !m.together([]*visitor{victim}, m.people) {
		if time.Since(began) > 40*time.Second {
			t.Fatalf("%v has neither sound nor pictures", victim)
		}
	}
	back := time.Since(began)
	t.Logf("%v has sound and pictures %.1f s after its node hung", victim, back.Seconds())
	if back > promised {
		t.Errorf("%v was without sound or pictures for %v, want %v at most", victim, back, promised)
	}
	m.met(m.people...)
	m.judged(4*time.Second, m.people, m.meet(m.people, 10))
	m.chat("while it hangs", m.people...)

	time.Sleep(time.Until(began.Add(*suspensionFlag)))
	if err := node.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	woken := time.Now()
	time.Sleep(8 * time.Second) // four digests
	m.nobodyCameOrWent(woken, m.people...)
	m.judged(4*time.Second, m.people, m.meet(m.people, 10))
	m.chat("when it is awake", m.people...)
}
