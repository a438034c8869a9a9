//go:build lab && long && linux

package lab_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestMutedNodeVanished cuts the machine off through which two meet who are muted, so that nothing flows that could be missed.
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
	time.Sleep(10 * time.Second) // nothing has happened for a while
	if err := a.page.Eval(followReturn, nil); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if err := ways[1].vanish(m, m.cluster.Member(a.home)); err != nil {
		t.Fatal(err)
	}
	m.say(b, "unread")
	if err := a.page.Click("[data-testid=camera]"); err != nil {
		t.Fatal(err)
	}
	for _, back := range []struct {
		what string
		wait func() error
	}{
		{"reads", func() error { return a.page.Wait(reading("unread")+" === 1", 4*soon) }},
		{"is seen", func() error { return b.page.Arrived(1, 4*soon) }},
	} {
		if err := back.wait(); err != nil {
			t.Fatal(err)
		}
		after := time.Since(began)
		t.Logf("%v %s after %.1f s", a, back.what, after.Seconds())
		if after > soon {
			t.Errorf("%v %s after %v, want %v at most", a, back.what, after, soon)
		}
	}
	m.phases(a, began)
	m.nobodyCameOrWent(began, m.people...)
}
