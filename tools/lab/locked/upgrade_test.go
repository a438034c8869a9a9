//go:build lab && long && linux

package locked_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// replacements are the programs that a cluster runs in turn.
var replacements = map[string][]string{
	"upgrade and rollback": {released, current, released},
	"rollback and upgrade": {current, released, current},
}

// replace waits for a node that was told to stop, and starts another program on its data folder.
func (c *cluster) replace(node *lab.Member, program string) {
	c.t.Helper()
	select {
	case <-node.Process.Exited():
	case <-time.After(timeout):
		c.t.Fatalf("node %s does not stop", node.Region)
	}
	c.must(node.Process.Err())
	c.must(node.RestartAs(program))
	c.must(c.Await(c.t.Context(), timeout))
}

func TestLockedThroughDrains(t *testing.T) {
	for name, programs := range replacements {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, programs[0], programs[0])
			c.openEverywhere()
			for _, program := range programs[1:] {
				for i, node := range c.Members {
					step := fmt.Sprintf("%s changes to %s", node.Region, filepath.Base(program))
					c.must(node.Process.Signal(syscall.SIGTERM))
					c.require("before "+step, func(m *meeting) error { return m.resume(node, c.Members[1-i]) })
					c.replace(node, program)
					c.requireIntact("after " + step)
				}
			}
			c.requireSuccession()
		})
	}
}

func TestLockedThroughRestarts(t *testing.T) {
	for name, programs := range replacements {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, programs[0])
			node := c.Members[0]
			c.openEverywhere()
			hostFirst := slices.Clone(c.meetings)
			c.openEverywhere()
			for _, program := range programs[1:] {
				step := "after the restart as " + filepath.Base(program)
				c.must(node.Process.Signal(syscall.SIGTERM))
				c.replace(node, program)
				c.require(step, func(m *meeting) error {
					if slices.Contains(hostFirst, m) {
						return m.rejoin(node, 0, 1)
					}
					return m.rejoin(node, 1, 0)
				})
				c.requireIntact(step)
			}
		})
	}
}

// rejoin has the occupants return with their tickets in the given order. The first one brings no password, because a node that has
// just started would lock the room with it even if it could not read the ticket.
func (m *meeting) rejoin(node *lab.Member, order ...int) error {
	var with credentials
	for _, i := range order {
		with.ticket = m.occupants[i].lastTicket()
		c := m.arrive(fmt.Sprintf("occupant %d", i), node, with)
		if err := c.awaitJoin(); err != nil {
			return err
		}
		m.occupants[i], with.password = c, m.password()
		if err := m.checkLocked(node); err != nil {
			return err
		}
	}
	return nil
}
