package node

import (
	"bytes"
	"context"
	"net/netip"
	"testing"

	"github.com/atoll-mesh/atoll/node/mesh/cluster"
)

func TestNodesOfThisReleaseAskByRPC(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		f.found("")
		a, b := f.machines[0], f.machines[1]
		peer := a.cluster.Peers()[0]
		for path, request := range map[string]string{
			cluster.PathNotes: `{"board":{}}`, cluster.PathAccounts: `{"ledger":{}}`, cluster.PathRooms: `{"list_rooms":{}}`,
			cluster.PathSessions: `{"sdp_session":{}}`, cluster.PathProbes: `{"from":"a","probes":[]}`,
		} {
			peer.RPC = false
			want, err := a.cluster.Route(path).Ask(t.Context(), peer, []byte(request))
			if err != nil || len(want) == 0 {
				t.Errorf("%s as a task: %q, %v", path, want, err)
			}
			b.cluster.Route(path).ServeLegacy(func(context.Context, netip.Addr, []byte) []byte { return nil })
			if got, err := a.cluster.Route(path).Ask(t.Context(), a.cluster.Peers()[0], []byte(request)); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: got %q, %v; want %q", path, got, err, want)
			}
		}
	})
}
