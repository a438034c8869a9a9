package edge

import (
	"context"
	"errors"
	"runtime/pprof"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/node/edge/socket"
)

const (
	maxShards = 256
	// roomBlock is how many transports of a room share a shard before the room spreads to another.
	roomBlock = 16
)

// Member is a [Receiver] that belongs to a room. The transports of a small room share a shard, so that the copies of a packet leave in
// one system call.
type Member interface{ Room() string }

// shard is one processor's share of the edge.
type shard struct {
	edge    *Edge
	index   int
	members atomic.Pointer[members]
	steered atomic.Bool   // the kernel may send datagrams to its socket
	needed  chan struct{} // wakes a dormant reader
	egress  egress
	inbox   inbox
	waker   *waker
	reader  *reader
	stats   counters

	sock    socket.Socket
	closing sync.RWMutex // keeps Stats away from a closed descriptor
	closed  bool

	// Guarded by the edge's lock.
	rooms  map[string]int // transports by room
	weight int            // sum of roomWeight
}

// members is an immutable list of what a shard owns.
type members struct {
	sessions   []*ICESession
	transports []*Transport
}

// startShards starts up to n shards. There are fewer if the port cannot have so many sockets.
func (e *Edge) startShards(n int) {
	e.addShard(e.sock)
	for len(e.shards) < min(n, maxShards) {
		sock, err := e.sock.Sibling()
		if err != nil {
			if !errors.Is(err, errors.ErrUnsupported) {
				e.log.Warn("media uses fewer cores than it could", "shards", len(e.shards), "err", err)
			}
			break
		}
		e.addShard(sock)
	}
	for _, s := range e.shards {
		s.start("reader", s.reader.run)
		s.start("worker", s.work)
	}
	if len(e.shards) > 1 {
		e.work.Go(e.steer)
	}
}

func (e *Edge) addShard(sock socket.Socket) {
	s := &shard{edge: e, index: len(e.shards), sock: sock, needed: make(chan struct{}, 1), waker: newWaker(e), rooms: make(map[string]int)}
	s.members.Store(new(members))
	s.egress.stats, s.egress.tx = &s.stats, sock.Sender()
	s.inbox.ready = make(chan struct{}, 1)
	s.reader = newReader(s)
	e.shards = append(e.shards, s)
}

// start runs a goroutine under a label, by which a CPU profile tells the shards apart.
func (s *shard) start(role string, run func()) {
	s.edge.work.Go(func() {
		pprof.Do(context.Background(), pprof.Labels("goroutine", role+"-"+strconv.Itoa(s.index)), func(context.Context) { run() })
	})
}

// close sends what is queued, such as close_notify alerts, and frees the socket.
func (s *shard) close() error {
	s.egress.close()
	s.closing.Lock()
	defer s.closing.Unlock()
	s.closed = true
	return s.sock.Close()
}

func (s *shard) socketDrops() uint64 {
	s.closing.RLock()
	defer s.closing.RUnlock()
	if s.closed {
		return 0
	}
	return s.sock.Drops()
}

// place returns the shard for a room's next transport: one where the room has an unfinished block, or else the lightest.
func (e *Edge) place(room string) *shard {
	e.mu.RLock()
	defer e.mu.RUnlock()
	lightest := e.shards[0]
	for _, s := range e.shards {
		if n := s.rooms[room]; 0 < n && n < roomBlock {
			return s
		}
		if s.weight < lightest.weight {
			lightest = s
		}
	}
	return lightest
}

// roomWeight counts a room as at least half a block, because those who will follow its first transport are not here yet.
func roomWeight(transports int) int {
	if transports == 0 {
		return 0
	}
	return max(transports, roomBlock/2)
}

// add makes the shard the owner of t. The caller holds the edge's lock.
func (s *shard) add(t *Transport) {
	s.countRoom(t.room, 1)
	s.changeMembers(func(m *members) { m.transports = append(m.transports, t) })
}

// remove undoes add, if that was called.
func (s *shard) remove(t *Transport) {
	if slices.Contains(s.members.Load().transports, t) {
		s.countRoom(t.room, -1)
		s.changeMembers(func(m *members) { m.transports = without(m.transports, t) })
	}
}

func (s *shard) countRoom(room string, change int) {
	n := s.rooms[room]
	s.weight += roomWeight(n+change) - roomWeight(n)
	s.rooms[room] = n + change
	if n+change == 0 {
		delete(s.rooms, room)
	}
}

// changeMembers publishes a changed copy of the members, which may append to the lists in place. The caller holds the edge's lock.
func (s *shard) changeMembers(change func(*members)) {
	next := *s.members.Load()
	change(&next)
	s.members.Store(&next)
	signal(s.needed)
	signal(s.edge.resteer)
	s.edge.wakeBy(0)
}

func without[T comparable](list []T, gone T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(v T) bool { return v == gone })
}

func (s *shard) isEmpty() bool {
	m := s.members.Load()
	return len(m.sessions)+len(m.transports) == 0
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
