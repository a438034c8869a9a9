package ice

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/pion/stun/v4"
)

func TestRenominationCarriesItsNumber(t *testing.T) {
	w := newWorld(t, 1)
	w.connect()
	w.server.Renominate(w.now, 7)
	var numbers []uint32
	datagrams, _ := w.server.Drain()
	for _, d := range datagrams {
		m := &stun.Message{Raw: d.Data}
		if err := m.Decode(); err != nil {
			t.Fatal(err)
		}
		if v, err := m.Get(attrNomination); err == nil && m.Contains(stun.AttrUseCandidate) {
			numbers = append(numbers, binary.BigEndian.Uint32(v))
		}
	}
	if !slices.Equal(numbers, []uint32{7}) {
		t.Errorf("nominated with %v, want once with 7", numbers)
	}
}

// The best pair led through a relay at the node that has died.
func TestRenominationPrefersAPairThatResponds(t *testing.T) {
	w := newWorld(t, 1)
	w.server.SetMode(w.now, Mode{Answer: true, Check: true})
	w.gather(clientAddr)
	w.server.SetRemote(w.now, clientCreds)
	w.run(time.Second, nil)
	dead := w.server.addPair(w.now, CandidatePair{netip.MustParseAddrPort("192.0.2.99:9"), serverAddr.Addr()}, clientCreds.Ufrag)
	dead.valid, dead.lastResponse, dead.priority = true, w.now, 1<<31-1
	start := w.now
	w.server.Renominate(w.now, 2)
	w.run(10*time.Second, func() bool { return w.selected() == clientAddr })
	if d := w.now.Sub(start); d > 4*w.delay+fastInterval {
		t.Errorf("selected after %v, want two round trips", d)
	}
}

func TestSlowChecksKeepAPairAlive(t *testing.T) {
	w := newWorld(t, 1)
	w.server.SetMode(w.now, Mode{Answer: true, Check: true, Slow: true})
	w.gather(clientAddr)
	w.server.SetRemote(w.now, clientCreds)
	w.run(time.Second, nil)
	responses := map[time.Time]bool{}
	lapsed := w.run(time.Minute, func() bool {
		responses[w.server.pairs[0].lastResponse] = true
		return !w.server.HasLivePair(w.now)
	})
	if lapsed || len(responses) > 9 {
		t.Errorf("%d checks in a minute, want about 6; the pair lapsed: %v", len(responses), lapsed)
	}
}
