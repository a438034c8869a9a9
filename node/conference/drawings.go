package conference

import (
	"errors"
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
	author         string // "" unless it has subscribed
	needsSnapshot  bool
	nextSnapshotAt time.Time
	quota          drawing.Quota
}

// drawings serves the clients that draw and watch (signaling/drawing). Neither strokes nor gestures pass the sequencer.
type drawings struct {
	*core
	part.Base
	strokes *replication.Strokes

	surfaces     surfaces.Fields // with drawers, what view was made from
	drawers      string
	view         drawing.View
	changes      drawing.Changes
	nextUpdateAt time.Time
	snapshotAt   time.Time // when the next snapshot is due

	strokeQuota, gestureQuota drawing.Quota
}

func (d *drawings) address() string { return drawing.Identity + "." + d.cfg.Domain }

// follow applies the room state, which is also replaced when the meeting changes.
func (d *drawings) follow(now time.Time) {
	d.strokes.Follow(now, d.Replica)
	surfaces, drawers := surfaces.ReadFields(d.Replica), surfaces.FieldDrawers.Get(d.Replica)
	if surfaces == d.surfaces && drawers == d.drawers {
		return
	}
	before := d.view
	d.surfaces, d.drawers, d.view, d.changes.View = surfaces, drawers, d.MUC.Drawings().View(), true
	for _, s := range d.view.Surfaces {
		if !before.Shows(s.ID) {
			d.changes.Strokes = append(d.changes.Strokes, d.strokes.Visible(s.ID)...)
		}
	}
}

// handleStanza reports whether st is a participant's request that this node answers by itself.
func (d *drawings) handleStanza(now time.Time, from Session, st *stanza.Element) bool {
	p, kind := d.roster.byJID[from.JID()], drawing.KindOf(st)
	if p == nil || kind == "" || st.Attr("to") != d.address() {
		return false
	}
	d.follow(now)
	switch refusal := d.handleRequest(now, p, st); {
	case kind == drawing.Gesture:
	case refusal != nil:
		from.Send(refusal.Reply(st).Bytes())
	default:
		from.Send(stanza.Result(st).Bytes())
	}
	return true
}

func (d *drawings) handleRequest(now time.Time, p *participant, st *stanza.Element) *module.Refusal {
	request, err := drawing.ParseRequest(st)
	if errors.Is(err, drawing.ErrTooLarge) {
		return surfaces.OverLimit("size", "a stroke has at most %d bytes, and a request erases at most %d", drawing.MaxStrokeBytes, drawing.MaxErased)
	} else if err != nil {
		return module.NotAcceptable(err.Error())
	}
	author, refusal := d.MUC.Drawings().MayDraw(p.jid, request)
	if refusal != nil {
		return refusal
	}
	if request.Kind == drawing.Subscribe {
		p.drawer.author, p.drawer.needsSnapshot, d.snapshotAt = author, true, now
		return nil
	}
	shared := &d.strokeQuota
	if request.Kind == drawing.Gesture {
		shared = &d.gestureQuota
	}
	if !p.drawer.quota.Spend(now, drawing.ClientRate, request) || !shared.Spend(now, drawing.RoomRate, request) {
		return surfaces.OverLimit("rate", "too much is being drawn at once")
	}
	return d.apply(now, p, author, request)
}

func (d *drawings) apply(now time.Time, p *participant, author string, request drawing.Request) *module.Refusal {
	var changes []room.Stroke
	switch request.Kind {
	case drawing.Gesture:
		g := room.Gesture{Surface: request.Surface, From: p.endpoint, Data: request.Data}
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
	if d.follow(now); d.Replica.InSync(from) {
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
func (d *drawings) subscribers(yield func(*participant) bool) {
	for _, p := range d.roster.local {
		if p.isAway() || p.isSuspended() {
			p.drawer.author = ""
		}
		if p.drawer.author != "" && !yield(p) {
			return
		}
	}
}

func (d *drawings) sendChanges() {
	messages := d.changes.Take(d.view)
	for p := range d.subscribers {
		if !p.drawer.needsSnapshot {
			d.send(p, messages...)
		}
	}
}

func (d *drawings) sendSnapshots(now time.Time) {
	var due []*participant
	d.snapshotAt = time.Time{}
	for p := range d.subscribers {
		switch {
		case !p.drawer.needsSnapshot:
		case now.Before(p.drawer.nextSnapshotAt):
			d.snapshotAt = part.Earliest(d.snapshotAt, p.drawer.nextSnapshotAt)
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
		size := d.send(p, slices.Concat([][]byte{drawing.Reset(p.drawer.author, view)}, messages)...)
		p.drawer.needsSnapshot, p.drawer.nextSnapshotAt = false, now.Add(time.Duration(size)*time.Second/snapshotRate)
	}
}

// send returns the size of the messages.
func (d *drawings) send(p *participant, messages ...[]byte) (size int) {
	for _, inner := range messages {
		size += len(inner)
		p.session.Send(stanza.Envelope{Name: "message", From: d.address(), To: p.jid}.Append(nil, inner))
	}
	return size
}
