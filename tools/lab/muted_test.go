//go:build lab && long && linux

package lab_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestMutedNodeVanished cuts off the node of two muted participants, so that no missing media can reveal the failure.
func TestMutedNodeVanished(t *testing.T) {
	m := newMesh(t, lab.Mesh(), "eu", "us", "ap")
	for k, region := range []string{"us", "eu"} {
		m.enter(m.visitor(uint8(k+1), region, lab.Media{}), m.cluster.Member(region), "muted", "config.startWithAudioMuted=true", "config.startWithVideoMuted=true")
	}
	a, b := m.people[0], m.people[1]
	for _, v := range m.people {
		if err := v.page.Wait("atollLab.connections.at(-1)?.connectionState === 'connected'", 20*time.Second); err != nil {
			t.Fatal(err)
		}
	}
	m.openChat(a)
	time.Sleep(10 * time.Second) // the connection is idle
	if err := a.page.Eval(followReturn, nil); err != nil {
		t.Fatal(err)
	}
	started := time.Now()
	if err := failureModes[1].vanish(m, m.cluster.Member(a.home)); err != nil {
		t.Fatal(err)
	}
	m.typeChat(b, "unread")
	if err := a.page.Click("[data-testid=camera]"); err != nil {
		t.Fatal(err)
	}
	for _, back := range []struct {
		what string
		wait func() error
	}{
		{"reads", func() error { return a.page.Wait(chatCount("unread")+" === 1", 4*maxOutage) }},
		{"is seen", func() error { return b.page.WaitVideos(1, 4*maxOutage) }},
	} {
		if err := back.wait(); err != nil {
			t.Fatal(err)
		}
		after := time.Since(started)
		t.Logf("%v %s after %.1f s", a, back.what, after.Seconds())
		if after > maxOutage {
			t.Errorf("%v %s after %v, want %v at most", a, back.what, after, maxOutage)
		}
	}
	m.logRecovery(a, started)
	m.checkRosterStable(started, m.people...)
}
