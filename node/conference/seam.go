package conference

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// AddParts gives every room the parts of a feature. It must be called before the first room opens.
func (r *Rooms) AddParts(factories ...part.Factory) {
	r.factories = append(r.factories, factories...)
}

// Call implements [part.Rooms].
func (r *Rooms) Call(ctx context.Context, jid string, f func(time.Time, *part.Room) error) error {
	r.panics.noteFunc(f)
	return r.call(ctx, jid, func(c *Conference, now time.Time) error { return f(now, &c.Room) })
}

// Await implements [part.Rooms].
func (r *Rooms) Await(ctx context.Context, jid string, f func(time.Time, *part.Room) error) error {
	r.panics.noteFunc(f)
	return r.await(ctx, jid, func(c *Conference, now time.Time) error { return f(now, &c.Room) })
}

// Post implements [part.Rooms].
func (r *Rooms) Post(jid string, open bool, f func(time.Time, *part.Room)) error {
	r.panics.noteFunc(f)
	return r.post(jid, open, func(c *Conference, now time.Time) { f(now, &c.Room) })
}

// Logger returns the log of a room, which names it by its ID.
func (r *Rooms) Logger(jid string) *slog.Logger { return r.cfg.Log.With("conference", r.id(jid)) }

func (c *Conference) buildFeatureParts() {
	for _, factory := range c.rooms.factories {
		c.Parts = append(c.Parts, factory(&c.Room)...)
	}
	for _, p := range c.Parts {
		c.rooms.panics.notePart(p)
	}
	slices.SortStableFunc(c.Parts, func(a, b part.Part) int { return cmp.Compare(part.PhaseOf(a), part.PhaseOf(b)) })
	for receiver := range part.All[part.FrameReceiver](&c.Room) {
		c.frameHandlers = append(c.frameHandlers, receiver.Frames()...)
	}
}

func (c *Conference) featureParts(phase part.Phase) []part.Part {
	return slices.DeleteFunc(slices.Clone(c.Parts), func(p part.Part) bool { return part.PhaseOf(p) != phase })
}

// offerFrame passes a frame that the conference does not know to the features.
func (c *Conference) offerFrame(now time.Time, from identity.Name, f wire.Frame) error {
	isRival := c.Replica.IsRival(from)
	for _, h := range c.frameHandlers {
		if isRival && !h.AcceptsRivals {
			continue
		}
		if err := h.Handle(now, from, f); err != nil {
			return err
		}
	}
	return nil
}

// offerStanza reports whether a feature has consumed a stanza.
func (c *core) offerStanza(now time.Time, from Session, st *stanza.Element) bool {
	p := c.roster.byJID[from.JID()]
	if p == nil {
		return false
	}
	for h := range part.All[part.StanzaHandler](&c.Room) {
		if h.HandleStanza(now, p, st) {
			return true
		}
	}
	return false
}

// offerMessage reports whether a feature has consumed an endpoint message.
func (c *core) offerMessage(now time.Time, m bridge.EndpointMessage) bool {
	for h := range part.All[part.MessageHandler](&c.Room) {
		if h.HandleMessage(now, part.Message{From: m.From, To: m.To, Payload: m.Payload}) {
			return true
		}
	}
	return false
}

// notifyLeft tells the features of a departure, after the last statistics of its media.
func (c *core) notifyLeft(now time.Time, e muc.Left) {
	if p := c.roster.byJID[e.Occupant.JID]; p != nil && e.Cause != muc.Moved {
		c.flushStats(now, p)
		if guest := p.guest(); guest != nil {
			p.visit.room.flushStats(now, guest)
		}
	}
	for o := range part.All[part.OccupantObserver](&c.Room) {
		o.Left(now, e)
	}
}

func (c *core) notifyRightsChanged() {
	for o := range part.All[part.RightsObserver](&c.Room) {
		o.RefreshRights()
	}
}

func (c *core) offerEffect(e muc.Effect) {
	for extension := range part.All[part.MUCExtension](&c.Room) {
		extension.HandleEffect(e)
	}
}

func (c *core) extendMUC(config *muc.Config) {
	for e := range part.All[part.MUCExtension](&c.Room) {
		e.ConfigureMUC(config)
	}
}

func (c *Conference) visitUpstreams(visit func(room.SourceName, []identity.Name, *route.Table)) {
	upstreams := c.exchange.UpstreamPaths()
	if len(upstreams) == 0 {
		return
	}
	c.cfg.Mesh.Plan(c.JID, func(n route.Network) {
		for _, u := range upstreams {
			visit(u.Source, u.Path, n.Table)
		}
	})
}

// meetingStatus implements [part.Meeting].
type meetingStatus struct{ c *Conference }

func (m meetingStatus) IsOver(now time.Time) bool { return m.c.meeting.isOver(now) }
func (m meetingStatus) IsProvisional() bool       { return m.c.opening.isProvisional() }
func (m meetingStatus) IsBound() bool             { return m.c.cfg.Policy().Area(m.c.main.JID).Bound() }
func (m meetingStatus) Waiting() int              { return m.c.lobby.Waiting() }

func (m meetingStatus) FindWaiting(jid string) (room.Guest, bool) { return m.c.lobby.Find(jid) }

func (m meetingStatus) StoredRoom() (string, bool) {
	return m.c.stored.ID(), !m.c.stored.seen.Vacant
}

func (m meetingStatus) Rights(person string) muc.Rights {
	return m.c.stored.Restrict(m.c.cfg.rightsOf(person, m.c.JID), person, new(part.HostKey))
}

func (m meetingStatus) Throttle(now time.Time, from netip.Prefix) muc.Throttle {
	return m.c.rooms.guesses.at(now, m.c.JID, from)
}
