package socket

import (
	"net"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// Datagrams that wait in the socket together keep their own arrival times.
func TestKernelTimestampsArrivals(t *testing.T) {
	for _, network := range []string{"udp4", "udp6"} {
		conn, err := net.ListenUDP(network, nil)
		if err != nil {
			t.Logf("no %s here: %v", network, err)
			continue
		}
		s, err := openBatch(conn)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		to := &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: conn.LocalAddr().(*net.UDPAddr).Port}
		if network == "udp6" {
			to.IP = net.IPv6loopback
		}
		client := testconn.DialUDP(t, network, to)
		// The kernel starts timestamping some time after the option is set; until then it stamps the time of the read.
		for deadline := time.Now().Add(testTimeout); !stampedOnArrival(t, s, client); {
			if time.Now().After(deadline) {
				t.Fatalf("%s: datagrams are stamped with the time of the read", network)
			}
		}
	}
}

// stampedOnArrival sends two datagrams, then reads them, and reports whether each timestamp precedes the next step.
func stampedOnArrival(t *testing.T, s *batchSocket, client *net.UDPConn) bool {
	t.Helper()
	var after [2]time.Time
	begin := time.Now()
	for i := range after {
		if _, err := client.Write([]byte{byte(i)}); err != nil {
			t.Fatal(err)
		}
		after[i] = time.Now()
	}
	on := true
	for read := 0; read < 2; {
		n, err := s.Receive(testTimeout)
		if err != nil {
			t.Fatal(err)
		}
		for i := range n {
			_, _, _, at, ok := s.media.Datagram(i)
			if !ok || at.IsZero() {
				t.Fatalf("no timestamp, ok %v", ok)
			}
			on = on && !at.Before(begin.Round(0)) && !at.After(after[read].Round(0))
			read++
		}
	}
	return on
}
