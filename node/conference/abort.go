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
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// ErrPanicked is what [Rooms.Close] returns, with the first stack, when the rooms have recovered from a panic.
var ErrPanicked = errors.New("recovered from a panic")

var errAborted = errors.New("the room has ended after a panic")

// abortCondition is the stream error after which clients connect and join again.
const abortCondition = "internal-server-error"

// panics are those that the rooms have recovered from.
type panics struct {
	count atomic.Uint64
	first atomic.Pointer[error]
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

// Packages by path prefix within the module. Those of a room keep nothing that other rooms need, or release their locks by defer. Engines have no
// locks, and their state is their caller's.
var (
	modulePath     = strings.TrimSuffix(reflect.TypeFor[Rooms]().PkgPath(), "node/conference")
	roomPackages   = []string{"node/conference.", "node/sfu.", "node/sfu/"}
	enginePackages = []string{
		"cascade/room.", "cascade/route.", "cascade/session.", "cascade/wire.",
		"node/internal/binding.", "node/internal/replay.", "node/internal/shed.", "node/internal/ticket.",
		"signaling/bridge.", "signaling/domain.", "signaling/focus.", "signaling/mapper.", "signaling/module.", "signaling/muc.", "signaling/stanza.",
	}
)

// repanicIfShared goes on with a panic that began in something that all rooms share, such as the edge, the mesh or the stream server. That may
// be locked or half changed, and a node that hangs is worse than one that restarts. It is called from a deferred function.
func repanicIfShared(value any) {
	pcs := make([]uintptr, 256)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)])
	var searching, contained bool
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		name, ours := strings.CutPrefix(frame.Function, modulePath)
		holds := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		switch {
		case name == "runtime.gopanic": // the last one on the stack is the original
			searching, contained = true, false
		case searching && ours && !slices.ContainsFunc(enginePackages, holds):
			searching, contained = false, slices.ContainsFunc(roomPackages, holds)
		}
	}
	if !contained {
		panic(value)
	}
}

// contain is deferred by whoever runs code of the room.
func (c *Conference) contain() {
	if value := recover(); value != nil {
		c.abort(value)
	}
}

// abort has the loop give the room up. Any goroutine may call it, from the deferred function that recovered.
func (c *Conference) abort(value any) {
	repanicIfShared(value)
	c.abortOnce.Do(func() {
		c.rooms.panics.add(c.log, value, "room")
		close(c.aborted)
	})
}

// Panicked implements edge.Supervisor.
func (r *receiver) Panicked(value any) { r.c.abort(value) }

// contain is deferred while a stanza of s is routed, which no room has seen yet.
func (r *Router) contain(s Session) {
	if value := recover(); value != nil {
		repanicIfShared(value)
		r.rooms.panics.add(r.rooms.cfg.Log, value, "stream")
		s.Close(abortCondition)
	}
}

// serve is the room's goroutine.
func (c *Conference) serve() {
	func() {
		defer c.contain()
		c.run()
	}()
	select {
	case <-c.aborted:
		c.tearDown()
	default:
	}
}

// tearDown closes what an aborted room holds. It asks none of the engines, whose state is not to be trusted, but for the replica's farewell.
func (c *Conference) tearDown() {
	for sub, h := range c.exchange.inbound {
		c.mesh.Ignore(h.peer, sub)
		c.mesh.Send(h.peer, wire.Unsubscribe{Room: c.jid, Sub: sub})
	}
	for node, r := range c.exchange.relays {
		for sub := range r.hops {
			c.mesh.Refuse(node, sub)
			c.mesh.Send(node, wire.Subscribed{Room: c.jid, Sub: sub, Code: wire.CodeNoRoute})
		}
	}
	func() {
		defer c.contain() // without the farewell the mesh answers the others' next digest with one
		c.applyReplica(time.Now(), c.replica.Leave(time.Now()))
	}()
	func() {
		defer c.contain() // sealing a ticket may have been what panicked
		c.issueFinalTickets(time.Now())
	}()
	c.mesh.Leave(c.jid, meshRoom{c})

	// The room is gone before its clients come back: they enter a new one, which gets the header from the other nodes or from a ticket.
	streams := c.rooms.discard(c)
	maps.Copy(streams, c.outside)
	for jid, p := range c.byJID {
		streams[jid] = p.session
		if p.channel != nil {
			p.channel.Close(bridge.StatusGoingAway, "internal error")
		}
		if p.transport != nil {
			p.transport.Close()
		}
	}
	for _, s := range streams {
		s.Close(abortCondition)
	}
}

// discard forgets c with all that waits for it, and returns the streams that have asked to join it.
func (r *Rooms) discard(c *Conference) map[string]Session {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.mailbox.close()
	if r.rooms[c.jid] == c {
		r.remove(c)
	}
	for jid, in := range r.streams {
		if delete(in, c); len(in) == 0 {
			delete(r.streams, jid)
		}
	}
	return c.joinedStreams
}
