package mesh

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// LookupTimeout is how long a room waits for the directory and for its other holders, links that must be opened included.
const LookupTimeout = 4 * time.Second

// Room is a room at this node. Its methods must not block and must not call back into the mesh.
type Room interface {
	// Claimed answers Enter, with the room's header as far as the directory has it. It is called until the answer is no longer
	// unknown, which may be never.
	Claimed(answer directory.Answer, roomState []byte)
	// Holders tells which other nodes hold the room.
	Holders(nodes []identity.Name)
	// Reachable tells which nodes can be reached, directly or over one other. It is called whenever ways to them may have changed.
	Reachable(nodes []identity.Name)
	// Linked tells that frames to the peer arrive from now on, Unlinked that what was agreed with it is void.
	Linked(peer identity.Name)
	Unlinked(peer identity.Name)
	// Frame brings a frame that is about the room.
	Frame(from identity.Name, f wire.Frame)
}

// Recorder takes the requests to record a room, which this node need not hold yet. It must not block.
type Recorder interface {
	Record(from identity.Name, f wire.RecordRequest)
}

// SetRecorder says who takes these requests. Without one they are dropped.
func (m *Mesh) SetRecorder(r Recorder) { m.recorder.Store(&r) }

// entry is a room that this node holds.
type entry struct {
	room    Room
	holders []identity.Name
	held    bool
}

// Enter says that somebody at this node wants into the room. The room is looked up in the directory.
func (m *Mesh) Enter(name string, r Room) {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.rooms[name] != nil { // its Leave is on the way: nothing of it is to be found by the claim
		m.applyEffects(m.client.Drop(now, name))
	}
	m.rooms[name] = &entry{room: r}
	// Before the answer, which may come at once: who does not know that the others can be reached takes their place.
	r.Reachable(m.reachable(now, name))
	for peer := range m.linked {
		r.Linked(peer)
	}
	m.applyEffects(m.client.Claim(now, name))
}

// Hold says that this node holds the room from now on, and what its header is. An urgent header is sent at once.
func (m *Mesh) Hold(name string, incarnation uint64, roomState []byte, urgent bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.rooms[name]
	switch {
	case e == nil:
	case e.held:
		m.applyEffects(m.client.Update(time.Now(), name, roomState, urgent))
	default:
		e.held = true
		m.applyEffects(m.client.Hold(time.Now(), name, incarnation, roomState))
	}
}

// Leave says that nobody at this node is in the room any more.
func (m *Mesh) Leave(name string, r Room) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e := m.rooms[name]; e == nil || e.room != r { // it was entered anew meanwhile
		return
	}
	m.applyEffects(m.client.Drop(time.Now(), name))
	delete(m.rooms, name)
}

// Send sends a frame that is about the room to a node, over another when it must. It reports whether it is on its way.
func (m *Mesh) Send(to identity.Name, f wire.Frame) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.send(to, f)
}

// RTT returns the round trip to a node, 0 when it is not known.
func (m *Mesh) RTT(peer identity.Name) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.rtt[peer]
}

// applyEffects carries out what the directory's engines want.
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

// handleLocalFrame gives a frame that the node sends to itself to the other half of the directory.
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
		e.room.Holders(nodes)
	}
}

// Misbehaved notes that a node sent what it may not.
func (m *Mesh) Misbehaved(node identity.Name, reason error) { m.links.Misbehaved(node, reason) }

// Direct reports whether the link to a node is up.
func (m *Mesh) Direct(node identity.Name) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.table.Up(node)
}
