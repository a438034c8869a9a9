package conference

import (
	"bytes"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/colibri"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// sendMap tells a receiver which sources its slots hold. The bridge channel may overtake the XMPP stream, and lib-jitsi-meet drops a map
// that gives a slot to somebody whose presence it lacks. Such a map is repeated once the client has acknowledged the presence.
func (c *Conference) sendMap(to room.EndpointID, kind room.Kind, slots []sfu.Mapping, m bridge.Message) {
	if mapped := c.Receivers[to]; mapped != nil {
		mapped(kind, slots)
	}
	p := c.roster.local[to]
	if p == nil {
		return
	}
	if p.hangingChannel != nil {
		p.hangingChannel.missedMap = true
	}
	if p.channel == nil {
		return
	}
	p.channel.Send(m)
	p.session.AfterAck(
		func(xml []byte) bool { return isOwnersPresence(xml, slots) },
		func() { c.Post(func(time.Time) { c.repeatMaps(to) }) },
	)
}

func isOwnersPresence(xml []byte, slots []sfu.Mapping) bool {
	startTag, _, _ := bytes.Cut(xml, []byte(">"))
	return bytes.HasPrefix(startTag, []byte("<presence")) &&
		slices.ContainsFunc(slots, func(m sfu.Mapping) bool { return bytes.Contains(startTag, []byte(m.Owner)) })
}

func (c *Conference) repeatMaps(to room.EndpointID) {
	for _, e := range c.SFU.Describe(to) {
		switch e := e.(type) {
		case sfu.AudioMap:
			c.roster.send(to, colibri.AudioMap(e))
		case sfu.VideoMap:
			c.roster.send(to, colibri.VideoMap(e))
		}
	}
}
