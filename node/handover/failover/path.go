package failover

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/node/handover"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

const (
	// claimTimeout exceeds the longest interval between a browser's receiver reports, 7.5 s.
	claimTimeout = 10 * time.Second
	// suspicionTimeout is how long a client's report of a lost socket counts.
	suspicionTimeout = time.Second
	adoptionTimeout  = 20 * time.Second
)

// path is the standby's side of a warm path.
type path struct {
	holder  identity.Name
	started uint64 // of the holder's process
	session *edge.ICESession

	// The edge's goroutines use these fields.
	awaitsUplink atomic.Bool
	chosen       atomic.Bool // the client has followed the claim, or was watching for it
	wasValid     atomic.Bool
	expired      atomic.Bool // after it was valid

	// The service's lock guards these fields.
	frame          wire.WarmPath // as last received
	watcher        *func(claimed bool)
	unwatchedAt    time.Time
	suspectedUntil time.Time
	claimedAt      time.Time
	taken          bool // the session belongs to the adopted participant
}

// handlePath opens, updates or closes a warm path at its holder's request.
func (s *Service) handlePath(from identity.Name, f wire.WarmPath) {
	p := s.paths[f.Token]
	known := p != nil && p.holder == from && p.frame.Ufrag == f.Ufrag
	switch {
	case known && f.Pwd == "":
		s.closePath(p)
	case known && !p.taken:
		p.frame = f
		p.session.SetRemote(ice.Credentials{Ufrag: f.RemoteUfrag, Pwd: f.RemotePwd})
	case known:
	default:
		asksToOpen := f.Ufrag != "" && f.Pwd != "" && f.RemoteUfrag == ""
		if asksToOpen && s.cfg.Records.HasRecord(f.Token, from) && s.openPath(from, f) {
			return
		}
		s.cfg.Mesh.SendDirect(from, wire.WarmPathState{Token: f.Token, Ufrag: f.Ufrag, State: wire.PathLost})
	}
}

// openPath creates a path, in place of the client's previous one, and reports whether it could.
func (s *Service) openPath(from identity.Name, f wire.WarmPath) bool {
	opened, err := s.cfg.Edge.NewICESession(edge.Credentials{Ufrag: f.Ufrag, Pwd: f.Pwd}, true)
	if err != nil {
		s.cfg.Log.Warn("cannot open a warm path", "peer", string(from), "error", err)
		return false
	}
	if previous := s.paths[f.Token]; previous != nil {
		s.closePath(previous)
	}
	p := &path{holder: from, started: s.cfg.Mesh.Contact(from).Started, session: opened, frame: f}
	s.paths[f.Token], s.monitor(from).paths[p] = p, struct{}{}
	token, ufrag := f.Token, f.Ufrag
	p.session.Redirect(func([]byte) {
		if p.awaitsUplink.CompareAndSwap(true, false) {
			p.chosen.Store(true)
			s.spawn(func() { s.adopt(p, token) })
		}
	})
	p.session.OnEvent(func(e edge.ICEEvent) {
		switch {
		case e == edge.ICEPairValid && !p.wasValid.Swap(true):
			s.cfg.Mesh.SendDirect(from, wire.WarmPathState{Token: token, Ufrag: ufrag, State: wire.PathValid})
		case e == edge.ICEConsentExpired:
			p.expired.Store(p.wasValid.Load()) // arming again would not help a client that cannot reach this node
		}
	})
	s.cfg.Rooms.StandBy(f.RoomJID, f.Endpoint, true)
	s.cfg.Mesh.SendDirect(from, wire.WarmPathState{
		Token: token, Ufrag: ufrag, State: wire.PathOpen, Candidates: handover.Candidates(s.cfg.Edge), Socket: s.cfg.SocketURL(),
	})
	return true
}

// isClaimDue applies the shortest of the lease's delays that the client qualifies for.
func (p *path) isClaimDue(now time.Time, v plan.Verdict) bool {
	watched := v.ClaimWatched && p.watcher != nil
	suspected := v.ClaimSuspected && now.Before(p.suspectedUntil)
	return v.Claim || watched || suspected
}

