package chaos

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/config/watch"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// step changes the secret file at one machine after the other.
func (w *world) step(at []*machine, lines ...string) {
	for _, m := range at {
		m.WriteSecrets(lines...)
		time.Sleep(watch.MaxDelay + time.Second)
	}
}

// wantCluster checks that the machines, and no others, are alive and linked to each other.
func (w *world) wantCluster(all ...*machine) {
	w.T.Helper()
	for _, m := range all {
		var c admin.Cluster
		err := ask(m, "cluster", &c)
		alive := slices.DeleteFunc(c.Members, func(m admin.Member) bool { return m.State != "alive" })
		links := slices.DeleteFunc(c.Links, func(l admin.Link) bool { return !l.Up && !l.Control })
		if err != nil || len(alive) != len(all) || len(links) != len(all)-1 {
			w.errorf("%s has the members %+v and the links %+v, want %d nodes (%v)", m.Name, alive, links, len(all), err)
		}
	}
}

// packetLog holds the packets that arrive, by receiver and source.
type packetLog struct {
	mu      sync.Mutex
	streams map[string][]rtp.Header
}

func (l *packetLog) add(s *session, h *rtp.Header, packet []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p := new(rtp.Packet); p.Unmarshal(packet) == nil && len(p.Payload) > tagOffset && h.PayloadType != payloadRTX && l.streams != nil {
		name := fmt.Sprintf("%s from %s", s.c.name, p.Payload[tagOffset:])
		l.streams[name] = append(l.streams[name], rtp.Header{SequenceNumber: h.SequenceNumber, Timestamp: h.Timestamp})
	}
}

func (l *packetLog) take() (streams map[string][]rtp.Header) {
	l.mu.Lock()
	defer l.mu.Unlock()
	streams, l.streams = l.streams, map[string][]rtp.Header{}
	return streams
}

func TestRotationEvictsANodeAndLosesNoPacket(t *testing.T) {
	tier.Sim(t)
	for seed := range uint64(max(*seedsFlag, 1)) {
		t.Run(fmt.Sprint(seed+1), func(t *testing.T) {
			inCluster(t, seed+1, topology{4, 10 * time.Millisecond, 128 * time.Millisecond}, rotateAndEvict)
		})
	}
}

func rotateAndEvict(w *world) {
	staying, evicted := w.Machines[:3], w.Machines[3]
	old, next := w.Secret, identity.NewSecret().Reveal()
	var packets packetLog
	w.tap = packets.add
	all := w.meeting(staying...)
	for _, s := range all {
		s.c.change(func(i *intent) { i.microphone, i.camera, i.screen = true, true, false })
	}
	time.Sleep(10 * time.Second)
	w.wantCluster(w.Machines...)

	time.Sleep(time.Microsecond) // so that no packet arrives at the very edge of the window
	packets.take()
	began := time.Now()
	w.step(staying, old, next)
	w.wantCluster(w.Machines...)
	w.step(staying, next, old)
	w.step(staying, next)
	time.Sleep(15 * time.Second)
	streams, total := packets.take(), 0
	for name, got := range streams {
		sent := int(time.Since(began) / mediaInterval)
		if strings.HasSuffix(name, "v0") {
			sent /= 2
		}
		for i := 1; i < len(got); i++ {
			if got[i].SequenceNumber != got[i-1].SequenceNumber+1 || got[i].Timestamp-got[i-1].Timestamp != got[1].Timestamp-got[0].Timestamp {
				w.errorf("%s: %+v follows %+v", name, got[i], got[i-1])
				break
			}
		}
		if total += len(got); len(got) != sent {
			w.errorf("%s: %d of %d packets", name, len(got), sent)
		}
	}
	if w.T.Logf("%d packets in %d streams", total, len(streams)); len(streams) != 12 {
		w.errorf("%d streams, want audio and video between three participants", len(streams))
	}
	w.wantCluster(staying...)

	evicted.Stop()
	w.boot(evicted)
	time.Sleep(10 * time.Second)
	w.wantCluster(staying...)
	w.wantCluster(evicted)

	// The first node returns without having known the old secret, and takes over participants who joined under it.
	all = append(all, w.meeting(staying[1])...)
	w.drain(staying[0], time.Second)
	w.boot(staying[0])
	time.Sleep(3 * time.Second)
	w.drain(staying[1], time.Second)
	w.drain(staying[2], 5*time.Second)
	for _, s := range all {
		s.wantListed(all[0], true)
		if err := s.Bridge(map[string]any{"colibriClass": "EndpointMessage", "to": "", "msgPayload": map[string]string{"text": "hello"}}); err != nil {
			s.errorf("has no bridge channel: %v", err)
		}
	}
	time.Sleep(time.Second)
	for _, s := range all {
		if got := int(s.endpointMessages.Load()); got != len(all)-1 || s.audible() < 2 {
			s.errorf("hears %d participants, and has bridge messages from %d", s.audible(), got)
		}
	}
}

func TestNodesRestartBetweenTheStepsOfARotation(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		old, next := w.Secret, identity.NewSecret().Reveal()
		for _, lines := range [][]string{{old, next}, {next, old}, {next}} {
			for _, m := range w.Machines {
				m.Stop()
				m.WriteSecrets(lines...)
				w.boot(m)
				time.Sleep(5 * time.Second)
				w.wantCluster(w.Machines...)
			}
		}
	})
}
