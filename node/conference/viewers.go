package conference

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// viewerIsolationTimeout is how long viewers stay at a node that reaches no participant. It outlasts a failover.
const viewerIsolationTimeout = 10 * time.Second

// The reasons why [Rooms.Watch] refuses, besides [module.ErrNoBroadcast] and [module.ErrViewerKey].
var (
	ErrViewerLogin = errors.New("the login does not allow watching this room")
	ErrThrottled   = errors.New("too many wrong passwords; try again later")
	ErrEncrypted   = errors.New("the meeting is encrypted end to end")
)

// Viewer is who asks to watch a broadcast.
type Viewer struct {
	Person string // the logged-in user, or "" for a guest
	Secret string // the viewer key, the room's password, or ""
	// Network is what counts as its address for limits.
	Network netip.Prefix
}

// Admission is a viewer's right to watch. It keeps the room open at this node until it is released.
type Admission struct {
	viewer   Viewer
	rights   muc.Rights
	rooms    *Rooms
	jid      string
	verdict  chan error
	audience *audience.Audience
	revoked  context.Context
	revoke   context.CancelFunc
	released atomic.Bool
}

// Audience returns where the viewer gets the broadcast.
func (a *Admission) Audience() *audience.Audience { return a.audience }

// Revoked is done when the viewer has to be disconnected.
func (a *Admission) Revoked() context.Context { return a.revoked }

// Release says that the viewer has left.
func (a *Admission) Release() {
	if !a.released.Swap(true) {
		a.revoke()
		a.rooms.postToRoom(a.jid, func(c *Conference, _ time.Time) { delete(c.viewers.admitted, a) })
	}
}

