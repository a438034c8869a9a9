package mesh

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// LookupTimeout is how long a room waits for the directory and for its other holders, including the time to open links.
const LookupTimeout = 4 * time.Second

// Room is a room at this node. Its methods must not block and must not call back into the mesh.
type Room interface {
	// Claimed is the result of Enter, with the directory's copy of the room state. It is called until the answer is no longer unknown, which
	// may be never.
	Claimed(answer directory.Answer, roomState []byte)
	// Holders reports the room's other holders.
	Holders(nodes []identity.Name)
	// Reachable reports the nodes that are reachable directly or through one relay. It is called when the paths to a
	// node that the room uses have changed, so the list stays true only of those nodes.
	Reachable(nodes []identity.Name)
	// Linked reports that frames can reach a used peer again, and Unlinked that all state shared with it is void.
	Linked(peer identity.Name)
	Unlinked(peer identity.Name)
	// Frame delivers one of the room's frames.
	Frame(from identity.Name, f wire.Frame)
}

// Recorder receives the requests to record a room, which this node need not hold yet. It must not block.
type Recorder interface {
	Record(from identity.Name, f wire.RecordRequest)
}

// SetRecorder sets the receiver of recording requests. Without one they are dropped.
func (m *Mesh) SetRecorder(r Recorder) { m.recorder.Store(&r) }

// entry is a room that this node holds.
type entry struct {
	name    string
	room    Room
	holders []identity.Name
	held    bool
	used    map[identity.Name]bool
	reach   []identity.Name // as last reported
	stored  uint32          // the checksum last confirmed to the room since it called Hold
}

// Enter registers a room at this node and looks it up in the directory.
func (m *Mesh) Enter(name string, r Room) {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	e := &entry{name: name, room: r, used: make(map[identity.Name]bool), reach: m.reachable(name)}
	previous := m.rooms[name]
	if previous != nil { // its Leave is pending, and the claim must not find its lease
		m.applyEffects(m.client.Drop(now, name))
		if previous.room == r { // it only repeats the lookup
			e.used = previous.used
		}
	}
	m.rooms[name] = e
	// This precedes the answer, which may be immediate. A room that sees the other holders as unreachable takes over from them.
	r.Reachable(e.reach)
	m.applyEffects(m.client.Claim(now, name))
}

// Hold registers this node as a holder of the room, or updates the room's state. An urgent update is sent at once.
func (m *Mesh) Hold(name string, incarnation uint64, roomState []byte, urgent bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.rooms[name]
	switch {
	case e == nil:
	case e.held:
		e.stored = 0
		m.applyEffects(m.client.Update(time.Now(), name, roomState, urgent))
	default:
		e.held = true
		effects := m.client.Hold(time.Now(), name, incarnation, roomState)
		m.setHolders(e, m.client.Awaited(name, e.holders))
		m.applyEffects(effects)
	}
}

// Leave unregisters a room that has no participants left at this node.
func (m *Mesh) Leave(name string, r Room) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e := m.rooms[name]; e == nil || e.room != r { // the room has been entered again
		return
	}
	m.applyEffects(m.client.Drop(time.Now(), name))
	delete(m.rooms, name)
}

// ListedHolders returns the holders of a room as this node's own directory server lists them. It asks no other node.
func (m *Mesh) ListedHolders(name string) []identity.Name {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.service.Holders(name)
}

// Send sends a room's frame to a node, through a relay if necessary. It reports whether the frame was queued.
func (m *Mesh) Send(to identity.Name, f wire.Frame) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.rooms[wire.RoomOf(f)]
	if e != nil {
		m.useFrame(e, to, f)
	}
	return m.send(to, f)
}

// RTT returns the RTT to a node, or 0 if it is unknown.
func (m *Mesh) RTT(peer identity.Name) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.table.Own(peer).RTT
}

// applyEffects applies the effects of the directory's engines.
func (m *Mesh) applyEffects(effects []directory.Effect) {
	now := time.Now()
	for len(effects) > 0 {
		e := effects[0]
		effects = effects[1:]
		switch e := e.(type) {
		case directory.Send:
			if e.To == m.self {
				more, err := m.handleLocalFrame(now, e.Frame)
				if err != nil {
					m.log.Error("cannot handle a local directory frame", "error", err)
				}
				effects = append(effects, more...)
			} else {
				m.send(e.To, e.Frame)
			}
		case directory.Claimed:
			if r := m.rooms[e.Room]; r != nil {
				if !r.held { // otherwise its leases name the holders
					m.setHolders(r, e.Holders)
				}
				r.room.Claimed(e.Answer, e.State)
			}
		case directory.HoldersChanged:
			if r := m.rooms[e.Room]; r != nil {
				m.setHolders(r, e.Nodes)
			}
		}
	}
}

// handleLocalFrame passes a frame between this node's own directory client and server.
func (m *Mesh) handleLocalFrame(now time.Time, f wire.Frame) ([]directory.Effect, error) {
	switch f.(type) {
	case wire.ClaimAnswer, wire.Holders:
		return m.client.Handle(now, m.self, f)
	}
	return m.service.Handle(now, m.self, f)
}

func (m *Mesh) setHolders(e *entry, nodes []identity.Name) {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n identity.Name) bool { return n == m.self })
	slices.Sort(nodes)
	if !slices.Equal(nodes, e.holders) {
		e.holders = nodes
		for _, node := range nodes {
			m.use(e, node)
		}
		m.notify(e).Holders(nodes)
	}
}

// Misbehaved counts a protocol violation by a node.
func (m *Mesh) Misbehaved(node identity.Name, reason error) { m.links.Misbehaved(node, reason) }

// Direct reports whether the link to a node is up.
func (m *Mesh) Direct(node identity.Name) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.table.Up(node)
}
