package chaos

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// faultyLog panics when a room logs that a client has ended its media session.
type faultyLog struct{}

func (faultyLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(`msg="session terminated"`)) {
		panic("injected")
	}
	return len(line), nil
}

// TestPanicInOneRoom of a whole node: its clients are told to join again, and the other room loses no packet.
func TestPanicInOneRoom(t *testing.T) {
	testcluster.Run(t, 0, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		m := c.Add("--domain", "localhost")
		m.Log = faultyLog{}
		url := m.Start().WebSocket()
		var all []*participant.Participant
		// call has two join a room, and returns the first and how many of 50 packets the second hears while something happens.
		call := func(room string) (*participant.Participant, func(meanwhile func()) int32) {
			var heard atomic.Int32
			for range 2 {
				p, err := participant.Join(t.Context(), participant.Config{
					URL: url, Domain: "localhost", Room: room, Network: networkOf(c.Outside), SSRCs: ownSSRCs,
					OnRTP: func(*rtp.Header, []byte, time.Time) { heard.Add(1) },
				})
				if err != nil {
					t.Fatal(err)
				}
				all = append(all, p)
			}
			time.Sleep(2 * time.Second)
			speaker, microphone := all[len(all)-2], encoding{ssrc: ownSSRCs.Audio}
			return speaker, func(meanwhile func()) int32 {
				for tick := range uint32(50) {
					if tick == 10 {
						meanwhile()
					}
					if err := speaker.Transport().WriteRTP(microphone.audio(speaker.Endpoint(), tick, true)); err != nil {
						t.Error(err)
					}
					time.Sleep(mediaInterval)
				}
				return heard.Load()
			}
		}
		victim, _ := call("faulty")
		_, speak := call("other")
		terminate := func() {
			victim.Transport().SuppressDTLS() // or its close_notify may end the session before its stanza does
			victim.RestartSession()
		}
		if heard := speak(terminate); heard != 50 {
			t.Errorf("the other room heard %d of 50 packets", heard)
		}
		for _, p := range all[:2] {
			select {
			case <-p.Stream().Failed():
			default:
				t.Error("a stream of the room is left open")
			}
			if err := p.Stream().Resume(t.Context(), url); !errors.Is(err, participant.ErrDenied) {
				t.Errorf("resume: %v", err)
			}
		}
		_, speak = call("faulty")
		if heard := speak(func() {}); heard != 50 {
			t.Errorf("the new room heard %d of 50 packets", heard)
		}

		if _, metrics := c.Fetch(http.MethodGet, m.AdminURL("/metrics"), ""); !strings.Contains(metrics, "\natoll_panics_total 1\n") {
			t.Error("the panic is not counted")
		}
		for _, p := range all {
			p.Abort()
		}
		if err := m.Node.Stop(context.Background()); !errors.Is(err, conference.ErrPanicked) {
			t.Errorf("stop: %v", err)
		}
	})
}