// Watch admits a viewer to the broadcast of a room, which is given by its bare JID.
func (r *Rooms) Watch(ctx context.Context, jid string, v Viewer) (*Admission, error) {
	if muc.Decide(r.cfg.rightsOf(v.Person, jid), muc.Meeting{Open: true}) != nil { // before the room is looked up
		r.cfg.Login.Denied(v.Person, localPart(jid))
		return nil, ErrViewerLogin
	}
	a := &Admission{viewer: v, rooms: r, jid: jid, verdict: make(chan error, 1)}
	a.revoked, a.revoke = context.WithCancel(context.WithoutCancel(ctx))
	aborted, err := r.request(jid, true, whenOpen(func(c *Conference, now time.Time) { c.viewers.decide(now, a) }))
	if err == nil {
		select {
		case err = <-a.verdict:
		case <-aborted:
			err = errAborted
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	if err != nil {
		a.Release()
		return nil, fmt.Errorf("admit a viewer: %w", err)
	}
	return a, nil
}

// AudienceCounters returns what this node has sent to viewers.
func (r *Rooms) AudienceCounters() *audience.Counters { return &r.media.audiences }

func viewerError(refusal *module.Refusal) error {
	switch {
	case refusal == nil:
		return nil
	case refusal.Type == "wait":
		return ErrThrottled
	case refusal.Condition == "not-authorized", refusal.Condition == "registration-required":
		return module.ErrViewerKey
	}
	return ErrViewerLogin
}

// viewers admits the viewers of this node, and runs the feed of their audience (feed.go) while there are any.
type viewers struct {
	*env
	muc        *muc.Room
	sfu        *sfu.Room
	replica    *room.Replica
	roster     *roster
	effects    effectSink
	peers      *peers
	supervisor *supervisor
	counters   *audience.Counters
	count      *viewerCount
	state      interface {
		register()
		version() uint64
	}
	headcount    interface{ update(time.Time) }
	connectivity interface {
		unservedSince(room.EndpointID, identity.Name) time.Time
	}

	broadcast module.Broadcast
	admitted  map[*Admission]struct{}
	checked   uint64 // the version of the room state that they have passed
	feed      *feed
	speaker   room.EndpointID
	stopping  bool
}

func (vs *viewers) isBroadcasting() bool { return vs.broadcast.On }

// isHolding reports whether this node stays in the room without participants of its own.
func (vs *viewers) isHolding() bool { return len(vs.admitted) > 0 }

func (vs *viewers) isFeeding() bool { return vs.feed != nil }

func (vs *viewers) stateChanged(now time.Time) {
	before := vs.broadcast
	vs.broadcast = module.CurrentBroadcast(vs.replica)
	if vs.broadcast.On != before.On {
		vs.headcount.update(now)
	}
}

func (vs *viewers) decide(now time.Time, a *Admission) {
	err := vs.refusal(now)
	if err == nil {
		a.rights = vs.cfg.rightsOf(a.viewer.Person, vs.jid)
		err = viewerError(vs.muc.Admission().AdmitViewer(a.rights, a.viewer.Secret, a.rooms.guesses.at(now, vs.jid, a.viewer.Network)))
	}
	if err == nil && !a.released.Load() {
		vs.admitted[a] = struct{}{}
		if vs.feed == nil {
			vs.feed = vs.startFeed(now)
			vs.state.register()
		}
		a.audience = vs.feed.audience
	}
	a.verdict <- err
}

// refusal returns why nobody may watch at this node.
func (vs *viewers) refusal(now time.Time) error {
	switch {
	case vs.stopping:
		return errNoRoom
	case vs.cfg.refusal(vs.jid) != "":
		return errWrongRegion
	case vs.isBreakout() || !vs.roster.isReached(now, vs.connectivity.unservedSince, viewerIsolationTimeout):
		return module.ErrNoBroadcast
	case vs.muc.IsEncrypted():
		return ErrEncrypted
	case !vs.broadcast.On:
		return module.ErrNoBroadcast
	}
	return nil
}

func (vs *viewers) Next(now time.Time) time.Time {
	if vs.isHolding() {
		return now.Add(tickInterval)
	}
	return time.Time{}
}

func (vs *viewers) Tick(now time.Time) {
	if vs.feed == nil {
		return
	}
	vs.readmit(now)
	if len(vs.admitted) == 0 {
		vs.feed.stop(now)
		vs.feed, vs.count.local = nil, 0
		return
	}
	vs.feed.tick(now)
	vs.count.local = vs.feed.audience.Size()
}

// readmit revokes the admissions that would not be given any more.
func (vs *viewers) readmit(now time.Time) {
	if vs.refusal(now) != nil || vs.feed.audience.IsClosed() {
		vs.revoke(func(*Admission) bool { return true })
	}
	if version := vs.state.version(); version != vs.checked {
		vs.checked = version
		refused := make(map[Viewer]bool) // thousands share a secret
		vs.revoke(func(a *Admission) bool {
			v := Viewer{Person: a.viewer.Person, Secret: a.viewer.Secret}
			if _, known := refused[v]; !known {
				refused[v] = vs.isRefused(a)
			}
			return refused[v]
		})
	}
}

func (vs *viewers) isRefused(a *Admission) bool {
	return vs.muc.Admission().AdmitViewer(a.rights, a.viewer.Secret, nil) != nil
}

func (vs *viewers) refreshRights() {
	for a := range vs.admitted {
		a.rights = vs.cfg.rightsOf(a.viewer.Person, vs.jid)
	}
	vs.revoke(vs.isRefused)
}

func (vs *viewers) revoke(matches func(*Admission) bool) {
	for a := range vs.admitted {
		if matches(a) {
			a.revoke()
			delete(vs.admitted, a)
		}
	}
}

// shutdown disconnects the viewers because the node stops.
func (vs *viewers) shutdown(now time.Time) {
	vs.stopping = true
	vs.Tick(now)
}

// abandon is shutdown after a panic. It calls none of the engines.
func (vs *viewers) abandon() {
	vs.revoke(func(*Admission) bool { return true })
	if vs.feed != nil {
		vs.feed.audience.Close()
	}
}

// rosterChanged is called for the occupants of other nodes. The replica's version shows the changes of local ones.
func (vs *viewers) rosterChanged() {
	if vs.feed != nil {
		vs.feed.outdated = true
	}
}

func (vs *viewers) setSpeaker(id room.EndpointID) {
	vs.speaker = id
	vs.rosterChanged()
}

// audioMapped passes on the slots of a receiver that is the feed.
func (vs *viewers) audioMapped(to room.EndpointID, slots []sfu.Mapping) {
	if to == feedEndpoint && vs.feed != nil {
		vs.feed.audience.SetMicrophones(slots)
	}
}
