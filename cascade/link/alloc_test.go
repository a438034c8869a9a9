//go:build linux && !race

package link

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// allocations returns the number of objects allocated so far, by the innermost function outside the standard library.
func allocations() map[string]int64 {
	runtime.GC()
	n, _ := runtime.MemProfile(nil, true)
	records := make([]runtime.MemProfileRecord, 2*n+100)
	n, _ = runtime.MemProfile(records, true)
	counts := make(map[string]int64)
	for _, r := range records[:n] {
		frames := runtime.CallersFrames(r.Stack())
		frame, more := frames.Next()
		for more && !strings.HasPrefix(frame.Function, "github.com/") {
			frame, more = frames.Next()
		}
		if !strings.HasSuffix(frame.File, "_test.go") {
			counts[frame.Function] += r.AllocObjects
		}
	}
	return counts
}

func TestOnlyQUICAllocatesPerPacket(t *testing.T) {
	r := &rig{t: t, secret: identity.NewSecret()}
	arrived := make(chan struct{}, 1)
	for range 3 {
		conn := testconn.ListenUDP(t)
		n := &node{rig: r, key: identity.NewKey(), secret: r.secret, addr: addrPort(conn.LocalAddr())}
		n.sink = func([]byte) { signal(arrived) }
		n.startOn(conn)
		defer n.stop()
		r.nodes = append(r.nodes, n)
	}
	r.mesh(true)
	to, senders := r.nodes[0], r.nodes[1:]
	eventually(t, "media connections", func() bool { return senders[0].report(to).Media && senders[1].report(to).Media })
	const packets = 1200
	name, packet := to.name(), make([]byte, 1250)
	send := func() {
		for i := range packets {
			senders[i%2].e.SendMedia(name, Audio, packet[:[]int{100, 1100, 1250}[i%3]])
			select {
			case <-arrived:
			case <-time.After(time.Second): // a starved link may drop it
			}
		}
	}
	send()
	defer func(rate int) { runtime.MemProfileRate = rate }(runtime.MemProfileRate)
	runtime.MemProfileRate = 1
	before := allocations()
	send()
	var inQUIC int64
	for function, total := range allocations() {
		n := total - before[function]
		switch {
		case strings.Contains(function, "quic-go"):
			inQUIC += n
		case strings.Contains(function, "atoll") && n > packets/4: // pools and queues may still grow
			t.Errorf("%s allocates %d times for %d packets", function, n, packets)
		}
	}
	if inQUIC < packets {
		t.Errorf("the profile shows only %d allocations of quic-go, which copies every datagram", inQUIC)
	}
}
