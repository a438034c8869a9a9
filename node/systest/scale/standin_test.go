//go:build long && linux

package scale

import (
	"cmp"
	"fmt"
	"net/netip"
	"os"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/standin"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// usageWindow is a multiple of the intervals of leases, records, keep-alives and link state.
const usageWindow = 30 * time.Second

// The cases share their stand-ins, which take minutes to start.
func TestScaleStandIns(t *testing.T) {
	n := surround(t, 199)
	t.Run("at rest", func(t *testing.T) { atRest(t, &surrounded{n.Node, t, n.peers}) })
	t.Run("unrelated deaths", func(t *testing.T) { unrelatedDeaths(t, &surrounded{n.Node, t, n.peers}) })
}

// Both nodes run at once, so that the machine's drift affects them alike.
func atRest(t *testing.T, large *surrounded) {
	small := surround(t, 99)
	time.Sleep(usageWindow)
	endSmall := small.measure()
	endLarge := large.measure()
	time.Sleep(2 * usageWindow)
	among99 := endSmall("among 99")
	among199 := endLarge("among 199")
	tier.AtMost("among 199: Mbit/s in", among199.in, 0.6, 0.6).Report(t)
	tier.AtMost("among 199: Mbit/s out", among199.out, 0.6, 0.6).Report(t)
	tier.AtMost("CPU among 199, relative to 99", among199.cpu/among99.cpu, 2.5, 2.5).Report(t)
}

// The farthest region vanishes. It holds none of the rooms, but serves the directory for a seventh of them.
func unrelatedDeaths(t *testing.T, n *surrounded) {
	const events, outages = "atoll_mesh_room_events_total", "atoll_link_outages_total"
	url, _, _ := strings.Cut(n.URL, "?")
	n.openRooms(url, 300)
	allOutages := func() float64 { return n.metric(outages) + float64(n.peers.Outages()) }
	eventsBefore := n.metric(events)
	outagesBefore := allOutages()
	time.Sleep(usageWindow)
	end := n.measure()
	time.Sleep(usageWindow)
	rest := end("300 rooms")

	end = n.measure()
	n.peers.Vanish(standin.RegionSize)
	time.Sleep(usageWindow)
	deaths := end("300 rooms and ten deaths")

	if up := n.metric("atoll_link_up"); up != 199-standin.RegionSize {
		t.Errorf("%v links are up after the deaths", up)
	}
	tier.AtMost("ten deaths: extra CPU seconds", deaths.cpu-rest.cpu, 1.2, 0.3).Report(t)
	tier.AtMost("ten deaths: events in rooms", n.metric(events)-eventsBefore, 0, 0).Report(t)
	if got := allOutages() - outagesBefore; got != standin.RegionSize {
		t.Errorf("%v outages, want one for each of the %d deaths", got, standin.RegionSize)
	}
}

// surrounded is a real node among stand-ins.
type surrounded struct {
	*load.Node
	t     *testing.T
	peers *standin.Cluster
}

// surround returns once all links are up.
func surround(t *testing.T, peers int) *surrounded {
	t.Helper()
	usual := debug.SetGCPercent(300) // the stand-ins have a large heap, and must not starve
	t.Cleanup(func() { debug.SetGCPercent(usual) })
	secret := identity.NewSecret()
	mesh := freeport.Get(t)
	program := cmp.Or(os.Getenv("ATOLL_BINARY"), "../../../bin/atoll")
	process, err := load.StartNode(t.Context(), program, "--mesh", mesh, "--secret", secret.Reveal(), "--region", "r0")
	n := &surrounded{Node: process, t: t}
	n.check(err)
	t.Cleanup(func() {
		n.Kill() // no stand-in could take its participants
		_ = n.Stop()
	})
	n.peers, err = standin.Start(t.Context(), standin.Config{
		Secret: secret, Node: netip.MustParseAddrPort(mesh), Peers: peers, Jitter: 5 * time.Millisecond,
	})
	n.check(err)
	t.Cleanup(func() { n.check(n.peers.Close()) })
	for range 60 {
		time.Sleep(3 * time.Second)
		if n.metric("atoll_link_connected") == float64(peers) {
			return n
		}
	}
	t.Fatalf("%v of %d links are up\n%s", n.metric("atoll_link_connected"), peers, n.Log())
	return nil
}

func (n *surrounded) openRooms(url string, rooms int) {
	joined := make(chan error, rooms)
	for i := range rooms {
		time.Sleep(20 * time.Millisecond)
		go func() {
			cfg := participant.Config{URL: url, Domain: n.Domain, Room: fmt.Sprint("room", i), SignallingOnly: true}
			p, err := participant.Join(n.t.Context(), cfg)
			if err == nil {
				n.t.Cleanup(p.Abort)
			}
			joined <- err
		}()
	}
	for range rooms {
		n.check(<-joined)
	}
}

func (n *surrounded) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *surrounded) metric(name string) float64 {
	exposition, err := n.Get(n.t.Context(), "/metrics")
	n.check(err)
	return sumSeries(n.t, exposition, name)
}

// usage is in CPU seconds and Mbit/s.
type usage struct{ cpu, in, out float64 }

// measure begins a window, and returns the function that ends and logs it.
func (n *surrounded) measure() func(name string) usage {
	_, err := n.Get(n.t.Context(), "/debug/pprof/heap?gc=1") // all windows begin in the same phase of the collector
	n.check(err)
	began := time.Now()
	before, err := load.CPU(n.PID)
	n.check(err)
	n.peers.In.Bytes.Store(0)
	n.peers.Out.Bytes.Store(0)
	n.peers.Out.Datagrams.Store(0)
	return func(name string) usage {
		seconds := time.Since(began).Seconds()
		after, err := load.CPU(n.PID)
		n.check(err)
		memory, err := load.Own(n.PID)
		n.check(err)
		u := usage{
			cpu: (after - before).Seconds(),
			in:  float64(n.peers.In.Bytes.Load()) * 8e-6 / seconds,
			out: float64(n.peers.Out.Bytes.Load()) * 8e-6 / seconds,
		}
		n.t.Logf("%s: %.1f %% of a core, %d MB, %.2f Mbit/s in, %.2f Mbit/s and %.0f datagrams/s out",
			name, 100*u.cpu/seconds, memory>>20, u.in, u.out, float64(n.peers.Out.Datagrams.Load())/seconds)
		return u
	}
}
