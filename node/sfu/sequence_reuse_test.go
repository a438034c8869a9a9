package sfu

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"pgregory.net/rapid"
)

// Whatever happens in a room, a receiver never gets two packets with the same SSRC and sequence number, which with
// AES-GCM would reveal its key. Sequence numbers stay far from a full cycle here, so equal numbers mean equal SRTP
// indices.
func TestSequenceNumbersAreNeverReused(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newRig(t)
		clients := []*client{r.join(1, 3), r.join(2, 1), r.join(3, 2)}
		seen := map[string][]byte{}
		check := func(p *client) {
			p.egress.mu.Lock()
			defer p.egress.mu.Unlock()
			for _, b := range p.egress.rtp {
				key := fmt.Sprintf("%d %x %x", p.n, b[8:12], b[2:4])
				if old, ok := seen[key]; ok {
					rt.Fatalf("participant %d got SSRC and number %s twice, equal: %v", p.n, key, bytes.Equal(old, b))
				}
				seen[key] = b
			}
			p.egress.rtp = nil
		}
		var kept [][]byte
		for range rapid.IntRange(20, 150).Draw(rt, "steps") {
			p := clients[rapid.IntRange(0, len(clients)-1).Draw(rt, "who")]
			layer := rapid.IntRange(0, 2).Draw(rt, "layer")
			switch rapid.IntRange(0, 11).Draw(rt, "what") {
			case 0:
				p.setConstraints(rapid.IntRange(-1, 2).Draw(rt, "lastN"), rapid.SampledFrom([]int{0, 180, 360, 720}).Draw(rt, "height"))
			case 1: // leave and rejoin
				r.apply(r.room.Leave(r.now, p.id))
				check(p)
				for k := range seen {
					if k[:2] == fmt.Sprintf("%d ", p.n) {
						delete(seen, k) // new SRTP keys
					}
				}
				p.Participant = r.room.Join(r.now, p.id, p.egress)
				p.Connected(r.now)
				r.apply(r.room.SetSources(r.now, p.id, p.sources(3)))
				p.setConstraints(-1, 720)
			case 2: // the sender's numbers jump
				p.seq[layer] += 9999
			case 3, 4, 5:
				packets := p.frame(layer, rapid.Bool().Draw(rt, "key"))
				kept = append(kept, packets...)
				p.send(packets...)
			case 6: // replay an old packet, possibly another participant's
				if len(kept) > 0 {
					p.send(kept[rapid.IntRange(0, len(kept)-1).Draw(rt, "old")])
				}
			case 7: // reorder
				packets := p.frame(layer, rapid.Bool().Draw(rt, "key"))
				p.send(packets[2], packets[0], packets[1])
			case 8:
				p.sendAudio(rapid.SampledFrom([]uint8{0, 100}).Draw(rt, "level"))
			case 9: // NACK all video; audio is retransmitted as the same protected bytes
				var ps []rtcp.Packet
				for _, s := range p.down.slots {
					if s.rtx == 0 {
						continue
					}
					n := uint16(s.stream.State().LastSeq)
					ps = append(ps, &rtcp.TransportLayerNack{MediaSSRC: s.ssrc, Nacks: []rtcp.NackPair{{PacketID: n - 16, LostPackets: 0xffff}}})
				}
				if len(ps) > 0 {
					p.sendRTCP(ps...)
				}
			case 10:
				r.wait(time.Duration(rapid.IntRange(1, 400).Draw(rt, "ms")) * time.Millisecond)
			case 11: // hand-over to another node and back
				f := p.Export()
				r.apply(r.room.Leave(r.now, p.id))
				p.Participant = r.room.Import(r.now, p.id, p.egress, false, &f)
				p.Connected(r.now)
				r.apply(r.room.SetSources(r.now, p.id, p.sources(3)))
				p.setConstraints(-1, 720)
			}
			for _, q := range clients {
				check(q)
			}
		}
	})
}
