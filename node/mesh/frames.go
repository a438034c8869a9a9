package mesh

import (
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Census learns which rooms the linked nodes hold. Its methods must not call the mesh.
type Census interface {
	Linked(peer identity.Name, hello wire.Hello)
	Unlinked(peer identity.Name)
	Learn(from identity.Name, f wire.Census)
}

// handler implements link.Handler.
type handler struct{ m *Mesh }

func (h handler) LinkUp(peer identity.Name, hello wire.Hello) {
	m := h.m
	m.mu.Lock()
	defer m.mu.Unlock()
	m.linked[peer] = hello
	m.table.Linked(peer, min(hello.Newest, wire.Version))
	m.log.Info("link is up", "peer", string(peer), "region", hello.Region, "build", hello.Build)
	if m.census != nil {
		m.census.Linked(peer, hello)
	}
	m.sendBindings(peer)
	m.sendLatestCheckpoints(peer)
	m.applyEffects(m.client.LinkUp(time.Now(), peer))
	m.reportLink(peer, Room.Linked)
	m.reachStale = true
	m.propagate(time.Now())
}

func (h handler) LinkDown(peer identity.Name, reason error) {
	m := h.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.linked[peer]; !ok {
		return
	}
	delete(m.linked, peer)
	m.table.Unlinked(time.Now(), peer)
	if m.census != nil {
		m.census.Unlinked(peer)
	}
	m.log.Info("link is down", "peer", string(peer), "reason", reason)
	m.reportLink(peer, Room.Unlinked)
	m.reachStale = true
	m.propagate(time.Now())
	if mover := m.mover.Load(); mover != nil {
		(*mover).Unlinked(peer)
	}
}

func (h handler) Liveness(peer identity.Name, s link.State) {
	m := h.m
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, member := m.members[peer]; !member {
		return
	}
	m.dead[peer] = s == link.Dead
	m.measureLinks(now)
	m.updateLiveness(now)
	m.reachStale = true
	m.propagate(now)
}

func (h handler) Frame(peer identity.Name, f wire.Frame) {
	if err := h.m.handleFrame(peer, f, false); err != nil {
		if relayed, ok := errors.AsType[*relayedError](err); ok {
			peer = relayed.origin // the relay does not read what it forwards
		}
		h.m.links.Misbehaved(peer, err)
	}
}

func (h handler) Datagram(peer identity.Name, datagram []byte, arrived time.Time) link.Batcher {
	return h.m.datagrams.handleDatagram(peer, datagram, arrived)
}

// handleFrame handles a frame from a node, which arrived directly or relayed.
func (m *Mesh) handleFrame(from identity.Name, f wire.Frame, relayed bool) error {
	if !m.permits(from, f) {
		return nil // the sender may not know the rule yet
	}
	now := time.Now()
	if name := wire.RoomOf(f); name != "" {
		if h, ok := f.(wire.Holders); ok && h.Stored != 0 {
			m.deliverStored(from, h)
		}
		switch f := f.(type) {
		case wire.RecordRequest:
			if r := m.recorder.Load(); r != nil {
				(*r).Record(from, f)
			}
			return nil
		case wire.Claim, wire.Lease, wire.Release:
			return m.handleDirectoryFrame(now, from, f, m.service.Handle)
		case wire.ClaimAnswer, wire.Holders:
			return m.handleDirectoryFrame(now, from, f, m.client.Handle)
		case wire.Prepare, wire.Prepared, wire.ClientCredentials, wire.PathState,
			wire.Transfer, wire.TransferReply, wire.CancelMove:
			return m.handleMoveFrame(from, f, relayed)
		}
		m.deliver(from, name, f)
		return nil
	}
	switch f := f.(type) {
	case wire.SessionQuery, wire.SessionProbe, wire.SessionReply, wire.SessionAdopted, wire.SessionsAdopted,
		wire.StandbyRecord, wire.StandbyDelta, wire.StandbyAck, wire.StandbyDelete, wire.Offsite,
		wire.WarmPath, wire.WarmPathState, wire.ChannelOpen, wire.ChannelOpened, wire.ChannelText, wire.ChannelClosed:
		return m.handleSessionFrame(from, f, relayed)
	case wire.Checkpoints:
		m.learnCheckpoints(now, from, f)
		return nil
	case wire.Census:
		if m.census != nil && !relayed {
			m.census.Learn(from, f)
		}
		return nil
	case wire.Bindings:
		m.learnBindings(from, f)
		return nil
	case wire.LinkState, wire.LinkChanges:
		return m.learnLinkState(now, from, f, relayed)
	case wire.Relayed:
		if relayed {
			return fmt.Errorf("nested relayed frame")
		}
		return m.handleRelayed(from, f)
	}
	return fmt.Errorf("unexpected frame %T", f)
}

// deliver passes a frame to its room. A digest or a follower's request for a room that this node does not hold is answered with End.
func (m *Mesh) deliver(from identity.Name, name string, f wire.Frame) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e := m.rooms[name]; e != nil {
		m.useFrame(e, from, f)
		e.room.Frame(from, f)
		return
	}
	if wire.AsksHolder(f) {
		m.send(from, wire.Replica{Room: name, Message: room.End{}})
	}
}

// deliverStored passes on the first confirmation of a room's state. Servers repeat it, as after a new link.
func (m *Mesh) deliverStored(from identity.Name, f wire.Holders) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.rooms[f.Room]
	if e != nil && e.stored != f.Stored {
		e.stored = f.Stored
		e.room.Frame(from, f)
	}
}

type directoryHandler func(now time.Time, from identity.Name, f wire.Frame) ([]directory.Effect, error)

func (m *Mesh) handleDirectoryFrame(now time.Time, from identity.Name, f wire.Frame, handle directoryHandler) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	effects, err := handle(now, from, f)
	m.applyEffects(effects)
	if errors.Is(err, directory.ErrFull) { // not the sender's fault
		m.log.Warn("the room directory is full", "peer", string(from))
		return nil
	}
	return err
}
