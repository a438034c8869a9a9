package conference

import (
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// maxHistoryPeers is how many of the other nodes are asked what was said before this one opened the room.
const maxHistoryPeers = 2

// recollect asks nodes that hold the room what was said there, while the room is new here. It goes ahead of what the replicas tell each
// other, so that the answer is here when the room opens.
func (c *Conference) recollect() {
	for _, node := range c.others {
		if c.opening.entered.IsZero() || len(c.recollects) == maxHistoryPeers {
			return
		}
		if !slices.Contains(c.recollects, node) && c.mesh.Send(node, wire.History{Room: c.jid}) {
			c.recollects = append(c.recollects, node)
		}
	}
}

// remembered takes what another node knows of the chat.
func (c *Conference) remembered(now time.Time, from identity.Name, f wire.Remembered) error {
	if !slices.Contains(c.recollects, from) {
		return fmt.Errorf("%s tells what was said, and nobody asked", from)
	}
	c.applyMUC(now, c.muc.Remember(now, f.Past))
	return nil
}
