package replication

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
)

const (
	// historyDelay is how long after a message the history is fetched again.
	historyDelay = 2 * time.Second
	// maxRecent and maxRecentBytes bound the messages that are kept until then.
	maxRecent      = 64
	maxRecentBytes = 128 << 10
)

// Copy is a standby's replica of a room that it does not hold: a [room.Follower], and the history as a holder reports it.
// What a message does to the history depends on roles and restrictions, so the messages since the last report are kept
// as they are, for the MUC that inherits them.
type Copy struct {
	follower *room.Follower
	jid      string
	links    part.Links
	stopped  bool
	strokes  *Strokes

	meeting    string // of the history
	history    historyReply
	reportedAt time.Time // of the attendees
	recent     []recentMessage
	asked      identity.Name
	askedAt    time.Time
	fetchAt    time.Time // zero if the history is up to date
}

type recentMessage struct {
	room.Groupchat
	at time.Time
}

// NewCopy returns an empty copy.
func NewCopy(now time.Time, self identity.Name, jid string, schema *room.Schema, links part.Links) *Copy {
	return &Copy{follower: room.NewFollower(now, self, jid, schema), jid: jid, links: links, strokes: NewStrokes(jid, links)}
}

// AddHolders takes what the mesh reports, as do SetReachable and LinkUp.
func (c *Copy) AddHolders(now time.Time, nodes []identity.Name) {
	c.apply(now, c.follower.AddHolders(now, nodes))
}

func (c *Copy) SetReachable(now time.Time, nodes []identity.Name) {
	c.apply(now, c.follower.SetReachable(now, nodes))
}

func (c *Copy) LinkUp(now time.Time, node identity.Name) { c.apply(now, c.follower.LinkUp(now, node)) }

// Holders returns the nodes that hold the room.
func (c *Copy) Holders() []identity.Name { return c.follower.Holders() }

// IsUsable reports whether a room can open with the copy.
func (c *Copy) IsUsable() bool { return c.follower.IsUsable() }

// HandleFrame takes a frame about the room. An error means that its sender broke the protocol.
func (c *Copy) HandleFrame(now time.Time, from identity.Name, f wire.Frame) (err error) {
	if wire.AsksHolder(f) {
		c.send(from, wire.Replica{Room: c.jid, Message: room.End{}})
	}
	var effects []room.Effect
	switch f := f.(type) {
	case wire.Replica:
		effects, err = c.follower.Receive(now, from, f.Message)
	case wire.Summary:
		effects, err = c.follower.HandleSummary(now, from, f.Summary)
	case wire.Departed:
		c.follower.ApplyTombstone(now, room.Tombstone{Endpoint: f.Endpoint, Epoch: f.Epoch, Joined: f.Joined, Expires: f.Expires.Clock()})
	case wire.Drawing:
		c.strokes.Merge(f.Strokes)
	case wire.HistoryReply:
		if from == c.asked {
			c.setHistory(expand(f, c.history.past))
		}
	case wire.SpeakingTimes:
		c.mergeSpeakingTimes(now, from, f.Times)
	case wire.Attendance:
		if from == c.asked {
			c.history.attendees = f.Attendees
			c.reportedAt = now
		}
	}
	c.apply(now, effects)
	return err
}

// mergeSpeakingTimes fetches the attendance again if somebody has spoken who joined since the last report.
func (c *Copy) mergeSpeakingTimes(now time.Time, from identity.Name, all []room.SpeakingTime) {
	if !slices.Contains(c.follower.Sources(), from) {
		return
	}
	attendees := c.history.attendees
	for _, t := range all {
		if i := slices.IndexFunc(attendees, func(a room.Attendee) bool { return a.ID == t.ID }); i >= 0 {
			attendees[i].Spoke = max(attendees[i].Spoke, t.Spoke)
		} else {
			c.fetchAt = part.Earliest(c.fetchAt, now.Add(historyDelay))
		}
	}
}

