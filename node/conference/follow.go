package conference

import (
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/replication"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// StandBy says whether this node is the standby of a participant of a room. While it is anybody's, it has the room open
// or follows it, so that [Rooms.Adopt] after a crash waits for no other node. It does not block, and may be repeated.
func (r *Rooms) StandBy(jid string, endpoint room.EndpointID, on bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.standBy(jid, standbySession{endpoint, jid}, on)
	if main, place := (mapper.Mapper{Domain: r.cfg.Domain}).Main(jid); place != "" {
		r.standBy(main, standbySession{endpoint, jid}, on)
	}
}

// standbySession is a participant whose standby this node is, and the room that has its media.
type standbySession struct {
	endpoint room.EndpointID
	room     string
}

func (r *Rooms) standBy(jid string, s standbySession, on bool) {
	sessions := slices.DeleteFunc(r.standbySessions[jid], func(other standbySession) bool { return other == s })
	if on {
		sessions = append(sessions, s)
	}
	r.standbySessions[jid] = sessions
	if len(sessions) == 0 {
		delete(r.standbySessions, jid)
	}
	r.updateShadow(jid)
}

// updateShadow starts or ends the shadow of a room, as needed. The caller holds r.mu.
func (r *Rooms) updateShadow(jid string) {
	lacksRoom := len(r.standbySessions[jid]) > 0 && r.rooms[jid] == nil
	needed := lacksRoom && !r.closing && r.Refusal(jid) == ""
	switch s := r.shadows[jid]; {
	case s != nil && !needed:
		delete(r.shadows, jid)
		s.stop()
	case s == nil && needed && len(r.shadows) < r.cfg.MaxRooms:
		r.shadows[jid] = newShadow(r, jid)
	}
}

func (r *Rooms) updateShadows() {
	for jid := range r.standbySessions {
		r.updateShadow(jid)
	}
}

// shadow follows a room that this node does not hold. It is no conference and no holder, so nothing counts it. It has a
// goroutine only while it has events.
type shadow struct {
	rooms *Rooms
	jid   string

	inbox struct { // the mesh fills it with its own lock held
		sync.Mutex
		tasks    []task
		draining bool
	}

	mu      sync.Mutex
	copy    *replication.Copy // nil after a panic
	timer   *time.Timer
	stopped bool
}

func newShadow(r *Rooms, jid string) *shadow {
	s := &shadow{rooms: r, jid: jid}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.copy = replication.NewCopy(time.Now(), identity.Name(r.cfg.Node), jid, r.cfg.Modules.Schema, r.cfg.Mesh)
	s.timer = time.AfterFunc(time.Until(s.copy.Next()), func() { s.post(s.tick) })
	r.cfg.Mesh.Enter(jid, s)
	return s
}

func (s *shadow) tick(now time.Time) {
	if isLost := s.copy.Tick(now); isLost && !s.stopped {
		s.rooms.cfg.Mesh.Enter(s.jid, s) // asks the directory again
	}
}

func (s *shadow) post(t task) {
	s.inbox.Lock()
	defer s.inbox.Unlock()
	if len(s.inbox.tasks) < maxQueuedEvents { // the copy repairs itself
		s.inbox.tasks = append(s.inbox.tasks, t)
	}
	if !s.inbox.draining {
		s.inbox.draining = true
		go s.drain()
	}
}

func (s *shadow) drain() {
	for s.runBatch() {
	}
}

// runBatch runs the queued tasks, and reports whether there were any.
func (s *shadow) runBatch() (ran bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inbox.Lock()
	tasks := s.inbox.tasks
	ran = len(tasks) > 0
	s.inbox.tasks = nil
	s.inbox.draining = ran
	s.inbox.Unlock()
	defer func() {
		if value := recover(); value != nil {
			s.rooms.panics.add(s.rooms.cfg.Log, value, "standby copy")
			s.copy = nil
		}
	}()
	if s.copy == nil || !ran {
		return ran
	}
	for _, t := range tasks {
		t(time.Now())
	}
	if !s.stopped {
		s.timer.Reset(time.Until(s.copy.Next()))
	}
	return true
}

// stop ends the following. The copy stays as it is, but for the frames that have already arrived.
func (s *shadow) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
	s.timer.Stop()
	s.rooms.cfg.Mesh.Leave(s.jid, s)
	if s.copy != nil {
		s.copy.Stop()
	}
}

// take returns the copy of a stopped shadow, or nil if it is of no use.
func (s *shadow) take() *replication.Copy {
	s.runBatch()
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.copy
	s.copy = nil
	if taken == nil || !taken.IsUsable() {
		return nil
	}
	return taken
}

func (s *shadow) Claimed(directory.Answer, []byte) {}
func (s *shadow) Unlinked(identity.Name)           {}

func (s *shadow) Holders(nodes []identity.Name) {
	s.post(func(now time.Time) { s.copy.AddHolders(now, nodes) })
}

func (s *shadow) Reachable(nodes []identity.Name) {
	s.post(func(now time.Time) { s.copy.SetReachable(now, nodes) })
}

func (s *shadow) Linked(node identity.Name) {
	s.post(func(now time.Time) { s.copy.LinkUp(now, node) })
}

func (s *shadow) Frame(from identity.Name, f wire.Frame) {
	s.post(func(now time.Time) {
		if err := s.copy.HandleFrame(now, from, f); err != nil {
			s.rooms.cfg.Mesh.Misbehaved(from, err)
		}
	})
}

// inherit opens the room with its shadow's copy, because a participant's node has crashed. Other entrances can afford
// to ask the cluster, which may know better.
func (c *Conference) inherit(now time.Time) {
	s := c.opening.shadow
	c.opening.shadow = nil
	if s == nil {
		return
	}
	copied := s.take()
	if copied == nil {
		return
	}
	holders := copied.Holders()
	copied.Bequeath(now, &c.Room)
	for heir := range part.All[replication.Heir](&c.Room) {
		heir.Inherit(now, copied)
	}
	c.opening.presume(now, slices.DeleteFunc(holders, func(n identity.Name) bool { return c.opening.skipped[n] || !c.Peers.IsReachable(n) }))
	c.holdersChanged(now, c.opening.listed)
	c.connectivity.reachableChanged(now, c.Peers.Reachable())
	c.opening.Tick(now)
}

func (c *Conference) endPresumption(now time.Time) {
	if o := c.opening; part.IsDue(o.presumedUntil, now) {
		o.presumed = nil
		o.presumedUntil = time.Time{}
		c.holdersChanged(now, o.listed)
	}
}
