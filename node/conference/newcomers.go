package conference

import (
	"slices"
	"time"
)

const (
	// minPacedRoomSize is how many people are sent to a newcomer at no cost worth a word.
	minPacedRoomSize = 50
	// maxJoinDelay is how long somebody waits at the door at most.
	maxJoinDelay     = 30 * time.Second
	joinPollInterval = 20 * time.Millisecond
)

// newcomer is a stream that waits to be let in: everybody's presence goes to each, which is megabytes in a large room, and all at once would be
// gigabytes. What comes of the stream meanwhile waits too, in its order.
type newcomer struct {
	stream  string
	until   time.Time
	letters []event
}

// crowded reports whether nobody more is to come in just now.
func (c *Conference) crowded() bool {
	busy := c.rooms.cfg.Busy
	return busy != nil && !c.stopping && len(c.byEndpoint) >= minPacedRoomSize && busy()
}

// queue has a join wait its turn, and reports whether it does.
func (c *Conference) queue(now time.Time, stream string, join event) bool {
	if c.behind(stream, join) {
		return true
	}
	if c.byJID[stream] != nil || len(c.newcomers) == 0 && !c.crowded() {
		return false
	}
	c.newcomers = append(c.newcomers, newcomer{stream, now.Add(maxJoinDelay), []event{join}})
	return true
}

// behind has l wait behind the join of its stream, and reports whether one waits.
func (c *Conference) behind(stream string, l event) bool {
	i := slices.IndexFunc(c.newcomers, func(n newcomer) bool { return n.stream == stream })
	if i >= 0 {
		c.newcomers[i].letters = append(c.newcomers[i].letters, l)
	}
	return i >= 0
}

// letIn lets in who waits, one after the other, while there is room for what they are sent.
func (c *Conference) letIn(now time.Time) {
	for len(c.newcomers) > 0 && (!c.crowded() || !now.Before(c.newcomers[0].until)) {
		first := c.newcomers[0]
		c.newcomers = slices.Delete(c.newcomers, 0, 1)
		for _, l := range first.letters {
			l(c, now)
		}
	}
}
