package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// maxRecordAge is how long a record is kept while nothing but media counters change.
const maxRecordAge = 5 * time.Second

// recordMark holds the inputs of a participant's last standby record. Most participants of a large room receive a little
// media and do nothing else, so their records need not be renewed every second.
type recordMark struct {
	at         time.Time
	signalling signallingMark
	seen       []session.Part
	forwarding session.Mark
}

// signallingMark changes with the Jingle session, the ICE credentials and the occupancy, because a stanza accompanies
// each change of those.
type signallingMark struct {
	resumeToken    string
	received, sent uint32 // stanzas
	epoch          room.Epoch
	media          *receiver
}

func markSignalling(p *participant, s *session.Stream) signallingMark {
	return signallingMark{
		resumeToken: s.ResumeToken, received: s.Received, sent: s.Acked + uint32(len(s.Unacked)), epoch: p.owner.Epoch(), media: p.media,
	}
}

// covers reports whether the marked record is still good enough, apart from its forwarding state. m may be nil.
func (m *recordMark) covers(now time.Time, signalling signallingMark, seen []session.Part) bool {
	isRecent := m != nil && now.Sub(m.at) < maxRecordAge
	return isRecent && m.signalling == signalling && slices.Equal(m.seen, seen)
}
