package link

import (
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// The path has a tunnel with an MTU of 1280 that sends no ICMP errors. Media of every size reaches the peer.
func TestNarrowTunnel(t *testing.T) {
	for name, c := range map[string]struct {
		payload int // largest UDP payload; an MTU of 1280 leaves 1252 with IPv4 and 1232 with IPv6
	}{
		"IPv4":           {1252},
		"IPv6":           {1232},
		"QUIC's minimum": {1200},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 2, func(t *testing.T, r *rig) {
				a, b := r.nodes[0], r.nodes[1]
				r.net.Connect(a.host, b.host, simnet.Link{Delay: 20 * time.Millisecond, MTU: c.payload})
				r.mesh(true)
				r.linked(5*time.Second, a, b)
				within(t, 15*time.Second, "media", func() bool { return a.report(b).Media && b.report(a).Media })
				var want []string
				for size := 1; size <= wire.MaxDatagram; size += 7 {
					datagram := strings.Repeat(string(rune('a'+size%26)), size)
					want = append(want, datagram)
					a.e.SendMedia(b.name(), Video, []byte(datagram))
					time.Sleep(5 * time.Millisecond)
				}
				time.Sleep(time.Second)
				got := b.packets()
				if len(got) != len(want) {
					t.Fatalf("%d datagrams arrived of %d", len(got), len(want))
				}
				for i := range want {
					if got[i] != want[i] {
						t.Errorf("%d bytes became %d", len(want[i]), len(got[i]))
					}
				}
			})
		})
	}
}

// The path passes heartbeats but no QUIC packet, and the dialling node reports that.
func TestMTUBelowQUICMinimum(t *testing.T) {
	simulate(t, 2, func(t *testing.T, r *rig) {
		a, b := r.nodes[0], r.nodes[1]
		r.net.Connect(a.host, b.host, simnet.Link{Delay: 20 * time.Millisecond, MTU: 1100})
		r.mesh(true)
		time.Sleep(2 * time.Minute) // the log has a line a minute, the first from before the first heartbeat
		got := a.report(b)
		if want := "1200-byte packets do not"; !got.Alive || got.Control || !strings.Contains(got.DownReason, want) || !strings.Contains(a.logged(), want) {
			t.Errorf("%+v", got)
		}
		r.net.Connect(a.host, b.host, simnet.Link{Delay: 20 * time.Millisecond})
		r.linked(15*time.Second, a, b)
		time.Sleep(time.Second)
		if got := a.report(b); got.DownReason != "" || !got.Media {
			t.Errorf("%+v", got)
		}
	})
}
