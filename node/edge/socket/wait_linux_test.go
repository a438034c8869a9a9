package socket

import (
	"net"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

func TestWaitEnds(t *testing.T) {
	s := openSiblings(t, 1)[0]
	client := testconn.DialUDP(t, "udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: int(s.Addr().Port())})
	causes := map[string]func(){
		"media":     func() { _, _ = client.Write([]byte{0x80, 111}) },
		"RTCP":      func() { _, _ = client.Write([]byte{0x80, 201}) },
		"Interrupt": s.Interrupt,
	}
	for name, cause := range causes {
		for round := range 40 {
			if round%2 == 0 {
				cause()
			}
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				s.Wait(time.Hour)
			}()
			if round%2 == 1 {
				cause()
			}
			select {
			case <-ended:
			case <-time.After(testTimeout):
				t.Fatalf("%s does not end a wait, in round %d", name, round)
			}
			for range 2 { // an interrupt may be left over, and the wait's timer must not be
				if _, err := s.Receive(time.Millisecond); err != nil {
					t.Fatal(err)
				}
			}
			s.ReceiveRTCP()
		}
	}
}

func TestWaitLasts(t *testing.T) {
	const timeout = 5 * time.Millisecond
	s := openSiblings(t, 1)[0]
	s.Interrupt()
	s.Wait(time.Hour)
	begin := time.Now()
	if s.Wait(timeout); time.Since(begin) < timeout {
		t.Errorf("a wait of %v ended after %v", timeout, time.Since(begin))
	}
}
