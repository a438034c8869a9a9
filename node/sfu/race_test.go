package sfu

import (
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// The control side changes everything while goroutines deliver each participant's packets. The test is for the race
// detector, and also shows that no call deadlocks.
func TestConcurrentUse(t *testing.T) {
	tier.Sim(t)
	const clients = 5
	r := newRig(t)
	r.room = NewRoom(Config{})
	var all []*client
	for n := byte(1); n <= clients; n++ {
		all = append(all, r.join(n, 3))
	}
	stop := make(chan struct{})
	var wg sync.WaitGroup
	for _, p := range all {
		// The rig is not safe for concurrent use, so the packets are built in advance.
		var packets [][]byte
		for i := range 400 {
			for l := range 3 {
				packets = append(packets, p.frame(l, i%10 == 0)...)
			}
		}
		media := p.Participant
		nack, err := rtcp.Marshal([]rtcp.Packet{
			&rtcp.ReceiverReport{},
			&rtcp.TransportLayerNack{MediaSSRC: p.down.slots[0].ssrc, Nacks: []rtcp.NackPair{{PacketID: 1, LostPackets: 0xffff}}},
			&rtcp.PictureLossIndication{MediaSSRC: p.down.slots[len(p.down.slots)-1].ssrc},
		})
		if err != nil {
			t.Fatal(err)
		}
		for worker := range 2 {
			wg.Go(func() {
				now := startTime
				for i := worker; ; i += 2 {
					select {
					case <-stop:
						return
					default:
					}
					now = now.Add(time.Millisecond)
					media.RTP(slices.Clone(packets[i%len(packets)]), now)
					if i%7 == 0 {
						media.Tick(now)
					}
					if i%5 == 0 {
						media.RTCP(nack, now)
					}
					if i%50 == 0 {
						media.Counters()
					}
				}
			})
		}
	}
	rnd := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		r.now = r.now.Add(10 * time.Millisecond)
		p := all[rnd.IntN(clients-1)]
		switch rnd.IntN(5) {
		case 0:
			p.setConstraints(rnd.IntN(4)-1, rnd.IntN(3)*360)
		case 1:
			r.apply(r.room.SetSources(r.now, p.id, p.sources(rnd.IntN(4))))
		case 2:
			r.room.Describe(p.id)
			r.room.Report(r.now)
		default:
			r.apply(r.room.Tick(r.now))
		}
	}
	all[clients-1].Export()
	r.apply(r.room.Leave(r.now, all[clients-1].id))
	close(stop)
	wg.Wait()
}

// This test is for the race detector: both sides access a target's mask.
func TestTableGrowsWhileThePacketSideWrites(t *testing.T) {
	s := new(source)
	s.table.Store(&forwardingTable{})
	first := &slot{down: &downlink{p: new(Participant)}}
	s.addTarget(first)
	s.publish()
	var wg sync.WaitGroup
	wg.Go(func() {
		for range 1000 {
			s.forwardLayerNow(first, 1)
		}
	})
	for range 1000 {
		s.addTarget(&slot{down: &downlink{p: new(Participant)}})
		s.publish()
	}
	wg.Wait()
	if got := s.table.Load().targets; len(got) != 1001 || got[0].slot != first || !got[0].layerMask().has(1) {
		t.Errorf("%d targets, the first has mask %b", len(got), got[0].layerMask())
	}
}
