package bridge

import (
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// fakeDataChannel hands messages over without buffering. A message that starts with a zero byte is binary.
type fakeDataChannel struct {
	in, out chan []byte
	once    sync.Once
	closed  chan struct{}
	reason  string
}

func (d *fakeDataChannel) ReadMessage(limit int) ([]byte, bool, error) {
	select {
	case m := <-d.in:
		if len(m) > limit {
			return nil, false, io.ErrShortBuffer
		}
		return m, m[0] != 0, nil
	case <-d.closed:
		return nil, false, net.ErrClosed
	}
}

func (d *fakeDataChannel) WriteText(m []byte, deadline time.Time) error {
	select {
	case d.out <- m:
		return nil
	case <-time.After(time.Until(deadline)):
		return os.ErrDeadlineExceeded
	case <-d.closed:
		return errors.New("the association is closed")
	}
}

func (d *fakeDataChannel) Close(reason string) {
	d.once.Do(func() { d.reason = reason; close(d.closed) })
}

func TestDataChannelHasTheLimitsOfTheWebSocket(t *testing.T) {
	const hello = `{"colibriClass":"ClientHello"}`
	for name, c := range map[string]struct {
		act            func(*Server, *Channel, *fakeDataChannel)
		reason, closed string
		broken         uint64
	}{
		"too big": {
			func(_ *Server, _ *Channel, d *fakeDataChannel) { d.in <- []byte(strings.Repeat(" ", MaxMessage+1)) },
			"message too big", "message too big", 1,
		},
		"binary": {func(_ *Server, _ *Channel, d *fakeDataChannel) { d.in <- []byte{0} }, "text only", "binary frame", 1},
		"full queue": {
			func(_ *Server, c *Channel, _ *fakeDataChannel) {
				for range 2*queueItems + 1 {
					c.Send(ServerHello{})
				}
			},
			"too slow", errFull.Error(), 1,
		},
		"unread":   {func(_ *Server, c *Channel, _ *fakeDataChannel) { c.Send(ServerHello{}) }, "", "write bridge channel: i/o timeout", 0},
		"shutdown": {func(s *Server, _ *Channel, _ *fakeDataChannel) { s.Close() }, "shutting down", errClosed.Error(), 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, rec := NewServer(Config{Version: "1"}), &recorder{}
				d := &fakeDataChannel{in: make(chan []byte), out: make(chan []byte), closed: make(chan struct{})}
				var serving sync.WaitGroup
				serving.Go(func() { s.ServeDataChannel("c", "05cf9031", d, rec) })
				if got := <-d.out; !strings.Contains(string(got), "ServerHello") {
					t.Errorf("the first message is %s", got)
				}
				time.Sleep(time.Hour) // silence does not end it
				d.in <- []byte(hello)
				synctest.Wait()
				c.act(s, rec.channel, d)
				serving.Wait()
				if diff := cmp.Diff([]string{"opened", "bridge.ClientHello", "closed: " + c.closed}, rec.seen()); diff != "" {
					t.Error(diff)
				}
				if d.reason != c.reason || s.Stats().Broken != c.broken {
					t.Errorf("the client was told %q, %+v", d.reason, s.Stats())
				}
			})
		})
	}
}