// setHistory keeps the recent messages that the holder cannot have had yet.
func (c *Copy) setHistory(past []room.Past) {
	c.history.past = past
	c.recent = slices.DeleteFunc(c.recent, func(m recentMessage) bool {
		return m.Node == c.asked || m.at.Before(c.askedAt) ||
			m.ID != "" && slices.ContainsFunc(past, func(p room.Past) bool { return p.Say.From == m.From && p.Say.ID == m.ID })
	})
	if len(c.recent) == 0 {
		c.recent = nil
	}
}

func (c *Copy) send(to identity.Name, f wire.Frame) bool { return !c.stopped && c.links.Send(to, f) }

func (c *Copy) apply(now time.Time, effects []room.Effect) {
	if meeting := c.follower.Meeting(); meeting != c.meeting {
		c.meeting = meeting
		c.history = historyReply{}
		c.recent = nil
		c.asked = ""
	}
	for _, e := range effects {
		switch e := e.(type) {
		case room.SendFollow:
			c.send(e.To, wire.Follow{Room: c.jid, Follow: e.Follow})
		case room.Groupchat:
			c.remember(now, e)
		}
	}
	c.strokes.Follow(now, c.follower)
	if !c.stopped && part.IsDue(c.strokes.Next(), now) {
		c.strokes.Tick(now, c.follower.Holders())
	}
	if c.asked == "" {
		c.fetch(now)
	}
}

func (c *Copy) remember(now time.Time, m room.Groupchat) {
	c.recent = append(c.recent, recentMessage{m, now})
	c.fetchAt = part.Earliest(c.fetchAt, now.Add(historyDelay))
	size := 0
	for i, m := range slices.Backward(c.recent) {
		size += len(m.Inner)
		if size > maxRecentBytes || len(c.recent)-i > maxRecent {
			c.recent = slices.Delete(c.recent, 0, i+1)
			break
		}
	}
}

func (c *Copy) fetch(now time.Time) {
	c.fetchAt = time.Time{}
	if sources := c.follower.Sources(); len(sources) > 0 && c.send(sources[0], wire.HistoryRequest{Room: c.jid, Have: sumsOf(c.history.past)}) {
		c.asked = sources[0]
		c.askedAt = now
	}
}

// Next returns when Tick is due.
func (c *Copy) Next() time.Time {
	return part.Earliest(c.follower.Next(), part.Earliest(c.fetchAt, c.strokes.Next()))
}

// Tick does what is due. It reports at long intervals whether the copy has no holder to follow.
func (c *Copy) Tick(now time.Time) (isLost bool) {
	effects, renewed := c.follower.Tick(now)
	c.apply(now, effects)
	if renewed || part.IsDue(c.fetchAt, now) { // the attendance changes without a message
		c.fetch(now)
	}
	return renewed && len(c.follower.Sources()) == 0
}

// Stop tells the holders that the copy needs no more, and sends nothing from then on.
func (c *Copy) Stop() {
	for _, node := range c.Holders() {
		c.send(node, wire.Follow{Room: c.jid, Follow: room.Follow{Stop: true}})
	}
	c.stopped = true
}

// Strokes returns the drawings, for a room that has inherited the copy.
func (c *Copy) Strokes() []room.Stroke { return c.strokes.All() }

// Heir is a part that takes its state from a [Copy].
type Heir interface{ Inherit(now time.Time, c *Copy) }

// Bequeath gives everything to a room that has no occupant at this node yet. The copy must not be used afterwards.
func (c *Copy) Bequeath(now time.Time, r *part.Room) {
	r.Effects.ApplyReplica(now, r.Replica.Inherit(now, c.follower))
	if room.FieldMeeting.Get(r.Replica) != c.meeting {
		return
	}
	r.Effects.ApplyMUC(now, r.MUC.MergeHistory(now, c.history.past))
	for _, m := range c.recent {
		r.Effects.ApplyMUC(now, r.MUC.DeliverGroupchat(m.at, m.Utterance))
	}
	for i, a := range c.history.attendees {
		if a.Left == 0 {
			c.history.attendees[i].Attended += now.Sub(c.reportedAt)
		}
	}
	r.MUC.MergeAttendees(now, c.history.attendees)
}
