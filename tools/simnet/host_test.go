package simnet

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestStallHoldsPacketsBack(t *testing.T) {
	withNetwork(t, 1, func(t *testing.T, n *Network) {
		stalled, other := n.Host("10.0.0.1"), n.Host("10.0.0.2")
		a, b := listenUDP(t, stalled, ":1"), listenUDP(t, other, ":2")
		stalled.Stall()
		sendTo(t, a, b.LocalAddr(), []byte("out"))
		sendTo(t, b, a.LocalAddr(), []byte("in"))
		if got := append(collect(t, a, time.Second), collect(t, b, time.Second)...); len(got) != 0 {
			t.Errorf("%v arrive during the stall", got)
		}
		stalled.Wake()
		got := append(collect(t, a, time.Second), collect(t, b, time.Second)...)
		if d := cmp.Diff([]arrival{{0, "in", "10.0.0.2:2"}, {0, "out", "10.0.0.1:1"}}, got, cmp.AllowUnexported(arrival{})); d != "" {
			t.Error(d)
		}
	})
}

func TestKillResetsStreams(t *testing.T) {
	withNetwork(t, 1, func(t *testing.T, n *Network) {
		server, client := n.Host("10.0.0.1"), n.Host("10.0.0.2")
		must(server.Listen("tcp", ":80"))
		conn := must(client.Dial("tcp", "10.0.0.1:80"))
		server.Kill()
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("read: %v", err)
		}
		if _, err := client.Dial("tcp", "10.0.0.1:80"); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("dial: %v", err)
		}
		must(server.Listen("tcp", ":80"))
	})
}