// checkPath claims the client of a silent holder, and yields it to one that is back.
func (s *Service) checkPath(now time.Time, p *path, holder liveness.Contact, v plan.Verdict) {
	restarted := holder.Started != p.started
	fenced := !restarted && p.watcher == nil && p.unwatchedAt.After(holder.Heard)
	switch {
	case p.taken || !p.frame.Armed:
	case p.claimedAt.IsZero() && v.Claim && fenced:
		s.closePath(p) // the holder has told the client to leave this node, so it lives
	case p.claimedAt.IsZero():
		if restarted || p.isClaimDue(now, v) {
			s.claim(now, p)
		}
	case !restarted && holder.Heard.After(p.claimedAt) || now.Sub(p.claimedAt) >= claimTimeout:
		if p.awaitsUplink.CompareAndSwap(true, false) { // otherwise the client has followed, and adopt decides
			s.closePath(p)
		}
	}
}

func (s *Service) claim(now time.Time, p *path) {
	if !s.cfg.Records.HasRecord(p.frame.Token, p.holder) {
		s.closePath(p)
		return
	}
	s.stats.Claims++
	p.claimedAt = now
	p.chosen.Store(p.watcher != nil)
	p.awaitsUplink.Store(true)
	p.session.Claim(p.frame.Nomination)
	p.notify(true)
}

// IsChosen reports whether a client has answered this node's claim with its uplink, or was watching for it. A client whose holder has given it
// another standby does neither.
func (s *Service) IsChosen(token string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.paths[token]
	return p != nil && p.chosen.Load()
}

// adopt continues a participant whose client has followed the claim.
func (s *Service) adopt(p *path, token string) {
	ctx, cancel := context.WithTimeout(s.ctx, adoptionTimeout)
	defer cancel()
	var err error
	if s.cfg.Records.HasRecord(token, p.holder) { // otherwise the client has resumed elsewhere meanwhile
		if err = s.cfg.Records.Fetch(ctx, token); err != nil {
			s.cfg.Log.Info("cannot take a participant over", "error", err)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.paths[token] == p && (!p.taken || err != nil) {
		p.taken = false // a holder that lives takes the client back
		s.closePath(p)
	}
}

// Take returns the ICE session on which an arriving participant continues, or nil. The caller owns it. v gets its
// credentials, which may be newer than a record. A live holder's client continues there only after a claim.
func (s *Service) Take(v *session.Participant, dead bool) *edge.ICESession {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.paths[v.Stream.ResumeToken]
	if p == nil || p.taken {
		return nil
	}
	p.taken = true // the path keeps the room's replica until the record is gone
	p.awaitsUplink.Store(false)
	p.notify(true)
	m, f, claimed := &v.Media, &p.frame, !p.claimedAt.IsZero()
	if claimed {
		m.Nomination = max(m.Nomination, edge.ClaimNumber(f.Nomination))
	}
	takesOver := dead || claimed
	if !takesOver || len(m.LocalKey) == 0 || !p.session.Ready() {
		p.session.Close()
		return nil
	}
	m.LocalUfrag = f.Ufrag
	m.LocalPwd = f.Pwd
	m.RemoteUfrag = f.RemoteUfrag
	m.RemotePwd = f.RemotePwd
	return p.session
}

func (s *Service) closePath(p *path) {
	delete(s.paths, p.frame.Token)
	delete(s.peers[p.holder].paths, p)
	s.cfg.Rooms.StandBy(p.frame.RoomJID, p.frame.Endpoint, false)
	p.notify(false)
	if p.taken {
		return
	}
	p.awaitsUplink.Store(false)
	p.session.Close()
	state := wire.PathLost
	if !p.claimedAt.IsZero() {
		state = wire.PathYielded
	}
	s.cfg.Mesh.SendDirect(p.holder, wire.WarmPathState{Token: p.frame.Token, Ufrag: p.frame.Ufrag, State: state})
}

// sweepPaths closes the paths that have lost their client or their record.
func (s *Service) sweepPaths(peer *peer) {
	for p := range peer.paths {
		if p.expired.Load() || !s.cfg.Records.HasRecord(p.frame.Token, p.holder) {
			s.closePath(p)
		}
	}
}
