package link

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// download starts a bulk transfer with Reno congestion control along the meeting's path, and returns how many bytes have arrived.
func download(t *testing.T, m *meeting) (received func() uint64, stop func()) {
	t.Helper()
	from, to := newFakeAt(t, m.rig, true, m.from.host, port+1), newFakeAt(t, m.rig, true, m.to.host, port+1)
	listener, err := to.transport.Listen(to.tls("bulk"), serverConfig())
	if err != nil {
		t.Fatal(err)
	}
	sender, err := from.transport.Dial(t.Context(), net.UDPAddrFromAddrPort(to.addr), from.tls("bulk"), clientConfig())
	if err != nil {
		t.Fatal(err)
	}
	var receiver *quic.Conn
	if receiver, err = listener.Accept(t.Context()); err != nil {
		t.Fatal(err)
	}
	go func() {
		stream, err := sender.OpenUniStream()
		for chunk := make([]byte, 64<<10); err == nil; {
			_, err = stream.Write(chunk)
		}
	}()
	go func() {
		if stream, err := receiver.AcceptUniStream(t.Context()); err == nil {
			_, _ = io.Copy(io.Discard, stream)
		}
	}()
	return func() uint64 { return receiver.ConnectionStats().BytesReceived }, func() { from.close(); to.close() }
}

// TestBesideReno shares a bottleneck with a loss-based flow. The lab does the same with the kernel's TCP.
func TestBesideReno(t *testing.T) {
	tier.Sim(t)
	const capacity, demand = 5e6, 9.5e6
	for name, c := range map[string]struct{ queue, meetingAlone, downloadAlone time.Duration }{
		"50ms queue":     {50 * ms, 3 * time.Second, 0},
		"100ms queue":    {100 * ms, 3 * time.Second, 0},
		"500ms queue":    {500 * ms, 3 * time.Second, 0},
		"download first": {100 * ms, 0, 3 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			meet(t, bottleneck(capacity, c.queue), func(t *testing.T, m *meeting) {
				m.adaptive = true
				m.run(c.meetingAlone, demand)
				received, stop := download(t, m)
				time.Sleep(c.downloadAlone)
				m.run(5*time.Second, demand)
				before := received()
				shared := m.run(time.Minute, demand)
				other := 8 * float64(received()-before) / shared.duration.Seconds()
				stop()
				m.settle()
				t.Logf("download %.2f Mbit/s", other/1e6)
				if min(shared.videoBitrate(), other) < capacity/4 {
					t.Error("one of the two has less than a quarter")
				}
			})
		})
	}
}
