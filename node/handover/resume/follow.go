package resume

import (
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
)

// noteRoom notes the room of a stored record, unless the participant is alone there. The caller holds s.mu.
func (s *Service) noteRoom(store *standby.Store, t session.Token) {
	p, err := session.Decode(store.Peek(t))
	if err != nil {
		return
	}
	defer p.Wipe()
	if len(p.Occupancy.Others) > 1 {
		s.recordRooms[t.Address] = p.Room
	}
}

// followRooms keeps copies of the records' rooms. A warm path does that too, but no client of a meeting may have one.
func (s *Service) followRooms() {
	wanted := make(map[string]bool, len(s.followed))
	s.mu.Lock()
	for address, jid := range s.recordRooms {
		t := session.Token{Address: address}
		_, isStandby, _ := s.store.Find(t)
		_, isOffsite, _ := s.offsite.Find(t)
		if isStandby || isOffsite {
			wanted[jid] = true
		} else {
			delete(s.recordRooms, address)
		}
	}
	s.mu.Unlock()
	for jid := range wanted {
		if !s.followed[jid] {
			s.cfg.Rooms.StandBy(jid, "", true)
		}
	}
	for jid := range s.followed {
		if !wanted[jid] {
			s.cfg.Rooms.StandBy(jid, "", false)
		}
	}
	s.followed = wanted
}
