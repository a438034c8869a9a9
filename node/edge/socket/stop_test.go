package socket

import (
	"errors"
	"net"
	"testing"
	"time"
)

func TestReceiveFailsAfterStop(t *testing.T) {
	conn, err := net.ListenUDP("udp4", nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Open(conn)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if n, err := s.Receive(time.Millisecond); n != 0 || err != nil {
		t.Errorf("%d, %v", n, err)
	}
	s.Stop()
	if _, err := s.Receive(time.Millisecond); !errors.Is(err, net.ErrClosed) {
		t.Errorf("%v, want net.ErrClosed", err)
	}
}
