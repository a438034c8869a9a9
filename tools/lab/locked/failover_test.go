//go:build lab && linux

package locked_test

import (
	"testing"
	"time"
)

// An old node dies and then a new one. Their clients resume at both releases, and have their standbys at both.
func TestFailoverAcrossReleases(t *testing.T) {
	c := newCluster(t, released, current, released, current, current)
	oldVictim, newVictim, survivors := c.Members[0], c.Members[1], c.Members[2:]
	for _, survivor := range survivors {
		m := c.newMeeting(password)
		m.err = m.open(oldVictim, oldVictim, newVictim, newVictim, newVictim, survivor)
	}
	c.require("at the start", (*meeting).checkRunning)
	for _, victim := range c.Members[:2] {
		time.Sleep(3 * time.Second) // for the records and the warm paths
		victim.Kill()
		c.require("after the death of "+victim.Region, func(m *meeting) error {
			return m.resume(victim, m.occupants[len(m.occupants)-1].node)
		}, (*meeting).checkRunning)
	}
}
