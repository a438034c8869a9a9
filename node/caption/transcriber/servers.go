package transcriber

import (
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
)

// announceInterval repairs a lost announcement, and informs a node that has opened the room anew.
const announceInterval = 2 * time.Second

type announcement struct {
	wire.SpeechServer
	at time.Time
}

// servers knows which of the room's other nodes have a speech server, and tells them of this node's.
type servers struct {
	peers   *part.Peers
	heard   map[identity.Name]announcement
	version int // grows with each announcement that says something new

	own  wire.SpeechServer
	told map[identity.Name]bool // since the last round
	due  time.Time              // of the next round; zero while this node is silent
}

func (s *servers) handle(now time.Time, from identity.Name, f wire.SpeechServer) {
	if s.heard[from].SpeechServer != f {
		s.version++
	}
	s.heard[from] = announcement{f, now}
}

// tick announces own if it is of interest or has changed.
func (s *servers) tick(now time.Time, own wire.SpeechServer, isOfInterest bool) {
	// An announcement may arrive before the directory lists its sender.
	maps.DeleteFunc(s.heard, func(node identity.Name, a announcement) bool {
		return !s.peers.IsHolder(node) && now.Sub(a.at) > announceInterval
	})
	hasChanged := own != s.own
	s.own = own
	if hasChanged || !now.Before(s.due) {
		clear(s.told)
		s.due = time.Time{}
	}
	if !isOfInterest && !hasChanged {
		return
	}
	for _, node := range s.peers.Holders {
		if !s.told[node] {
			s.told[node] = s.peers.Send(node, own)
		}
		s.due = part.Earliest(s.due, now.Add(announceInterval))
	}
}

func (s *servers) hasAny() bool {
	for node, a := range s.heard {
		if a.Named && s.peers.IsHolder(node) {
			return true
		}
	}
	return s.own.Named
}
