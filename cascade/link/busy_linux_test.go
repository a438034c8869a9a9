package link

import (
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// BenchmarkBusyLink sends 100 Mbit/s over loopback, in frames of six packets that differ by a byte. It reports the CPU time of both ends.
func BenchmarkBusyLink(b *testing.B) {
	const framePackets, framePeriod = 6, 550 * time.Microsecond
	r := &rig{t: b, secret: identity.NewSecret()}
	var received atomic.Int64
	for range 2 {
		conn := testconn.ListenUDP(b)
		n := &node{rig: r, key: identity.NewKey(), secret: r.secret, addr: conn.LocalAddr().(*net.UDPAddr).AddrPort()}
		n.sink = func([]byte) { received.Add(1) }
		n.startOn(conn)
		defer n.stop()
		r.nodes = append(r.nodes, n)
	}
	r.mesh(true, true)
	from, to := r.nodes[0], r.nodes[1]
	for !from.report(to).Media {
		time.Sleep(10 * time.Millisecond)
	}
	packet, sent, next := make([]byte, videoPacket), 0, time.Now()
	frame := func() {
		next = next.Add(framePeriod)
		wait := syscall.NsecToTimespec(int64(max(time.Until(next), 0))) // a timer would round up to a millisecond
		_ = syscall.Nanosleep(&wait, nil)
		wire.AppendFlow(packet[:0], wire.Flow{Sub: uint32(1 + sent/framePackets%60)})
		for i := range framePackets {
			from.e.SendMedia(to.name(), Video, packet[:videoPacket-1+i/4])
			sent++
		}
	}
	for range 4000 {
		frame()
	}
	sentBefore, receivedBefore, before := sent, received.Load(), processCPU()
	for b.Loop() {
		frame()
	}
	b.ReportMetric(float64(processCPU()-before)/float64(received.Load()-receivedBefore), "cpu-ns/packet")
	b.ReportMetric(100*float64(received.Load()-receivedBefore)/float64(sent-sentBefore), "%-delivered")
}

func processCPU() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
