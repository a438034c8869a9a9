package edge

import (
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"
)

func transportsByShard(e *Edge) (counts []int) {
	for _, s := range e.shards {
		counts = append(counts, len(s.members.Load().transports))
	}
	return counts
}

func TestPlacement(t *testing.T) {
	for name, c := range map[string]struct {
		rooms, size int
		want        []int
	}{
		"a small room has one shard":      {1, 16, []int{16, 0, 0, 0, 0, 0, 0, 0}},
		"a larger one has more":           {1, 40, []int{16, 16, 8, 0, 0, 0, 0, 0}},
		"a large one has all, evenly":     {1, 150, []int{19, 19, 19, 19, 19, 19, 18, 18}},
		"rooms that open together spread": {20, 10, []int{30, 30, 30, 30, 20, 20, 20, 20}},
	} {
		t.Run(name, func(t *testing.T) {
			e := listen(t)
			var all []*Transport
			for i := range c.rooms * c.size {
				all = append(all, openTransport(t, e, member{room: strconv.Itoa(i % c.rooms)}))
			}
			if got := transportsByShard(e); !slices.Equal(got, c.want) {
				t.Errorf("the shards own %v, want %v", got, c.want)
			}
			for _, tr := range all {
				tr.Close()
			}
			for _, s := range e.shards {
				if s.weight != 0 || len(s.rooms) != 0 {
					t.Fatalf("shard %d weighs %d with %v", s.index, s.weight, s.rooms)
				}
			}
		})
	}
}

// A transport gets its packets before and after the kernel has learnt its address, and in the end from the reader of its own shard.
func TestClientsReachTheirShard(t *testing.T) {
	e := listen(t)
	var received atomic.Int64
	var reachedOwner atomic.Bool
	var send []func()
	var transports []*Transport
	for i := range 64 {
		tr, conn, up := connectDirectly(t, e, member{forwarder{func([]byte) { received.Add(1) }}, strconv.Itoa(i % 8)})
		seq := uint16(0)
		transports, send = append(transports, tr), append(send, func() {
			seq++
			b, err := up.EncryptRTP(nil, packet(nil, 1, seq), nil)
			if err != nil {
				t.Fatal(err)
			}
			conn.Write(b)
		})
	}
	want := int64(0)
	for _, clients := range []int{64, 24, 8} {
		for _, tr := range transports[clients:] {
			tr.Close()
		}
		for _, f := range send[:clients] {
			f()
		}
		want += int64(clients)
		eventually(t, "every packet arrives", func() bool { return received.Load() == want })
	}
	last := transports[7]
	last.ICESession().setSink(func(_ []byte, _ time.Time, frames *frameTracker) bool {
		reachedOwner.Store(frames == &last.shard.reader.frames)
		return true
	})
	eventually(t, "the owner reads", func() bool { send[7](); return reachedOwner.Load() })
	_, r, c := joinRoom(t, e, "late") // wakes a dormant shard
	c.sendRTP(1, 1)
	r.wait("media", func() bool { return len(r.rtp[1]) > 0 })
}

func joinRoom(t *testing.T, e *Edge, room string) (*Transport, *recorder, *client) {
	t.Helper()
	r, c := newRecorder(t), newClient(t)
	tr := openTransport(t, e, struct {
		*recorder
		Member
	}{r, member{room: room}})
	invite(t, tr, c)
	if err := c.dial(tr, e.Candidates()); err != nil {
		t.Fatal(err)
	}
	r.wait("connected", func() bool { return r.connected })
	return tr, r, c
}

// A receiver that is too slow for its video makes a standing queue. The edge says so, and drops video but no audio.
func TestOverloadedReaderKeepsAudio(t *testing.T) {
	e := listen(t)
	var audio, video atomic.Int64
	_, conn, up := connectDirectly(t, e, forwarder{func(b []byte) {
		if b[1]&0x7f == 111 {
			audio.Add(1)
			return
		}
		video.Add(1)
		time.Sleep(3 * time.Millisecond)
	}})
	sent := int64(0)
	for deadline := time.Now().Add(testTimeout); e.Stats().Shed < 100; sent++ {
		if time.Now().After(deadline) {
			t.Fatalf("%d of %d packets were dropped", e.Stats().Shed, sent)
		}
		for i, payloadType := range []byte{100, 111, 100} {
			plain := packet(nil, uint32(1+i), uint16(sent))
			plain[1] = payloadType
			b, err := up.EncryptRTP(nil, plain, nil)
			if err != nil {
				t.Fatal(err)
			}
			conn.Write(b)
		}
		time.Sleep(time.Millisecond)
	}
	select {
	case <-e.Overloads():
	default:
		t.Error("the overload was not signalled")
	}
	eventually(t, "all audio arrives", func() bool { return audio.Load() == sent })
	eventually(t, "the overload ends", func() bool {
		return !slices.ContainsFunc(e.Load(), func(q QueueLoad) bool { return q.Overloaded })
	})
	if video.Load() == 0 {
		t.Error("no video arrived")
	}
}

func TestSocketDropsAreCounted(t *testing.T) {
	e := listen(t)
	blocked, release := make(chan struct{}), make(chan struct{})
	_, conn, up := connectDirectly(t, e, forwarder{func([]byte) { close(blocked); <-release }})
	defer close(release)
	b, err := up.EncryptRTP(nil, packet(nil, 1, 1), nil)
	if err != nil {
		t.Fatal(err)
	}
	conn.Write(b)
	<-blocked
	flood(conn, 400) // 24 MB
	eventually(t, "drops are counted", func() bool { return e.Stats().SocketDrops > 0 })
}

func flood(conn *net.UDPConn, datagrams int) {
	for range datagrams {
		conn.Write(make([]byte, 60_000))
	}
}
