package socket

import (
	"errors"
	"math/rand/v2"
	"net"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// Receive keeps the socket armed and the timer set from one call to the next. In whatever state the last call left them, a datagram ends
// the next, and so does its timeout, which is not cut short.
func TestReceiveMissesNoEvent(t *testing.T) {
	s := openSiblings(t, 1)[0]
	client := testconn.DialUDP(t, "udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: int(s.Addr().Port())})
	send := func() { _, _ = client.Write([]byte{0x80, 111}) }
	watchdog := time.AfterFunc(testTimeout, s.Stop)
	defer watchdog.Stop()
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 600 {
		watchdog.Reset(testTimeout)
		timeout, want := time.Hour, 1
		switch random.IntN(3) {
		case 0:
			send()
		case 1:
			time.AfterFunc(time.Duration(random.IntN(200))*time.Microsecond, send)
		default:
			timeout, want = time.Duration(random.IntN(300))*time.Microsecond, 0
		}
		begin := time.Now()
		if n, err := s.Receive(timeout); n != want || err != nil || n == 0 && time.Since(begin) < timeout {
			t.Fatalf("round %d: %d datagrams after %v of %v, want %d: %v", round, n, time.Since(begin), timeout, want, err)
		}
	}
}

// An armed socket saves an idle reader two system calls per wake-up, but lets every datagram of a busy one wake another thread.
func TestSocketIsDisarmedOnlyWhileTheReaderIsBusy(t *testing.T) {
	s := openSiblings(t, 1)[0].(*batchSocket)
	client := testconn.DialUDP(t, "udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: int(s.Addr().Port())})
	idle := func() {
		for !s.waited { // the thread may stall for the whole timeout
			_, _ = s.Receive(time.Millisecond)
		}
		s.waited = false
	}
	if idle(); !s.armed {
		t.Error("an idle reader has disarmed its socket")
	}
	_, _ = client.Write([]byte{0x80, 111})
	if _, err := unix.Poll([]unix.PollFd{{Fd: int32(s.fd), Events: unix.POLLIN}}, int(testTimeout.Milliseconds())); err != nil && !errors.Is(err, unix.EINTR) {
		t.Fatal(err)
	}
	if n, _ := s.Receive(testTimeout); n != 1 || s.armed {
		t.Errorf("after %d datagrams that were waiting, the socket is armed: %v", n, s.armed)
	}
	idle()
	if idle(); !s.armed {
		t.Error("the socket stays disarmed")
	}
}
