package conference

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// ErrPanicked is returned by [Rooms.Close], with the first stack, if the rooms have recovered from a panic.
var ErrPanicked = errors.New("recovered from a panic")

var errAborted = errors.New("the room has ended after a panic")

// abortCondition is the stream error after which clients reconnect and rejoin.
const abortCondition = "internal-server-error"

// panics counts the panics that the rooms have recovered from.
type panics struct {
	count atomic.Uint64
	first atomic.Pointer[error]

	featurePackages sync.Map // as a set of import paths
}

func (p *panics) add(log *slog.Logger, value any, ends string) {
	stack := string(debug.Stack())
	err := fmt.Errorf("%w: %v\n%s", ErrPanicked, value, stack)
	p.first.CompareAndSwap(nil, &err)
	p.count.Add(1)
	log.Error("recovered from a panic", "ends", ends, "panic", fmt.Sprint(value), "stack", stack)
}

func (p *panics) err() error {
	if err := p.first.Load(); err != nil {
		return *err
	}
	return nil
}

// Panics returns how many rooms and streams a panic has ended.
func (r *Rooms) Panics() uint64 { return r.panics.count.Load() }

// Packages are listed by their path prefix within the module. Room packages hold nothing that other rooms need, or
// release their locks by defer. Engines have no locks, and their state belongs to their caller.
// A package that has a part, or passes a function to [part.Rooms], counts as a room package without being listed.
// TestPanicListsCoverTheImports keeps the lists complete.
var (
	modulePath   = strings.TrimSuffix(reflect.TypeFor[Rooms]().PkgPath(), "node/conference")
	roomPackages = []string{
		"node/caption/speech.", "node/conference.", "node/conference/internal/", "node/media/audience.",
		"node/media/backchannel.", "node/mesh/exchange.", "node/sfu.", "node/sfu/",
	}
	enginePackages = []string{
		"cascade/directory.", "cascade/identity.", "cascade/link/internal/", "cascade/link/liveness.",
		"cascade/room.", "cascade/route.", "cascade/session.", "cascade/standby.", "cascade/wire.",
		"geo/ratelimit.", "node/address.", "node/audit.", "node/calls/summary.", "node/calls/verdict.",
		"node/caption/queue.", "node/caption/segment.", "node/conference/ticket.", "node/login/throttle.",
		"node/media/colibri.", "node/media/jitter.", "node/media/mix.", "node/media/opus.", "node/media/resample.",
		"node/media/stage.", "node/mesh/replication.", "node/part.", "node/policy/naming.",
		"node/policy/binding.", "node/policy/rights.", "node/prefetch.", "node/record/assign.",
		"node/record/bitstream.", "node/record/compose.", "node/record/compose/video.", "node/record/coverage.",
		"node/record/omission.", "node/record/timeline.", "node/record/tracks.", "node/record/tx3g.",
		"node/record/vp8.", "node/record/webm.", "node/registry/hosting.", "node/registry/stored.",
		"node/registry/stored/causal.", "node/registry/permit.", "node/mesh/checkpoint/courier.",
		"node/sfu/shed.", "node/webhook/event.", "node/webhook/lifecycle.", "signaling/bridge.",
		"signaling/domain.", "signaling/drawing.", "signaling/errcode.", "signaling/focus.", "signaling/lobby.",
		"signaling/mapper.", "signaling/module.", "signaling/module/", "signaling/muc.", "signaling/stanza.",
		"node/systest/", // injects panics through callbacks
	}
)

// notePart makes the package of a feature's part a room package.
func (p *panics) notePart(of part.Part) {
	p.featurePackages.LoadOrStore(reflect.Indirect(reflect.ValueOf(of)).Type().PkgPath(), true)
}

// noteFunc makes the package of a function that a feature runs on a loop a room package.
func (p *panics) noteFunc(f any) {
	name := runtime.FuncForPC(reflect.ValueOf(f).Pointer()).Name()
	p.featurePackages.LoadOrStore(packageOf(strings.TrimPrefix(name, modulePath)), true)
}

