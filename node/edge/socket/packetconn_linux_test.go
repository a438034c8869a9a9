package socket

import (
	"net"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// The clients send to several addresses of one machine. Their sockets are connected, so they accept replies from no
// other address.
func TestReplySourceIsRequestDestination(t *testing.T) {
	for network, destinations := range map[string][]string{"udp": {"127.0.0.1", "127.0.0.7", "::1"}, "udp4": {"127.0.0.1", "127.0.0.7"}} {
		conn, err := ListenPacket(network, ":0")
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		var clients []net.Conn
		for _, ip := range destinations {
			client := testconn.DialUDP(t, "udp", &net.UDPAddr{IP: net.ParseIP(ip), Port: conn.LocalAddr().(*net.UDPAddr).Port})
			clients = append(clients, client)
		}
		b := make([]byte, 100)
		conn.SetReadDeadline(time.Now().Add(testTimeout))
		var from []net.Addr
		for i, client := range clients {
			client.Write([]byte{byte(i)})
			_, addr, err := conn.ReadFrom(b)
			if err != nil {
				t.Fatal(err)
			}
			from = append(from, addr)
		}
		for i, client := range clients { // all requests are read before the first reply
			if _, err := conn.WriteTo([]byte{byte(i)}, from[i]); err != nil {
				t.Errorf("%s, %s: %v", network, destinations[i], err)
			}
			client.SetReadDeadline(time.Now().Add(testTimeout))
			if n, err := client.Read(b); n != 1 || b[0] != byte(i) || err != nil {
				t.Errorf("%s, %s: %d bytes, %v", network, destinations[i], n, err)
			}
		}
		plain := clients[0].LocalAddr()
		if _, err := conn.WriteTo([]byte{9}, plain); err != nil {
			t.Errorf("%s: send to an address without a zone: %v", network, err)
		}
		if _, err := conn.WriteTo(nil, &net.TCPAddr{}); err == nil {
			t.Errorf("%s: a TCP address was accepted", network)
		}
	}
}
