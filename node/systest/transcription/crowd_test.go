package transcription

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestOpenMicrophones has more microphones than the SFU forwards. Captions must not lift that limit.
func TestOpenMicrophones(t *testing.T) {
	tier.Sim(t)
	withServer(t, 2, func(t *testing.T, w *cluster) {
		for n := range 30 {
			w.join(n%2, fmt.Sprint("P", n)).setBackground(nil)
		}
		ann := w.people[0]
		for _, p := range w.people[1:] {
			murmur := slices.Clone(hiss())
			for i := range murmur {
				murmur[i].level = 50
			}
			p.setBackground(murmur)
		}
		forwarded := func() (packets float64) {
			sent := func() (sum float64) {
				for _, m := range w.Machines {
					sum += w.metric(m, `atoll_link_sent_packets_total{class="audio"`) + w.metric(m, `atoll_link_sent_packets_total{class="speaker"`)
				}
				for _, p := range w.people {
					p.seen(func() { sum += float64(p.packets) })
				}
				return sum
			}
			ann.say("1 2 3")
			before := sent()
			ann.say("4 5 6 7 8")
			return sent() - before
		}
		forwarded()
		without := forwarded()
		ann.do("start")
		with := forwarded()
		t.Logf("%v packets without captions, %v with", without, with)
		tier.AtMost("packets forwarded with captions, against without", with/without, 1.01, 1.01).Report(t)
		time.Sleep(settle)
		w.people[1].wantRead("P0", "1 2 3 4 5 6 7 8")
	})
}

// TestSlotChangesHands has more microphones than the SFU has slots, so a speaker gets another's when it begins.
func TestSlotChangesHands(t *testing.T) {
	tier.Sim(t)
	withServer(t, 1, func(t *testing.T, w *cluster) {
		for n := range 54 {
			w.join(0, fmt.Sprint("P", n)).setBackground(nil)
		}
		ann := w.people[0]
		ann.do("start")
		for n, p := range w.people[1:5] {
			time.Sleep(time.Duration(n) * 30 * time.Millisecond)
			p.say("1 2 3")
			time.Sleep(settle)
			all := finals(ann.wantRead(p.name, "1 2 3"))
			if len(all) != 1 || all[0].Duration < 1040 {
				t.Errorf("%s has spoken for 1060 ms, and Ann reads %+v", p.name, all)
			}
		}
	})
}
