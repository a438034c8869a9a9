package conference

import "time"

// statsInterval is how often the round trips to other nodes are read.
const statsInterval = 2 * time.Second

// measure tells the media of other nodes how long a question takes, and the metrics how it goes for clients.
func (c *Conference) measure(now time.Time) {
	if now.Sub(c.measured) < statsInterval {
		return
	}
	c.measured = now
	c.gauge()
	for _, r := range c.remotes {
		r.media.SetRTT(c.mesh.RTT(r.node))
	}
	for _, r := range c.exchange.relays {
		r.media.SetRTT(c.mesh.RTT(r.node))
	}
}
