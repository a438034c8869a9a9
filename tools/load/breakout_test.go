//go:build load

package load_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestBreakoutRooms moves 200 participants at three nodes into 20 breakout rooms and back. All of them have a
// microphone: everybody talks in the breakout rooms, and three participants do in the main room.
func TestBreakoutRooms(t *testing.T) {
	const guests, rooms, rounds = 200, 20, 3
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	c, err := load.StartCluster(ctx, binary(t), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Stop(); err != nil {
			t.Error(err)
		}
	})
	pool, err := udppool.NewPool()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)

	class := make(map[string]*student)
	host := enrol(ctx, t, c.Nodes[0], pool, 0)
	for i := 1; i <= guests; i++ {
		s := enrol(ctx, t, c.Nodes[i%len(c.Nodes)], pool, i)
		class[s.Endpoint()] = s
	}
	request := func(action, attributes string) {
		t.Helper()
		payload := fmt.Sprintf(`<breakout_rooms type="features/breakout-rooms/%s" %s/>`, action, attributes)
		if answer, err := host.Stream().Request(ctx, "breakout."+c.Nodes[0].Domain, "set", payload); err != nil || answer.Attr("type") != "result" {
			t.Fatalf("%s: %v %v", action, err, answer)
		}
	}
	inMain := func(room string) bool { return room == host.RoomJID() }
	awaitAudio(t, class, time.Now(), inMain)
	for i := range rooms {
		request("add", fmt.Sprintf(`subject="group %d"`, i))
	}
	move := func(action string, arrived func(room string) bool, wantRooms int) {
		t.Helper()
		pause(t, 3*time.Second)
		started, spent := time.Now(), cpuTime(t, c)
		request(action, "")
		delays := awaitAudio(t, class, started, arrived)
		t.Logf("%s: audio after %v for the first, %v in the median, %v for the last; the nodes took %v of CPU",
			action, delays[0], delays[guests/2], delays[guests-1], (cpuTime(t, c) - spent).Round(10*time.Millisecond))
		// The nodes and the clients saturate two cores, so this time follows the processor's speed.
		tier.AtMost(action+": s until the last participant has audio", delays[guests-1].Seconds(), 9, 5).Report(t)
		sizes := make(map[string]int)
		for _, s := range class {
			sizes[s.RoomJID()]++
		}
		for room, size := range sizes {
			if size != guests/wantRooms {
				t.Errorf("%s: %s has %d participants, want %d", action, room, size, guests/wantRooms)
			}
		}
	}
	for range rounds {
		move("assign", func(room string) bool { return !inMain(room) }, rooms)
		move("recall", inMain, 1)
	}
}

func cpuTime(t *testing.T, c *load.Cluster) (sum time.Duration) {
	t.Helper()
	for _, node := range c.Nodes {
		spent, err := load.CPU(node.PID)
		if err != nil {
			t.Fatal(err)
		}
		sum += spent
	}
	return sum
}

// student is a participant that follows the moderator's moves.
type student struct {
	*participant.Participant
	beacons  *load.BeaconLog
	lectures bool // it talks in the main room too
}

// WriteRTP drops the packets for which there is no media session.
func (s *student) WriteRTP(packet []byte) error {
	if transport := s.Transport(); transport != nil && (s.lectures || strings.Contains(s.RoomJID(), "@breakout.")) {
		_ = transport.WriteRTP(packet)
	}
	return nil
}

func enrol(ctx context.Context, t *testing.T, node *load.Node, network participant.Network, i int) *student {
	t.Helper()
	s, ssrc := &student{beacons: load.NewBeaconLog(), lectures: i >= 1 && i <= 3}, uint32(1000*(i+1))
	var err error
	s.Participant, err = participant.Join(ctx, participant.Config{
		URL: node.URL, Domain: node.Domain, Room: "class", Name: fmt.Sprint("student ", i), FollowMoves: true,
		SSRCs: participant.SSRCs{Audio: ssrc}, Network: network, OnRTP: s.beacons.RTP,
	})
	if err != nil {
		t.Fatalf("participant %d: %v", i, err)
	}
	talk, stop := context.WithCancel(ctx)
	var talking sync.WaitGroup
	talking.Go(func() { _ = load.NewBeacon(s.Endpoint(), ssrc, 0).Send(talk, s) })
	t.Cleanup(func() {
		stop()
		talking.Wait()
		s.Leave()
	})
	return s
}

// awaitAudio returns, sorted, how long each participant took to hear another one in the room where both have arrived.
func awaitAudio(t *testing.T, class map[string]*student, started time.Time, arrived func(room string) bool) (delays []time.Duration) {
	t.Helper()
	entered, served := make(map[*student]bool), make(map[*student]bool)
	for len(delays) < len(class) {
		if time.Since(started) > 30*time.Second {
			expired, cancel := context.WithCancel(t.Context())
			cancel()
			for _, s := range class {
				if !served[s] {
					t.Logf("%s is in %s, its media: %v, ended %q", s.Endpoint(), s.RoomJID(), s.AwaitMedia(expired), s.State().Ended)
				}
			}
			t.Fatalf("%d participants have arrived and %d have audio, want %d", len(entered), len(served), len(class))
		}
		pause(t, 50*time.Millisecond)
		for _, s := range class {
			for heard := range s.beacons.Take() {
				from := class[strings.TrimSuffix(heard.Source, "-a0")]
				if entered[s] && !served[s] && from != nil && from.RoomJID() == s.RoomJID() {
					served[s], delays = true, append(delays, time.Since(started).Round(10*time.Millisecond))
				}
			}
			if s.InRoom() && arrived(s.RoomJID()) { // from now on, its audio is not from the previous room
				entered[s] = true
			}
		}
	}
	slices.Sort(delays)
	return delays
}
