package edge

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/edge/socket"
)

// waitingSocket receives nothing, and can wait as a socket of Linux does.
type waitingSocket struct {
	socket.Socket
	interrupts chan struct{}
	stop       chan struct{}
	receives   chan struct{} // one for each call of Receive
}

func (s *waitingSocket) Receive(timeout time.Duration) (int, error) {
	s.receives <- struct{}{}
	select {
	case <-time.After(timeout):
		return 0, nil
	case <-s.stop:
		return 0, net.ErrClosed
	}
}

func (s *waitingSocket) Wait(timeout time.Duration) {
	select {
	case <-time.After(timeout):
	case <-s.interrupts:
	case <-s.stop:
	}
}

func (s *waitingSocket) Interrupt()             { signal(s.interrupts) }
func (s *waitingSocket) ReceiveRTCP() int       { return 0 }
func (s *waitingSocket) RTCP() socket.RecvBatch { return nil }
func (s *waitingSocket) Sender() socket.Sender  { return nil }

func TestEdgeWithoutTransportsSkipsTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &Edge{started: time.Now().Add(-time.Minute), stop: make(chan struct{})}
		sock := &waitingSocket{interrupts: make(chan struct{}, 1), stop: e.stop, receives: make(chan struct{}, 1000)}
		e.sock = sock
		e.addShard(sock)
		shard := e.shards[0]
		go shard.reader.run()
		defer close(e.stop)
		receivesWithin := func(d time.Duration) (n int) {
			time.Sleep(d)
			synctest.Wait()
			for ; len(sock.receives) > 0; n++ {
				<-sock.receives
			}
			return n
		}
		if n := receivesWithin(10*maxIdleWait + maxIdleWait/2); n > 11 {
			t.Errorf("an idle reader woke %d times in 10 s", n)
		}

		s := &ICESession{edge: e, shard: shard, closed: true, next: time.Now().Add(time.Hour)}
		s.scheduleTick(time.Now())
		shard.changeMembers(func(m *members) { m.sessions = append(m.sessions, s) })
		receivesWithin(5 * tickInterval)
		s.mu.Lock()
		s.next = time.Now().Add(5 * tickInterval)
		s.scheduleTick(time.Now())
		s.mu.Unlock()
		receivesWithin(4 * tickInterval)
		if n := receivesWithin(2 * tickInterval); n == 0 {
			t.Error("the reader slept through a session's timer")
		}

		shard.changeMembers(func(m *members) { m.sessions = nil })
		receivesWithin(5 * tickInterval)
		shard.changeMembers(func(m *members) { m.transports = append(m.transports, &Transport{edge: e, phase: ended}) })
		if n := receivesWithin(10 * tickInterval); n < 10 {
			t.Errorf("with a transport, the reader woke %d times in 10 ticks", n)
		}
	})
}
