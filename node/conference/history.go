package conference

import (
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// maxHistoryPeers is how many other nodes are asked for the chat history.
const maxHistoryPeers = 2

// history fetches the chat messages and the attendance from before this node opened the room.
type history struct {
	*env
	muc     *muc.Room
	effects effectSink
	peers   *peers
	opening interface{ isRecent() bool }

	asked []identity.Name
}

// request asks other holders for the history while the conference is new. The request precedes the replica's messages,
// so that the reply is here when the room opens.
func (h *history) request() {
	for _, node := range h.peers.holders {
		if !h.opening.isRecent() || len(h.asked) == maxHistoryPeers {
			return
		}
		if !slices.Contains(h.asked, node) && h.peers.send(node, wire.History{Room: h.jid}) {
			h.asked = append(h.asked, node)
		}
	}
}

func (h *history) handleRequest(now time.Time, from identity.Name) {
	h.peers.send(from, wire.Remembered{Room: h.jid, Past: h.muc.History()})
	if h.peers.version(from) >= wire.ModulesVersion {
		h.peers.send(from, wire.Attendance{Room: h.jid, Attendees: h.muc.Attendees(now)})
	}
}

func (h *history) handleAttendance(now time.Time, from identity.Name, f wire.Attendance) error {
	if !slices.Contains(h.asked, from) {
		return fmt.Errorf("%s sent unrequested attendance", from)
	}
	h.muc.MergeAttendees(now, f.Attendees)
	return nil
}

func (h *history) handleReply(now time.Time, from identity.Name, f wire.Remembered) error {
	if !slices.Contains(h.asked, from) {
		return fmt.Errorf("%s sent unrequested chat history", from)
	}
	h.effects.applyMUC(now, h.muc.MergeHistory(now, f.Past))
	return nil
}
