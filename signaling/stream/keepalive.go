package stream

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const nsPing = "urn:xmpp:ping"

const (
	// A client that pings twice within eagerPingGap gets an acknowledgement every keepAliveInterval.
	eagerPingGap      = 2 * time.Second
	keepAliveInterval = time.Second
)

// pingWatch finds a client that keep-alives would spare its pings. lib-jitsi-meet skips a ping if anything has arrived since the last was due. An acknowledgement costs
// far less: sockets get theirs together, and it changes nothing that a standby must be told.
type pingWatch struct {
	pingedAt time.Time
	running  bool
}

// observe reports whether a stanza of the client starts the keep-alives.
func (a *pingWatch) observe(now time.Time, el *stanza.Element) (start bool) {
	if a.running || el.Local != "iq" || el.Child(nsPing, "ping") == nil {
		return false
	}
	a.running = now.Sub(a.pingedAt) < eagerPingGap
	a.pingedAt = now
	return a.running
}

// scheduleAck sends acknowledgements for as long as the socket lives.
func (k *socket) scheduleAck() {
	time.AfterFunc(inStep(keepAliveInterval, keepAliveInterval/8), func() {
		select {
		case <-k.dead:
		default:
			k.owner.Load().sendAck(k)
			k.scheduleAck()
		}
	})
}

// inStep shortens a delay so that it ends at a multiple of step. To wake up for one of thousands of sockets costs a node more than a write.
func inStep(delay, step time.Duration) time.Duration {
	now := time.Now()
	return now.Add(delay).Truncate(step).Sub(now)
}
