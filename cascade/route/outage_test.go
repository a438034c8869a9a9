package route

import (
	"testing"
	"time"
)

// During a link outage, media flows through the third node. It returns when the link recovers, without duplicates.
func TestLinkOutage(t *testing.T) {
	for name, sever := range map[string]func(*mesh){
		"silent": func(m *mesh) { m.cable(0, 1).cut = true },
		"closed": func(m *mesh) { m.kill(0, 1) },
	} {
		m := newMesh(3, 3, func() time.Duration { return 80 * ms })
		for i, s := range m.sites {
			for j := range m.sites {
				if i != j {
					s.local[source(j)] = 360
				}
			}
		}
		gap := func(of, at int, within time.Duration) time.Duration {
			begun, last, longest := m.now, m.now, time.Duration(0)
			for m.now.Sub(begun) < within {
				m.run(step)
				for _, heard := range m.sites[at].received[source(of)] {
					if heard.Equal(m.now) {
						last = m.now
					}
				}
				longest = max(longest, m.now.Sub(last))
			}
			return longest
		}
		m.run(3 * time.Second)
		m.settled()
		sever(m)
		// detection takes 80 ms, and subscribing one RTT of 70 ms
		if got := gap(1, 0, time.Second); got > 240*ms {
			t.Errorf("%s: no media from node 1 at node 0 for %v", name, got)
		}
		m.run(5 * time.Second)
		m.settled()
		m.mend(0, 1)
		if got := gap(1, 0, time.Second); got > 0 {
			t.Errorf("%s: no media from node 1 at node 0 for %v while the link recovers", name, got)
		}
		m.run(15 * time.Second)
		for _, fault := range m.settled() {
			t.Errorf("%s: %s", name, fault)
		}
	}
}
