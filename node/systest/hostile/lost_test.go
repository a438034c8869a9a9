package hostile

import (
	"strings"
	"testing"
)

// TestLostConnection: who is cut off without a word is told to the others as lost, also to one who opens its channel later.
func TestLostConnection(t *testing.T) { simulate(t, testLostConnection) }

func testLostConnection(t *testing.T, n *served) {
	a, b := n.in("lost"), n.in("lost")
	o := a.offered()
	if got := a.jingle("lost", o.sid, "session-accept", accepting("", "")); got != "" {
		t.Fatal(got)
	}
	told := func(channel *bridged) {
		if got := channel.await("EndpointConnectivityStatusChangeEvent"); !strings.Contains(got, `"endpoint":"`+b.id+`","active":"false"`) {
			t.Errorf("lost is %s", got)
		}
	}
	first := a.channel(o.channel)
	b.Abort()
	told(first)
	_ = first.ws.CloseNow()
	told(a.channel(o.channel))
}
