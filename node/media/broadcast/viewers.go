// Package broadcast is the part of a conference that admits and counts the viewers of its broadcast at this node.
//
// Viewers are no occupants. One is admitted by the login's rules and the room state, and the admission is revoked when
// either would refuse it, when the room is empty, and when the node has reached no participant for 10 s. A node with
// viewers joins the room as a recorder does. Its SFU sends the stage and the microphones (node/media/stage) once to
// their audience (node/media/audience), which serves them outside the loop. Breakout rooms have no broadcast.
// Text to and from viewers is node/media/backchannel's. A full room stays open for 15 s after a join has overflowed.
package broadcast

import (
	"context"
	"errors"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/backchannel"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// IsolationTimeout is how long viewers stay at a node that reaches no participant. It outlasts a failover.
const IsolationTimeout = 10 * time.Second

// The reasons why a viewer is refused, besides [webcast.ErrOff] and [webcast.ErrViewerKey].
var (
	ErrLogin     = errors.New("the login does not allow watching this room")
	ErrRetired   = errors.New("this link is no longer valid")
	ErrThrottled = errors.New("too many wrong passwords; try again later")
	ErrEncrypted = errors.New("the meeting is encrypted end to end")

	errStopping  = errors.New("the node is stopping")
	errForbidden = errors.New("the room is bound to other regions")
)

// Viewer is who asks to watch a broadcast.
type Viewer struct {
	Person string // the logged-in user, or "" for a guest
	Secret string // the viewer key, a pass, the room's password, or ""
	// Network is what counts as its address for limits.
	Network netip.Prefix
}

// Admission is a viewer's right to watch. It keeps the room open at this node until it is released.
type Admission struct {
	viewer   Viewer
	rights   muc.Rights
	remove   func(*Admission)
	audience *audience.Audience
	hub      *backchannel.Hub
	user     string // see [muc.Rights].User
	revoked  context.Context
	revoke   context.CancelFunc
	released atomic.Bool
}

// NewAdmission returns an admission for [Viewers.Admit]. Its release calls remove, which must have the conference's loop
// call [Viewers.Remove].
func NewAdmission(ctx context.Context, v Viewer, remove func(*Admission)) *Admission {
	a := &Admission{viewer: v, remove: remove}
	a.revoked, a.revoke = context.WithCancel(context.WithoutCancel(ctx))
	return a
}

// Audience returns where the viewer gets the broadcast.
func (a *Admission) Audience() *audience.Audience { return a.audience }

// ServeChannel runs the viewer's channel for text until it or the admission ends. The caller must then close conn.
func (a *Admission) ServeChannel(conn backchannel.Conn) { a.hub.Serve(a.revoked, conn, a.user) }

// Revoked is done when the viewer has to be disconnected.
func (a *Admission) Revoked() context.Context { return a.revoked }

// Release says that the viewer has left.
func (a *Admission) Release() {
	if !a.released.Swap(true) {
		a.revoke()
		a.remove(a)
	}
}

func viewerError(refusal *module.Refusal) error {
	switch {
	case refusal == nil:
		return nil
	case refusal.Type == "wait":
		return ErrThrottled
	case refusal.Condition == "not-authorized", refusal.Condition == "registration-required":
		return webcast.ErrViewerKey
	}
	return ErrLogin
}

// Config is what [Viewers] need of the node.
type Config struct {
	Counters *audience.Counters
	Relay    *backchannel.Relay
	// Rights returns what a user may do in the room.
	Rights func(person string) muc.Rights
	// Throttle limits the wrong passwords from one address.
	Throttle func(now time.Time, from netip.Prefix) muc.Throttle
}

// Viewers admits the viewers of one room at this node, and runs the feed of their audience while there are any.
type Viewers struct {
	*part.Room
	cfg   Config
	count count

	isOn     bool // the room is being broadcast
	admitted map[*Admission]struct{}
	checked  uint64 // the version of the room state that they have passed
	feed     *feed
	stopping bool
}

// New returns the viewers of a room.
func New(r *part.Room, cfg Config) *Viewers {
	return &Viewers{Room: r, cfg: cfg, count: count{Room: r}, admitted: make(map[*Admission]struct{})}
}

func (vs *Viewers) IsHolding() bool { return len(vs.admitted) > 0 }

// HasAudience implements [part.Audience].
func (vs *Viewers) HasAudience() bool { return webcast.Current(vs.Replica).On }

func (vs *Viewers) StateChanged(now time.Time, _ []string) {
	vs.isOn = webcast.Current(vs.Replica).On
	vs.count.setRunning(now, vs.isOn)
}

// Admit decides whether a viewer may watch. The room must be open.
func (vs *Viewers) Admit(now time.Time, a *Admission) error {
	if err := vs.refusal(now); err != nil {
		return err
	}
	a.rights = vs.cfg.Rights(a.viewer.Person)
	err := viewerError(vs.MUC.Admission().AdmitViewer(a.rights, a.viewer.Secret, vs.cfg.Throttle(now, a.viewer.Network)))
	if err != nil || a.released.Load() {
		return err
	}
	vs.admitted[a] = struct{}{}
	if vs.feed == nil {
		vs.feed = startFeed(now, vs.Room, vs.cfg.Counters)
		vs.Register()
	}
	a.audience = vs.feed.audience
	a.hub = vs.cfg.Relay.Hub()
	a.user = vs.MUC.Admission().UserOf(a.rights)
	return nil
}

// Remove forgets an admission that was released.
func (vs *Viewers) Remove(a *Admission) { delete(vs.admitted, a) }

// refusal returns why nobody may watch at this node.
func (vs *Viewers) refusal(now time.Time) error {
	switch {
	case vs.stopping:
		return errStopping
	case vs.IsForbidden():
		return errForbidden
	case vs.IsBreakout || !vs.Roster.IsReached(now, IsolationTimeout):
		return webcast.ErrOff
	case vs.MUC.IsEncrypted():
		return ErrEncrypted
	case !vs.isOn:
		return webcast.ErrOff
	}
	return nil
}

func (vs *Viewers) Next(now time.Time) time.Time {
	if vs.IsHolding() {
		return part.Earliest(part.NextTick(now), vs.count.due)
	}
	return vs.count.due
}

func (vs *Viewers) Tick(now time.Time) {
	vs.tickFeed(now)
	vs.count.tick(now)
}

func (vs *Viewers) tickFeed(now time.Time) {
	if vs.feed == nil {
		return
	}
	vs.readmit(now)
	if len(vs.admitted) == 0 {
		vs.feed.stop(now)
		vs.feed = nil
		vs.count.local = 0
		vs.cfg.Relay.SetStage(now, false, backchannel.Stage{})
		return
	}
	vs.feed.tick(now)
	vs.cfg.Relay.SetStage(now, true, vs.feed.shown)
	vs.count.local = vs.feed.audience.Size()
}

// readmit revokes the admissions that would not be given any more.
func (vs *Viewers) readmit(now time.Time) {
	if vs.refusal(now) != nil || vs.feed.audience.IsClosed() {
		vs.revoke(func(*Admission) bool { return true })
	}
	if version := vs.StateVersion; version != vs.checked {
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

func (vs *Viewers) isRefused(a *Admission) bool {
	return vs.MUC.Admission().AdmitViewer(a.rights, a.viewer.Secret, nil) != nil
}

// RefreshRights checks every viewer again after the login's rules have changed.
func (vs *Viewers) RefreshRights() {
	for a := range vs.admitted {
		a.rights = vs.cfg.Rights(a.viewer.Person)
	}
	vs.revoke(vs.isRefused)
}

func (vs *Viewers) revoke(matches func(*Admission) bool) {
	for a := range vs.admitted {
		if matches(a) {
			a.revoke()
			delete(vs.admitted, a)
		}
	}
}

// Stop disconnects the viewers because the node stops.
func (vs *Viewers) Stop(now time.Time) {
	vs.stopping = true
	vs.tickFeed(now)
}

// Abandon is Stop after a panic. It calls none of the engines.
func (vs *Viewers) Abandon() {
	vs.revoke(func(*Admission) bool { return true })
	if vs.feed != nil {
		vs.feed.audience.Close()
	}
}
