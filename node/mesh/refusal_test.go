package mesh

import (
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

func TestRefusedNodeIsUnreachableDespiteARoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1)
		defer network.Close()
		defer time.Sleep(10 * time.Second) // for memberlist's probes
		secret := identity.NewSecret()
		var nodes []*Mesh
		for i := range 3 {
			host := network.Host(fmt.Sprint("10.0.0.", i+1))
			m, err := Start(Config{
				Network: simnet.Sockets{Host: host}, Host: host.Addr().String(), Port: 7946, Join: []string{"10.0.0.1"},
				Key: identity.NewKey(), Keyring: identity.NewKeyring(secret), Advertise: []netip.Addr{host.Addr()},
				Log: slog.New(slog.DiscardHandler),
			})
			if err != nil {
				t.Fatal(err)
			}
			defer m.Close()
			nodes = append(nodes, m)
		}
		time.Sleep(5 * time.Second)
		now, peer, old := nodes[0], nodes[1], nodes[2]
		now.onRefused([]member.Refusal{{Member: member.Member{Name: old.self}}})
		if got := now.View().Reachable; !slices.Equal(got, []identity.Name{peer.self}) {
			t.Errorf("reachable: %v", got)
		}
		if now.Send(old.self, wire.HistoryRequest{Room: "r"}) {
			t.Error("a frame was sent")
		}
	})
}
