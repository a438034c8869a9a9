package failover

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

const testToken = "token"

// fakeNode has every record. Its peers are alive, so the service claims nobody by itself.
type fakeNode struct {
	Mesh
	Records
}

func (fakeNode) SendDirect(identity.Name, wire.Frame) bool { return true }
func (fakeNode) Suspect(identity.Name)                     {}
func (fakeNode) Contact(identity.Name) liveness.Contact    { return liveness.Contact{Alive: true} }
func (fakeNode) HasRecord(string, identity.Name) bool      { return true }
func (fakeNode) StandBy(string, room.EndpointID, bool)     {}

// newStandby returns a service with an armed path for testToken.
func newStandby(t *testing.T) *Service {
	t.Helper()
	e, err := edge.Listen(edge.Config{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	s := New(Config{Mesh: fakeNode{}, Edge: e, Records: fakeNode{}, Rooms: fakeNode{}, SocketURL: func() string { return "" }})
	t.Cleanup(s.Close)
	s.Session("holder", wire.WarmPath{Token: testToken, Ufrag: "ufrag", Pwd: "passwordpasswordpassword", Armed: true})
	return s
}

func checkSilentHolder(s *Service, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checkPath(now, s.paths[testToken], liveness.Contact{}, plan.Verdict{Claim: true})
}

func TestWatcherHasChosenItsStandbyWhileTheClaimLasts(t *testing.T) {
	for _, watches := range []bool{false, true} {
		s := newStandby(t)
		if watches {
			s.Watch(testToken, func(bool) {})
		}
		if s.IsChosen(testToken) {
			t.Error("the standby is chosen before its claim")
		}
		claimedAt := time.Now().Add(time.Hour) // beyond the service's own checks
		checkSilentHolder(s, claimedAt)
		checkSilentHolder(s, claimedAt.Add(9*time.Second))
		if s.IsChosen(testToken) != watches {
			t.Errorf("the client watches: %t; the standby is chosen: %t", watches, s.IsChosen(testToken))
		}
		checkSilentHolder(s, claimedAt.Add(10*time.Second))
		if s.IsChosen(testToken) || s.Stats().Paths != 0 {
			t.Error("the claim lasts longer than 10 s")
		}
	}
}
