package failover

import (
	"context"
	"errors"
	"fmt"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// maxAttempts bounds the armings at one standby that a client answers and that still fail. Behind TURN, Chromium sometimes never checks the
// holder's pair.
const maxAttempts = 3

// arming is the holder's side of a warm path. It implements [handover.WarmPath].
type arming struct {
	s       *Service
	standby identity.Name
	started uint64 // of the standby's process
	attempt int    // counts from 1
	opened  chan wire.WarmPathState
	valid   chan struct{}

	// The service's lock guards these fields.
	frame     wire.WarmPath   // as last sent
	transport *edge.Transport // nil until the restart has ended
	ufrag     string          // of the transport's ICE session at that time
	isValid   bool
}

// Protect arms a warm path at the node that has been sent a participant's record, unless it has one there. standby is
// empty if no node has a record with keys. Protect does not block. It is called every second, and so repeats an arming
// that was postponed, lost, outdated by an ICE restart, or answered in vain.
func (s *Service) Protect(token, roomJID string, endpoint room.EndpointID, standby identity.Name) {
	s.mu.Lock()
	defer s.mu.Unlock()
	attempt := 1
	if a := s.armings[token]; a != nil {
		switch {
		case a.transport == nil:
			return
		case a.standby != standby || !a.transport.Connected() || a.transport.LocalCredentials().Ufrag != a.ufrag:
		case !a.frame.Armed && a.frame.RemoteUfrag != "" && a.attempt < maxAttempts:
			attempt = a.attempt + 1
		default:
			return
		}
		s.withdraw(a)
	}
	if standby == "" {
		return
	}
	contact := s.cfg.Mesh.Contact(standby)
	if !contact.Alive {
		return
	}
	a := &arming{
		s: s, standby: standby, started: contact.Started, attempt: attempt, opened: make(chan wire.WarmPathState, 1), valid: make(chan struct{}),
		frame: wire.WarmPath{Token: token, RoomJID: roomJID, Endpoint: endpoint},
	}
	s.armings[token] = a
	s.spawn(a.run)
}

// run restarts ICE with the warm path.
func (a *arming) run() {
	s, err := a.s, handover.ErrNotOffered
	transport := s.cfg.Mover.Transport(s.ctx, a.frame.RoomJID, a.frame.Endpoint)
	if transport != nil {
		err = s.cfg.Mover.Restart(a.frame.RoomJID, a.frame.Endpoint, transport, a)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(err, handover.ErrNotOffered) || s.armings[a.frame.Token] != a { // the next Protect tries again
		s.cfg.Log.Debug("a warm path is postponed", "participant", a.frame.Endpoint, "standby", string(a.standby), "reason", err)
		s.forget(a)
		return
	}
	a.transport = transport
	a.ufrag = transport.LocalCredentials().Ufrag
	if err != nil {
		s.cfg.Log.Debug("a participant has no warm path", "participant", a.frame.Endpoint, "reason", err)
		a.sendClose()
		if a.frame.RemoteUfrag != "" { // the client may have left the previous session
			s.cfg.Mover.RestartICEIfSilent(a.frame.RoomJID, a.frame.Endpoint)
		}
		return
	}
	a.frame.Armed = true
	if !s.cfg.Mesh.SendDirect(a.standby, a.frame) {
		s.forget(a)
	}
}

// Open implements [handover.WarmPath].
func (a *arming) Open(ctx context.Context, local edge.Credentials, nomination uint32) (focus.Standby, []wire.Candidate, error) {
	a.s.mu.Lock()
	a.frame.Ufrag = local.Ufrag
	a.frame.Pwd = local.Pwd
	a.frame.Nomination = nomination
	a.s.monitor(a.standby).armings[local.Ufrag] = a
	a.s.cfg.Mesh.SendDirect(a.standby, a.frame)
	a.s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, plan.PrepareTimeout)
	defer cancel()
	select {
	case f := <-a.opened:
		if f.State != wire.PathOpen {
			return focus.Standby{}, nil, fmt.Errorf("open a warm path: %s refuses", a.standby)
		}
		return focus.Standby{Node: string(a.standby), Socket: f.Socket}, f.Candidates, nil
	case <-ctx.Done():
		return focus.Standby{}, nil, fmt.Errorf("open a warm path at %s: %w", a.standby, ctx.Err())
	}
}

// SetRemote implements [handover.WarmPath].
func (a *arming) SetRemote(remote edge.Credentials) {
	a.s.mu.Lock()
	defer a.s.mu.Unlock()
	a.frame.RemoteUfrag = remote.Ufrag
	a.frame.RemotePwd = remote.Pwd
	if a.s.armings[a.frame.Token] == a {
		a.s.cfg.Mesh.SendDirect(a.standby, a.frame)
	}
}

// Valid implements [handover.WarmPath].
func (a *arming) Valid() <-chan struct{} { return a.valid }

func (a *arming) sendClose() {
	a.s.cfg.Mesh.SendDirect(a.standby, wire.WarmPath{Token: a.frame.Token, RoomJID: a.frame.RoomJID, Endpoint: a.frame.Endpoint, Ufrag: a.frame.Ufrag})
}

// handleState handles a standby's report.
func (s *Service) handleState(from identity.Name, f wire.WarmPathState) {
	var a *arming
	if peer := s.peers[from]; peer != nil {
		a = peer.armings[f.Ufrag]
	}
	if a == nil || a.frame.Token != f.Token {
		return
	}
	select {
	case a.opened <- f: // Open reads the first report
	default:
	}
	switch {
	case f.State == wire.PathValid && !a.isValid:
		a.isValid = true
		close(a.valid)
	case f.State == wire.PathYielded && a.frame.Armed:
		s.fence(a)
	case f.State == wire.PathLost && (a.transport == nil || a.frame.Armed): // a failed arming stays, so that Protect decides
		s.forget(a)
	}
}

// withdraw asks the standby to close a path. An armed path is fenced unless the standby confirms that in time.
func (s *Service) withdraw(a *arming) {
	if !a.frame.Armed {
		s.forget(a)
		return
	}
	delete(s.armings, a.frame.Token)
	a.sendClose()
}

// fence keeps a client at this node although its standby may claim it.
func (s *Service) fence(a *arming) {
	s.forget(a)
	if !a.transport.Connected() {
		return
	}
	if !a.frame.Armed { // the client may still resume at the standby
		a.transport.Contest()
		return
	}
	s.stats.Fences++
	a.transport.Fence()
	s.spawn(func() {
		if err := s.cfg.Mover.Restart(a.frame.RoomJID, a.frame.Endpoint, a.transport, nil); err != nil {
			s.cfg.Log.Debug("cannot restart ICE without the standby", "participant", a.frame.Endpoint, "reason", err)
			// If the client hears nothing from here, a reinvitation could arrive late, and end the standby's media.
			if !errors.Is(err, handover.ErrUnanswered) {
				s.cfg.Mover.RestartICEIfSilent(a.frame.RoomJID, a.frame.Endpoint)
			}
		}
	})
}

func (s *Service) forget(a *arming) {
	if s.armings[a.frame.Token] == a {
		delete(s.armings, a.frame.Token)
	}
	if peer := s.peers[a.standby]; peer != nil && peer.armings[a.frame.Ufrag] == a {
		delete(peer.armings, a.frame.Ufrag)
		a.sendClose()
	}
}

// sweepArmings forgets the participants whose media has ended or moved.
func (s *Service) sweepArmings(peer *peer) {
	for _, a := range peer.armings {
		if a.transport != nil && !a.transport.Connected() {
			s.forget(a)
		}
	}
}