// isInFeature takes the name of a function within the module.
func (p *panics) isInFeature(function string) bool {
	_, ok := p.featurePackages.Load(packageOf(function))
	return ok
}

func packageOf(function string) string {
	dir, _, _ := strings.Cut(function, ".")
	return modulePath + dir
}

// repanicIfShared continues a panic that started in code shared by all rooms, such as the edge, the mesh or the stream
// server. That code may be locked or inconsistent, and a node that hangs is worse than one that restarts. It must be
// called from a deferred function.
func (p *panics) repanicIfShared(value any) {
	pcs := make([]uintptr, 256)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)])
	var searching, contained bool
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		name, ours := strings.CutPrefix(frame.Function, modulePath)
		inPackage := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		switch {
		case name == "runtime.gopanic": // the last one on the stack is the original
			searching, contained = true, false
		case searching && ours && !slices.ContainsFunc(enginePackages, inPackage):
			searching = false
			contained = slices.ContainsFunc(roomPackages, inPackage) || p.isInFeature(name)
		}
	}
	if !contained {
		panic(value)
	}
}

// supervisor confines a panic to one meeting.
type supervisor struct {
	panics  *panics
	log     *slog.Logger
	once    sync.Once
	aborted chan struct{} // closed after a panic
}

func newSupervisor(p *panics, log *slog.Logger) *supervisor {
	return &supervisor{panics: p, log: log, aborted: make(chan struct{})}
}

// contain is deferred by every goroutine that runs the room's code.
func (s *supervisor) contain() {
	if value := recover(); value != nil {
		s.abort(value)
	}
}

// abort makes the loop give up its rooms. Any goroutine may call it, from the deferred function that recovered.
func (s *supervisor) abort(value any) {
	s.panics.repanicIfShared(value)
	s.once.Do(func() {
		s.panics.add(s.log, value, "room")
		close(s.aborted)
	})
}

// contain is deferred while a stanza of s is routed, before any room has seen it.
func (r *Router) contain(s Session) {
	if value := recover(); value != nil {
		r.rooms.panics.repanicIfShared(value)
		r.rooms.panics.add(r.rooms.cfg.Log, value, "stream")
		s.Close(abortCondition)
	}
}

// tearDown ends the rooms of an aborted meeting. They are gone before their clients reconnect, who then join new ones,
// which get the room state from the other nodes or from a ticket.
func (l *loop) tearDown() {
	rooms, streams := l.main.rooms.discard(l)
	for _, c := range rooms {
		c.abandon(streams)
	}
	for _, s := range streams {
		s.Close(abortCondition)
	}
}

// abandon releases what the room holds, and adds its streams to a map. The engines' state cannot be trusted, so it calls
// none of them, except for the replica's leave message.
func (c *Conference) abandon(streams map[string]Session) {
	for _, p := range c.all {
		p.Abandon()
	}
	func() {
		defer c.Contain() // without this message, the mesh answers the other nodes' next digest with one
		c.ApplyReplica(time.Now(), c.Replica.Leave(time.Now()))
	}()
	func() {
		defer c.Contain() // encrypting a ticket may have been what panicked
		c.tickets.issueFinal(time.Now())
	}()
	c.rooms.left(c)

	maps.Copy(streams, c.roster.askers)
	for jid, p := range c.roster.byJID {
		streams[jid] = p.session
		if p.channel != nil {
			p.channel.Close(bridge.StatusGoingAway, "internal error")
		}
		if p.transport != nil {
			p.transport.Close()
		}
	}
}

// discard removes the rooms of l with their queued events. It returns them, and the streams that have asked to join.
func (r *Rooms) discard(l *loop) ([]*Conference, map[string]Session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l.queue.Close()
	rooms, streams := l.rooms(), make(map[string]Session)
	for _, c := range rooms {
		if r.rooms[c.JID] == c {
			r.remove(c)
		}
		maps.Copy(streams, c.joinedStreams)
	}
	for jid, joined := range r.streams {
		maps.DeleteFunc(joined, func(c *Conference, _ int) bool { return c.loop == l })
		if len(joined) == 0 {
			delete(r.streams, jid)
		}
	}
	return rooms, streams
}
