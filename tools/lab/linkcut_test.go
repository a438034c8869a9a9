//go:build lab && long && linux

package lab_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestLinkCut cuts the link between two of three nodes for a while, and restores it.
func TestLinkCut(t *testing.T) {
	const room = "cut"
	m := newMesh(t, lab.Mesh(), "eu", "us", "ap")
	for k, region := range []string{"eu", "us", "ap"} {
		m.enter(m.visitor(uint8(k+1), region, slowCamera), m.cluster.Member(region), room)
	}
	apart := m.people[:2] // eu and us
	var listeners []*listener
	for _, region := range []string{"eu", "us", "ap"} {
		l, err := m.listen(region, room, "")
		if err != nil {
			t.Fatal(err)
		}
		defer l.leave()
		listeners = append(listeners, l)
	}
	m.awaitVideo(m.people...)
	time.Sleep(3 * time.Second) // jitter buffers start too long
	m.awaitPath(room, "eu", "us")
	m.awaitPath(room, "us", "eu")
	started := time.Now()
	_, control := m.gapsAround(m.people, func() {})

	load := m.checkFreezeDuring("the cut", control, func() error { return m.lab.Partition("eu", "us") })
	m.awaitPath(room, "eu", "ap", "us")
	m.awaitPath(room, "us", "ap", "eu")
	m.linkUp("eu", "us", false)
	m.chat("through ap", m.people...)
	for _, l := range listeners {
		l.checkChat(t, "through ap from "+l.region, listeners...)
	}
	m.measureSome(6*time.Second, m.people, m.checkMeeting(m.people, 14))
	if rest := time.Until(load.Add(watchTime)); rest > 0 {
		time.Sleep(rest)
	}
	m.checkRosterStable(started, m.people...)

	m.checkFreezeDuring("the healing", control, func() error { return m.lab.Heal("eu", "us") })
	m.awaitPath(room, "eu", "us")
	m.awaitPath(room, "us", "eu")
	m.linkUp("eu", "us", true)
	m.chat("direct again", m.people...)
	for _, l := range listeners {
		l.checkChat(t, "direct again from "+l.region, listeners...)
	}
	m.measureSome(6*time.Second, apart, m.checkMeeting(apart, 14))
	m.measureSome(6*time.Second, m.people, m.checkMeeting(m.people, 14))
	m.checkRosterStable(started, m.people...)
	for _, l := range listeners {
		if left := l.departures(started); len(left) != 0 {
			t.Errorf("the listener of %s saw %+v leave", l.region, left)
		}
		heard := map[string]int{}
		for h, n := range l.roll.Take() {
			heard[h.Source] += n
		}
		t.Logf("the listener of %s heard %v", l.region, heard)
		if n := l.roll.Duplicates(); n != 0 {
			t.Errorf("the listener of %s got %d packets twice", l.region, n)
		}
		for _, other := range listeners {
			if n := heard[other.Endpoint()+"-a0"]; (n > 0) != (other != l) {
				t.Errorf("the listener of %s got %d packets of the one of %s", l.region, n, other.region)
			}
		}
	}
}

// checkFreezeDuring changes the network, and checks that no video freezes more than a second longer than in the control. It
// returns the time of the change.
func (m *mesh) checkFreezeDuring(what string, control map[[2]uint8]time.Duration, do func() error) (at time.Time) {
	m.Helper()
	m.Log(what)
	measure(m.T, m.lab, func() problemList {
		var during map[[2]uint8]time.Duration
		at, during = m.gapsAround(m.people, func() {
			if err := do(); err != nil {
				m.Error(err)
			}
		})
		return m.checkFreezes(m.people, control, during, time.Second)
	})
	return at
}

// awaitPath waits until the media of the first node's visitor reaches the last node by the given path.
func (m *mesh) awaitPath(room string, path ...string) {
	m.Helper()
	of := m.people[slices.IndexFunc(m.people, func(v *visitor) bool { return v.home == path[0] })]
	if err := lab.Eventually(m.Context(), 15*time.Second, func(ctx context.Context) error {
		status, err := m.cluster.Member(path[len(path)-1]).Room(ctx, room)
		if err != nil {
			return err
		}
		for _, kind := range []string{"a0", "v0"} {
			s, err := status.Source(of.endpoint + "-" + kind)
			if err != nil {
				return err
			}
			if !slices.Equal(m.regions(s.Path), path) || m.cluster.Region(s.Upstream) != path[len(path)-2] {
				return fmt.Errorf("%s of %s comes to %s by %v from %q", kind, path[0], path[len(path)-1], m.regions(s.Path), m.cluster.Region(s.Upstream))
			}
		}
		return nil
	}); err != nil {
		m.Errorf("want it by %v: %v", path, err)
	}
}

// linkUp waits until both ends of a link report the wanted state.
func (m *mesh) linkUp(a, b string, up bool) {
	m.Helper()
	for _, ends := range [][2]string{{a, b}, {b, a}} {
		if err := lab.Eventually(m.Context(), 10*time.Second, func(ctx context.Context) error {
			l, err := m.cluster.Member(ends[0]).Link(ctx, m.cluster.Member(ends[1]))
			if err == nil && l.Up != up {
				err = fmt.Errorf("%+v", l)
			}
			return err
		}); err != nil {
			m.Errorf("the link from %s to %s, want it up: %v: %v", ends[0], ends[1], up, err)
		}
	}
}
