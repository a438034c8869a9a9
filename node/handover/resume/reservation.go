package resume

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// reserve returns the frames of a record once its SRTP indices are reserved for the standby. If that fails, it wipes the frames and postpones
// the record. The caller holds s.mu.
func (s *Service) reserve(now time.Time, p *standbyRecord, frames []wire.Frame) []wire.Frame {
	if len(frames) == 0 || s.shared.reserve(now, p) {
		return frames
	}
	wipeFrames(frames)
	p.replicator.Wipe()
	p.postponed = true
	return nil
}

// erase returns the frames that take a record back from its standby. The caller holds s.mu.
func (s *Service) erase(now time.Time, p *standbyRecord) []wire.Frame {
	p.ceilings = session.Ceilings{}
	return append(s.reserve(now, p, p.replicator.Erase()), wire.StandbyDelete{Token: p.token})
}

// KeysArePinned reports whether a participant's keys must not move to another node, because SRTP indices are reserved for a standby that is
// unreachable. The other node would not know the ceilings.
func (s *Service) KeysArePinned(endpoint room.EndpointID) bool {
	members := s.members()
	return slices.ContainsFunc(s.shared.standbys(endpoint), func(node identity.Name) bool {
		return !isPresent(members, node) && !slices.Contains(s.departed(), node)
	})
}
