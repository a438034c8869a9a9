package link

import (
	"errors"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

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
	r.mesh(true)
	from, to := r.nodes[0], r.nodes[1]
	for !from.report(to).Media {
		time.Sleep(10 * time.Millisecond)
	}
	packet, sent, awaitFrame := make([]byte, videoPacket), 0, newMetronome(b, framePeriod)
	frame := func() {
		awaitFrame()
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

// newMetronome returns a function that returns once per period. It waits in the poller, as a node's reader does: a timer would round up to
// a millisecond, and a sleep in the kernel would keep the runtime's monitor thread busy.
func newMetronome(b *testing.B, period time.Duration) (await func()) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		b.Fatal(err)
	}
	file, spec := os.NewFile(uintptr(fd), "timerfd"), unix.NsecToTimespec(int64(period))
	b.Cleanup(func() { _ = file.Close() })
	raw, err := file.SyscallConn()
	if err = errors.Join(err, unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Interval: spec, Value: spec}, nil)); err != nil {
		b.Fatal(err)
	}
	var due uint64
	read := func(fd uintptr) bool {
		_, _, errno := unix.RawSyscall(unix.SYS_READ, fd, uintptr(unsafe.Pointer(&due)), unsafe.Sizeof(due))
		return errno == 0
	}
	return func() {
		if due == 0 {
			_ = raw.Read(read) // the file stays open
		}
		due--
	}
}

func processCPU() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
