//go:build lab && linux

package locked_test

import (
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/release"
)

const released = "../../../" + release.Program

var locks = []lock{password, lobby, lobbyRule}

// openEverywhere founds a meeting with each lock at each node. Every meeting has a guest at every node.
func (c *cluster) openEverywhere() {
	c.t.Helper()
	for _, node := range c.Members {
		for _, l := range locks {
			m := c.newMeeting(l)
			m.room += "-founded-at-" + node.Region
			// The host's successor is at another node, if there is one.
			others := slices.DeleteFunc(slices.Clone(c.Members), func(n *lab.Member) bool { return n == node })
			m.err = m.open(node, append(others, node)...)
		}
	}
	c.requireIntact("at the start")
}

// requireIntact ends the test unless every meeting runs under its host and is locked at every node.
func (c *cluster) requireIntact(when string) {
	c.t.Helper()
	c.require(when, (*meeting).checkRunning, func(m *meeting) error { return m.checkLocked(c.Members...) })
}

// requireSuccession has every host leave. The earliest guest must take over and be able to let guests in.
func (c *cluster) requireSuccession() {
	c.t.Helper()
	for _, m := range c.meetings {
		m.host().Leave()
		m.occupants = m.occupants[1:]
	}
	c.requireIntact("after the host has left")
	c.require("the successor's guests", func(m *meeting) error { return m.addGuests(c.Members...) }, (*meeting).checkRunning)
}

func TestLockedAcrossReleases(t *testing.T) {
	c := newCluster(t, released, current)
	c.openEverywhere()
	c.requireSuccession()
}
