// Package whiteboard is the part of a conference that serves the clients who draw and watch, on the whiteboard and on
// shared screens. It is an engine.
//
// signaling/drawing has the protocol, and [replication.Strokes] keeps the nodes equal. Neither strokes nor gestures pass
// the sequencer. A subscription ends when its participant is suspended, goes to a breakout room or leaves this node.
package whiteboard

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/replication"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/drawing"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/surfaces"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// snapshotRate bounds how often a client that keeps subscribing gets the whole drawing, in bytes per second.
const snapshotRate = 256 << 10

// drawer is a participant's share in the drawings.
type drawer struct {
	part.Participant
	author         string // "" unless it has subscribed
	needsSnapshot  bool
	nextSnapshotAt time.Time
	quota          drawing.Quota
}

type drawings struct {
	*part.Room
	part.Base
	strokes *replication.Strokes
	clients map[part.Participant]*drawer

	surfaces     surfaces.Fields // with drawers, what view was made from
	drawers      string
	view         drawing.View
	changes      drawing.Changes
	nextUpdateAt time.Time
	snapshotAt   time.Time // when the next snapshot is due

	strokeQuota, gestureQuota drawing.Quota
}

// Parts is a [part.Factory].
func Parts(r *part.Room) []part.Part {
	return []part.Part{&drawings{
		Room:    r,
		strokes: replication.NewStrokes(r.JID, r.Peers.Links),
		clients: make(map[part.Participant]*drawer),
	}}
}

var _ interface {
	part.FrameReceiver
	part.PeerObserver
	part.StanzaHandler
	replication.Heir
} = (*drawings)(nil)

func (d *drawings) Phase() part.Phase { return part.Reporting }

func (d *drawings) Frames() []part.FrameHandler {
	return []part.FrameHandler{part.OnFrame(d.handleFrame), part.OnFrame(d.handleSums)}
}

func (d *drawings) HoldersChanged(now time.Time) { d.strokes.CompareNow(now) }

func (d *drawings) PeerOpened(now time.Time, node identity.Name) {
	if d.supplies(node) {
		d.strokes.Welcome(now, node)
	}
}

func (d *drawings) handleSums(now time.Time, from identity.Name, f wire.DrawingSums) {
	if d.supplies(from) {
		d.strokes.HandleSums(now, from, f)
	}
}

// supplies reports whether this node sends another the strokes that it lacks. Most nodes without participants do not.
func (d *drawings) supplies(node identity.Name) bool {
	return d.Repairs(node) || slices.Contains(d.Roster.OccupiedNodes(), d.Self)
}

func (d *drawings) Inherit(now time.Time, c *replication.Copy) {
	d.follow(now)
	d.strokes.Merge(c.Strokes())
}

func (d *drawings) drawerOf(p part.Participant) *drawer {
	if d.clients[p] == nil {
		d.forgetDeparted()
		d.clients[p] = &drawer{Participant: p}
	}
	return d.clients[p]
}

func (d *drawings) forgetDeparted() {
	maps.DeleteFunc(d.clients, func(p part.Participant, _ *drawer) bool { return d.Roster.Participant(p.Endpoint()) != p })
}

func (d *drawings) address() string { return drawing.Identity + "." + d.Domain }

// follow applies the room state, which is also replaced when the meeting changes.
func (d *drawings) follow(now time.Time) {
	d.strokes.Follow(now, d.Replica)
	surfaces, drawers := surfaces.ReadFields(d.Replica), surfaces.FieldDrawers.Get(d.Replica)
	if surfaces == d.surfaces && drawers == d.drawers {
		return
	}
	before := d.view
	d.surfaces = surfaces
	d.drawers = drawers
	d.view = d.MUC.Drawings().View()
	d.changes.View = true
	for _, s := range d.view.Surfaces {
		if !before.Shows(s.ID) {
			d.changes.Strokes = append(d.changes.Strokes, d.strokes.Visible(s.ID)...)
		}
	}
}

// HandleStanza reports whether st is a participant's request that this node answers by itself.
func (d *drawings) HandleStanza(now time.Time, from part.Participant, st *stanza.Element) bool {
	kind := drawing.KindOf(st)
	if kind == "" || st.Attr("to") != d.address() {
		return false
	}
	d.follow(now)
	switch refusal := d.handleRequest(now, d.drawerOf(from), st); {
	case kind == drawing.Gesture:
	case refusal != nil:
		from.Send(refusal.Reply(st).Bytes())
	default:
		from.Send(stanza.Result(st).Bytes())
	}
	return true
}

