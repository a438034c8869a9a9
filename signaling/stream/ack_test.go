package stream

import (
	"bytes"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// ackWatch counts the calls that AfterAck makes.
type ackWatch struct {
	*testing.T
	calls atomic.Int32
}

func (w *ackWatch) await(s *Session, id string) {
	s.AfterAck(func(xml []byte) bool { return bytes.Contains(xml, []byte(`id="`+id+`"`)) }, func() { w.calls.Add(1) })
}

func (w *ackWatch) want(calls int32, when string) {
	w.Helper()
	synctest.Wait()
	if got := w.calls.Load(); got != calls {
		w.Errorf("%d calls %s, want %d", got, when, calls)
	}
}

func TestAfterAck(t *testing.T) {
	bubble(t, nil, func(t *testing.T, n *network) {
		c := n.dial("").bind()
		token := c.enable()
		s, w := n.recorder.last(), &ackWatch{T: t}
		for _, id := range []string{"a", "b", "c"} {
			s.Send(toClient(id))
		}
		w.await(s, "b")
		w.await(s, "a")
		c.expect(`id="a"`, `id="b"`, `id="c"`, `<r `)
		c.send(ackXML(1))
		w.want(0, "before the later of two stanzas is acknowledged")
		c.send(ackXML(2))
		w.want(1, "after it")
		w.await(s, "b")
		c.send(ackXML(3))
		w.want(1, "for a stanza that the client had")

		c.cut()
		synctest.Wait()
		s.Send(toClient("d"))
		w.await(s, "d")
		c = n.dial("?previd=" + token).login()
		c.send(resumeXML(token, 3))
		c.expect(`<resumed `, `id="d"`, `<r `)
		w.want(1, "at the resumption")
		c.send(ackXML(4))
		w.want(2, "once the retransmission is acknowledged")
	})
}

func TestAfterAckOverBOSH(t *testing.T) {
	bubble(t, nil, func(t *testing.T, n *network) {
		c := n.createBOSH(1).bind()
		s, w := n.recorder.last(), &ackWatch{T: t}
		s.Send(toClient("a"))
		w.await(s, "a")
		c.expect("", "", `id="a"`)
		w.want(0, "when the response has been sent")
		c.post("", "")
		c.post("", "")
		w.want(1, "after the next requests")
	})
}
