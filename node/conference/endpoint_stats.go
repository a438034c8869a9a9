package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// Clients use another participant's statistics only for the indicator on its tile. In a large room they therefore get
// those of the recent speakers and of the videos that they show.
const (
	maxUnfilteredRoom = 50 // participants
	recentSpeech      = 30 * time.Second
)

func (c *channels) concernsEverybody(now time.Time, sender room.EndpointID) bool {
	return c.roster.size() <= maxUnfilteredRoom || c.SFU.HasSpoken(sender, now.Add(-recentSpeech))
}

// deliverStats gives a participant's statistics to the local clients that use them.
func (c *channels) deliverStats(now time.Time, sender room.EndpointID, m bridge.EndpointStats) {
	if c.concernsEverybody(now, sender) {
		c.roster.broadcast(c.roster.local[sender], m)
		return
	}
	frame := bridge.Encode(m)
	for _, id := range c.SFU.Watchers(sender) {
		if p := c.roster.local[id]; p != nil && p.channel != nil && frame != nil {
			p.channel.SendEncoded(frame)
		}
	}
}

// relayStats sends a local participant's statistics to all nodes with participants or to none: this node does not know
// who watches behind an ingress.
func (c *channels) relayStats(now time.Time, sender room.EndpointID, m bridge.EndpointStats) {
	if len(c.roster.remote) == 0 || !c.concernsEverybody(now, sender) && !c.SFU.RelaysVideo(sender) {
		return
	}
	f := wire.EndpointMessage{Room: c.JID, From: sender, JSON: bridge.Encode(m)}
	for _, node := range c.roster.OccupiedNodes() {
		if node != c.Self {
			c.Peers.Send(node, f)
		}
	}
}
