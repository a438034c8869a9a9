package stream

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
)

// The ledger keeps what was sent after the last acknowledgement, across the wrap of the counter.
func TestLedger(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		start := rapid.SampledFrom([]uint32{0, 1, 1<<32 - 3}).Draw(t, "start")
		l := ledger{enabled: true, acked: start, received: start, weight: newWeight(Limits{}.orDefault(), newReserve(0))}
		var model []byte // of what was sent and not acknowledged, the first byte
		received := start
		next := byte(0)
		t.Repeat(map[string]func(*rapid.T){
			"give": func(*rapid.T) {
				l.give([]byte{next, 0})
				model = append(model, next)
				next++
			},
			"take": func(*rapid.T) { l.take(); received++ },
			"acknowledge": func(t *rapid.T) {
				n := rapid.IntRange(0, len(model)).Draw(t, "n")
				if err := l.acknowledge(l.acked + uint32(n)); err != nil {
					t.Fatal(err)
				}
				model = model[n:]
			},
			"acknowledge too much": func(t *rapid.T) {
				n := rapid.IntRange(1, 1000).Draw(t, "n")
				before := l.acked
				if err := l.acknowledge(l.acked + uint32(len(model)+n)); err == nil {
					t.Fatal("accepted")
				}
				if err := l.acknowledge(l.acked - uint32(n)); err == nil {
					t.Fatal("went down")
				}
				if l.acked != before {
					t.Fatal("changed")
				}
			},
			"": func(t *rapid.T) {
				if l.received != received || len(l.unacked) != len(model) || l.weight.bytes != 2*len(model) {
					t.Fatalf("received %d, %d unacked with %d bytes; want %d, %d", l.received, len(l.unacked), l.weight.bytes, received, len(model))
				}
				for i, xml := range l.unacked {
					if xml[0] != model[i] {
						t.Fatalf("unacked %d is %d, want %d", i, xml[0], model[i])
					}
				}
			},
		})
	})
}

// TestTheRestIsAcknowledged: of a client that hears little, what it has heard is not kept for ever, and it is asked for that once.
func TestTheRestIsAcknowledged(t *testing.T) {
	bubble(t, nil, func(t *testing.T, n *network) {
		c := n.dial("").bind()
		c.enable()
		s := n.recorder.last()
		s.Send([]byte(`<message xmlns="jabber:client"/>`))
		c.expect(`<message `)
		time.Sleep(30 * time.Second)
		c.expect(`<r xmlns="urn:xmpp:sm:3"/>`)
		c.send(`<a xmlns="urn:xmpp:sm:3" h="1"/>`)
		synctest.Wait()
		if v, _ := s.Snapshot(); v.Acked != 1 || len(v.Unacked) != 0 {
			t.Errorf("%d stanzas are kept", len(v.Unacked))
		}
		var more atomic.Int32
		go func() {
			for _, _, err := c.ws.Read(t.Context()); err == nil; _, _, err = c.ws.Read(t.Context()) {
				more.Add(1)
			}
		}()
		time.Sleep(5 * time.Minute)
		if n := more.Load(); n != 0 {
			t.Errorf("asked %d times more", n)
		}
		c.cut()
	})
}

// A snapshot can be older than what the client has been told by the time that it guards the session.
func TestCounterNeverDecreases(t *testing.T) {
	for name, tell := range map[string]func(*ledger) []byte{
		"a":       (*ledger).ackFrame,
		"resumed": func(l *ledger) []byte { return l.resumedFrame("token") },
	} {
		for _, snapshot := range []uint32{4, 1<<32 - 1} {
			l := ledger{enabled: true, received: snapshot}
			l.take()
			tell(&l)
			l.guard(snapshot)
			l.take()
			if got, want := string(l.ackFrame()), fmt.Sprintf(`h="%d"`, snapshot+1); !strings.Contains(got, want) || !l.owed {
				t.Errorf("after <%s %s/>: %s, owed: %t", name, want, got, l.owed)
			}
		}
	}
}
