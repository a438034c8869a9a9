package mesh

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

type counter int

func (c *counter) Session(identity.Name, wire.Frame) { *c++ }

// Frames with a token or keys, and their replies, are accepted only over the sender's own link.
func TestRelayedFramesOfSessions(t *testing.T) {
	m, taken := &Mesh{}, new(counter)
	m.SetSessions(taken)
	for _, f := range []wire.Frame{wire.SessionQuery{}, wire.SessionProbe{}, wire.SessionReply{}, wire.SessionAdopted{}, wire.SessionsAdopted{}, wire.StandbyRecord{}, wire.StandbyDelta{}, wire.StandbyAck{}, wire.StandbyDelete{}, wire.WarmPath{}, wire.WarmPathState{}} {
		if err := m.handleSessionFrame("another", f, true); err == nil || *taken != 0 {
			t.Errorf("accepted a relayed %T", f)
		}
		if err := m.handleSessionFrame("another", f, false); err != nil || *taken != 1 {
			t.Errorf("%T: %v", f, err)
		}
		*taken = 0
	}
	for _, f := range []wire.Frame{wire.ChannelOpen{}, wire.ChannelOpened{}, wire.ChannelText{}, wire.ChannelClosed{}} {
		if err := m.handleSessionFrame("another", f, true); err != nil || *taken != 1 {
			t.Errorf("a relayed %T: %v", f, err)
		}
		*taken = 0
	}
}
