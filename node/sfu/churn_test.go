package sfu

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// Receivers on congested and lossy downlinks NACK earlier packets while participants join, leave and change
// constraints. Every NACK is answered or refused, whatever has happened to the slot.
func TestNACKsDuringChurn(t *testing.T) {
	tier.Sim(t)
	for seed := range uint64(30) {
		r, rnd := newRig(t), rand.New(rand.NewPCG(seed, 0))
		l := newSimDownlink(r.join(9, 1), 100_000<<(seed%6), 30_000)
		l.loss = 0.1 * float64(seed%2)
		l.setConstraints(1, 720)
		for k := range 200 {
			n := byte(1 + rnd.IntN(3))
			switch p, what := r.clients[n], rnd.IntN(16); {
			case p == nil:
				r.join(n, 3).setConstraints(0, 0)
			case what < 2:
				r.apply(r.room.Leave(r.now, p.id))
				delete(r.clients, n)
			case what == 2:
				r.apply(r.room.SetSources(r.now, p.id, p.sources(1 + rnd.IntN(3))[:rnd.IntN(3)]))
			case what < 8:
				r.apply(r.room.SetConstraints(r.now, l.id, Constraints{LastN: rnd.IntN(2), DefaultHeight: 180 << rnd.IntN(3), OnStage: names(p.camera())}))
			}
			for _, n := range r.clientNumbers() {
				if n != l.n {
					r.clients[n].sendCameraFrames(k)
				}
			}
			r.wait(40 * time.Millisecond)
			l.advance(t, r.now)
			l.got = l.got[max(len(l.got)-60, 0):]
			for range min(len(l.got), 4) {
				m := l.got[rnd.IntN(len(l.got))]
				before := l.Counters()
				l.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: m.SSRC, Nacks: []rtcp.NackPair{{PacketID: m.SequenceNumber}}},
					&rtcp.PictureLossIndication{MediaSSRC: m.SSRC})
				if n := l.Counters(); m.codec == VP8 && !m.isRTX && n.Retransmitted+n.RetransmitsRefused == before.Retransmitted+before.RetransmitsRefused {
					t.Fatalf("seed %d, step %d: packet %d was neither retransmitted nor refused", seed, k, m.SequenceNumber)
				}
			}
		}
	}
}
