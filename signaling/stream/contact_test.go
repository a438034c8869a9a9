package stream

import (
	"testing"
	"testing/synctest"
	"time"
)

func wantContact(t *testing.T, s *Session, when string, want Contact) {
	t.Helper()
	synctest.Wait()
	if got := s.Probe(); got != want {
		t.Errorf("%s: %+v, want %+v", when, got, want)
	}
}

func TestProbe(t *testing.T) {
	bubble(t, nil, func(t *testing.T, n *network) {
		c := n.dial("").bind()
		token := c.enable()
		s := n.recorder.last()
		wantContact(t, s, "with an open socket", Contact{})
		c.expect(`<r `)
		c.send(ackXML(0))
		wantContact(t, s, "after the answer", Contact{AckedAt: time.Now()})
		c.cut()
		wantContact(t, s, "while suspended", Contact{})
		c = n.dial("?previd=" + token).login()
		c.send(resumeXML(token, 0))
		c.expect(`<resumed `)
		wantContact(t, s, "after a resumption", Contact{ResumedAt: time.Now(), AckedAt: time.Now()})
	})
}

func TestProbeOverBOSH(t *testing.T) {
	bubble(t, nil, func(t *testing.T, n *network) {
		c := n.createBOSH(1).bind()
		s := n.recorder.last()
		time.Sleep(pollGap)
		wantContact(t, s, "without requests", Contact{})
		now := time.Now()
		c.post("", "")
		wantContact(t, s, "after the next", Contact{ResumedAt: now, AckedAt: now})
	})
}
