//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

const (
	// grace is how long the occupants of a dead node stay in the room.
	grace = time.Minute
	// detectionTime is the allowance for declaring the node dead and propagating that.
	detectionTime = 8 * time.Second
	// watchTime is how long the test checks that nobody else leaves. Tests in virtual time cover the time beyond the grace period.
	watchTime = 18 * time.Second
)

// TestNodeKilled kills one node after the other under a meeting of three.
func TestNodeKilled(t *testing.T) {
	regions := []string{"eu", "us", "ap"}
	m := newMesh(t, lab.Mesh(), regions...)
	for k, region := range regions {
		m.enter(m.visitor(uint8(k+1), region, slowCamera), m.cluster.Member(region), "killed")
	}
	m.awaitVideo(m.people...)
	time.Sleep(3 * time.Second) // jitter buffers start too long
	for round := range *killsFlag {
		m.killAndRestart(round, regions[round%3])
		if t.Failed() {
			t.FailNow()
		}
	}
}

func (m *mesh) killAndRestart(round int, region string) {
	m.Helper()
	node, k := m.cluster.Member(region), slices.IndexFunc(m.people, func(v *visitor) bool { return v.home == region })
	victim := m.people[k]
	survivors := slices.Delete(slices.Clone(m.people), k, k+1)
	var listeners []*listener
	for _, v := range survivors {
		l, err := m.listen(v.home, "killed", "")
		if err != nil {
			m.Fatal(err)
		}
		defer l.leave()
		listeners = append(listeners, l)
	}
	time.Sleep(time.Second)

	_, control := m.gapsAround(survivors, func() {})
	var at time.Time
	m.Logf("round %d: %s is killed", round+1, region)
	measure(m.T, m.lab, func() problemList {
		var during map[[2]uint8]time.Duration
		at, during = m.gapsAround(survivors, func() {
			node.Kill()
			if err := victim.page.Close(); err != nil { // otherwise it resumes at another node
				m.Error(err)
			}
		})
		return m.checkFreezes(survivors, control, during, time.Second)
	})
	m.chat(fmt.Sprintf("round %d", round+1), survivors...)
	listeners[0].checkChat(m.T, fmt.Sprintf("round %d", round+1), listeners...)
	m.awaitSingleLeave(victim, at, survivors, listeners)

	// A new join works at a surviving node and, after its restart, at the killed one.
	m.enter(victim, m.cluster.Member(survivors[0].home), "killed")
	m.awaitVideo(m.people...)
	m.measureSome(5*time.Second, m.people, m.checkMeeting(m.people, 10))
	if err := node.Restart(); err != nil {
		m.Fatal(err)
	}
	if err := m.cluster.Await(m.Context(), 15*time.Second); err != nil {
		m.Fatal(err)
	}
	m.leave(victim)
	m.enter(victim, node, "killed")
	m.awaitVideo(m.people...)
	m.measureSome(5*time.Second, m.people, m.checkMeeting(m.people, 10))
}

// awaitSingleLeave waits until everybody has seen the killed node's participant leave exactly once, and nobody else.
func (m *mesh) awaitSingleLeave(victim *visitor, at time.Time, survivors []*visitor, listeners []*listener) {
	m.Helper()
	time.Sleep(time.Until(at.Add(grace + detectionTime)))
	in := func(of string, then time.Time) bool {
		after := then.Sub(at)
		m.Logf("%s sees %v leave after %.1f s", of, victim, after.Seconds())
		return after >= grace-100*ms && after <= grace+detectionTime
	}
	for _, v := range survivors {
		events := m.rosterEvents(v, at)
		if len(events) != 1 || events[0].Joined || events[0].Of != victim.endpoint || !in(v.String(), time.UnixMilli(events[0].At)) {
			m.Errorf("%v saw %+v come and go since the kill at %d, want %s to go once, after the grace", v, events, at.UnixMilli(), victim.endpoint)
		}
	}
	for _, l := range listeners {
		left := l.departures(at)
		if len(left) != 1 || left[0].endpoint != victim.endpoint || !slices.Contains(left[0].statuses, "333") || !in("the listener of "+l.region, left[0].at) {
			m.Errorf("the listener of %s saw %+v leave, want %s once, after the grace, with status 333", l.region, left, victim.endpoint)
		}
	}
}
