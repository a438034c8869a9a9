package caption

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
)

// maxFinals is how many final captions a feed remembers, to drop their repetitions.
const maxFinals = 512

// Feed is the part of a conference that distributes its captions.
type Feed struct {
	part.Base
	room        *part.Room
	deliver     func(Caption)
	subscribers []func(time.Time, Caption)

	isFinal map[string]bool // by ID
	finals  []string        // the same IDs, the oldest first
}

// NewFeed returns the feed of a room. deliver sends a caption to the participants of this node.
func NewFeed(r *part.Room, deliver func(Caption)) *Feed { return &Feed{room: r, deliver: deliver} }

// Subscriber is a part of another feature that gets each caption of any node, once.
type Subscriber interface {
	Caption(now time.Time, c Caption)
}

// Parts is the [part.Factory] of the feed. It must precede those that publish captions.
func Parts(r *part.Room) []part.Part {
	return []part.Part{NewFeed(r, func(c Caption) {
		r.Roster.BroadcastMessage(part.Message{From: Sender, Payload: c.Payload()}, !c.Interim)
	})}
}

// Frames implements [part.FrameReceiver].
func (f *Feed) Frames() []part.FrameHandler { return []part.FrameHandler{part.OnFrame(f.HandleFrame)} }

// Subscribe has a function called on the room's loop with each caption of any node, once.
func (f *Feed) Subscribe(subscriber func(now time.Time, c Caption)) {
	f.subscribers = append(f.subscribers, subscriber)
}

// Publish sends a caption to the participants and subscribers at all nodes of the room. It makes the texts [Plain], and
// drops a caption whose ID has had a final one.
func (f *Feed) Publish(now time.Time, c Caption) {
	c = c.cleaned()
	if !f.accept(now, c) {
		return
	}
	age := func(t time.Time) time.Duration { return min(max(now.Sub(t), 0), wire.MaxCaptionAge) }
	f.room.Peers.Broadcast(wire.Caption{
		Room: f.room.JID, ID: c.ID, Speaker: c.Speaker, Name: c.Name, Language: c.Language, Text: c.Text,
		StartAge: age(c.Start), EndAge: age(c.End), Interim: c.Interim, Typed: c.Typed, Gap: c.Gap, Sealed: c.Sealed, Receipt: c.Receipt,
	})
}

// HandleFrame takes a caption that another node has published.
func (f *Feed) HandleFrame(now time.Time, from identity.Name, w wire.Caption) {
	sent := now.Add(-f.room.Peers.RTT(from) / 2)
	f.accept(now, Caption{
		ID: w.ID, Speaker: w.Speaker, Name: w.Name, Language: w.Language, Text: w.Text,
		Start: sent.Add(-w.StartAge), End: sent.Add(-w.EndAge), Interim: w.Interim, Typed: w.Typed, Gap: w.Gap, Sealed: w.Sealed, Receipt: w.Receipt,
	}.cleaned())
}

func (f *Feed) accept(now time.Time, c Caption) bool {
	if f.isFinal[c.ID] {
		return false
	}
	if !c.Interim {
		f.noteFinal(c.ID)
	}
	f.deliver(c)
	for _, subscriber := range f.subscribers {
		subscriber(now, c)
	}
	for subscriber := range part.All[Subscriber](f.room) {
		subscriber.Caption(now, c)
	}
	return true
}

func (f *Feed) noteFinal(id string) {
	if f.isFinal == nil {
		f.isFinal = make(map[string]bool)
	}
	f.isFinal[id] = true
	f.finals = append(f.finals, id)
	if len(f.finals) > maxFinals {
		delete(f.isFinal, f.finals[0])
		f.finals = f.finals[1:]
	}
}