func (d *drawings) handleRequest(now time.Time, p *drawer, st *stanza.Element) *module.Refusal {
	request, err := drawing.ParseRequest(st)
	if errors.Is(err, drawing.ErrTooLarge) {
		return surfaces.OverLimit("size", "a stroke has at most %d bytes, and a request erases at most %d", drawing.MaxStrokeBytes, drawing.MaxErased)
	} else if err != nil {
		return module.NotAcceptable(err.Error())
	}
	author, refusal := d.MUC.Drawings().MayDraw(p.JID(), request)
	if refusal != nil {
		return refusal
	}
	if request.Kind == drawing.Subscribe {
		p.author = author
		p.needsSnapshot = true
		d.snapshotAt = now
		return nil
	}
	shared := &d.strokeQuota
	if request.Kind == drawing.Gesture {
		shared = &d.gestureQuota
	}
	if !p.quota.Spend(now, drawing.ClientRate, request) || !shared.Spend(now, drawing.RoomRate, request) {
		return surfaces.OverLimit("rate", "too much is being drawn at once")
	}
	return d.apply(now, p, author, request)
}

func (d *drawings) apply(now time.Time, p *drawer, author string, request drawing.Request) *module.Refusal {
	var changes []room.Stroke
	switch request.Kind {
	case drawing.Gesture:
		g := room.Gesture{Surface: request.Surface, From: p.Endpoint(), Data: request.Data}
		d.changes.AddGestures(g)
		d.Peers.Broadcast(wire.Drawing{Room: d.JID, Gestures: []room.Gesture{g}})
	case drawing.Erase:
		changes = d.strokes.Erase(request.Erased)
	default:
		var err error
		changes, err = d.strokes.Add(room.Stroke{Surface: request.Surface, Author: room.EndpointID(author), ID: request.ID, At: d.Replica.Stamp(now), Data: request.Data})
		if err != nil {
			return surfaces.OverLimit("full", "a drawing has at most %d strokes and %d KiB: clear it", drawing.MaxStrokes, drawing.MaxSurfaceBytes>>10)
		}
	}
	d.changes.Strokes = append(d.changes.Strokes, changes...)
	d.strokes.Publish(now, d.Peers.Holders, changes)
	return nil
}

// handleFrame waits for the restrictions that the sender knows, so that nobody whom they exclude sees more. The
// checksums bring the strokes again.
func (d *drawings) handleFrame(now time.Time, from identity.Name, f wire.Drawing) {
	d.follow(now)
	if d.Replica.InSync(from) {
		d.changes.Strokes = append(d.changes.Strokes, d.strokes.Merge(f.Strokes)...)
		d.changes.AddGestures(f.Gestures...)
	}
}

func (d *drawings) Next(time.Time) time.Time {
	next := part.Earliest(d.strokes.Next(), d.snapshotAt)
	if !d.changes.IsEmpty() {
		next = part.Earliest(next, d.nextUpdateAt)
	}
	return next
}

func (d *drawings) Tick(now time.Time) {
	d.follow(now)
	d.strokes.Tick(now, d.Peers.Holders)
	if !d.changes.IsEmpty() && !now.Before(d.nextUpdateAt) {
		d.nextUpdateAt = now.Add(drawing.UpdateInterval)
		d.sendChanges()
	}
	if part.IsDue(d.snapshotAt, now) {
		d.sendSnapshots(now)
	}
}

// subscribers ends the subscriptions of those who cannot be told now: updates would fill the queue of a lost socket.
func (d *drawings) subscribers(yield func(*drawer) bool) {
	d.forgetDeparted()
	for _, p := range d.clients {
		if d.Roster.IsAway(p.Endpoint()) || !p.SuspendedAt().IsZero() {
			p.author = ""
		}
		if p.author != "" && !yield(p) {
			return
		}
	}
}

func (d *drawings) sendChanges() {
	messages := d.changes.Take(d.view)
	for p := range d.subscribers {
		if !p.needsSnapshot {
			d.send(p, messages...)
		}
	}
}

func (d *drawings) sendSnapshots(now time.Time) {
	var due []*drawer
	d.snapshotAt = time.Time{}
	for p := range d.subscribers {
		switch {
		case !p.needsSnapshot:
		case now.Before(p.nextSnapshotAt):
			d.snapshotAt = part.Earliest(d.snapshotAt, p.nextSnapshotAt)
		default:
			due = append(due, p)
		}
	}
	if len(due) == 0 {
		return
	}
	view := d.MUC.Drawings().View()
	var all drawing.Changes
	for _, s := range view.Surfaces {
		all.Strokes = append(all.Strokes, d.strokes.Visible(s.ID)...)
	}
	messages := all.Take(view)
	for _, p := range due {
		size := d.send(p, slices.Concat([][]byte{drawing.Reset(p.author, view)}, messages)...)
		p.needsSnapshot = false
		p.nextSnapshotAt = now.Add(time.Duration(size) * time.Second / snapshotRate)
	}
}

// send returns the size of the messages.
func (d *drawings) send(p *drawer, messages ...[]byte) (size int) {
	for _, inner := range messages {
		size += len(inner)
		p.Send(stanza.Envelope{Name: "message", From: d.address(), To: p.JID()}.Append(nil, inner))
	}
	return size
}
