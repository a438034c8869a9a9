package sfu

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// countingRelayEgress is a RelayEgress that counts and discards packets.
type countingRelayEgress struct{ packets int }

func (d *countingRelayEgress) Send(room.SourceName, int, Class, []byte) { d.packets++ }

// relayFanOut returns a function that forwards one packet, from a local or a remote participant, to n nodes and n
// participants.
func relayFanOut(t testing.TB, n int, codec Codec, remote bool) (send func(), out *countingRelayEgress) {
	r := newRig(t)
	a := r.newClient(1)
	delete(r.clients, 1)
	var m *Remote
	if remote {
		m = r.room.JoinRemote(r.now, a.id, nullUpstream{})
	} else {
		a.Participant = r.room.Join(r.now, a.id, a.egress)
	}
	r.apply(r.room.SetSources(r.now, a.id, a.sources(1)))
	a.codec = codec
	out = &countingRelayEgress{}
	for i := range n {
		node := fmt.Sprint(i)
		r.room.JoinRelay(r.now, node, out)
		r.apply(r.room.Subscribe(r.now, node, a.camera(), []int{720}))
		id := endpoint(byte(10 + i))
		r.room.Join(r.now, id, &nullEgress{}).Connected(r.now)
		r.apply(r.room.SetConstraints(r.now, id, Constraints{LastN: -1, DefaultHeight: 720}))
	}
	ext := packet.NewRelayExtension(0).WithCycle(4)
	key, other := a.frame(0, true)[0], append(a.frame(0, false)[0], make([]byte, 1060)...)
	if remote {
		key = packet.AppendWithRelayExtension(nil, key, ext.WithVideo(true, &packet.Descriptor{}))
		other = packet.AppendWithRelayExtension(nil, other, ext)
	}
	deliver := func(b []byte) {
		if remote {
			m.RTP("upstream", a.camera(), 0, b, r.now)
		} else {
			a.RTP(b, r.now)
		}
	}
	deliver(key)
	seq := uint32(4)<<16 | uint32(a.seq[0])
	work := make([]byte, len(other))
	return func() {
		seq++
		copy(work, other)
		binary.BigEndian.PutUint16(work[2:], uint16(seq))
		if remote {
			binary.BigEndian.PutUint16(work[18:], uint16(seq>>16)) // the low bytes of the cycle
		}
		r.now = r.now.Add(4 * time.Millisecond)
		deliver(work)
	}, out
}

func TestRelayingDoesNotAllocate(t *testing.T) {
	for name, codec := range videoCodecs {
		for _, remote := range []bool{false, true} {
			send, out := relayFanOut(t, 3, codec, remote)
			for range 2000 {
				send() // let the cache reach its full size
			}
			before := out.packets
			if n := testing.AllocsPerRun(2000, send); n != 0 {
				t.Errorf("%s, remote %v: %v allocations per packet", name, remote, n)
			}
			if n := out.packets - before; n != 3*2001 {
				t.Errorf("%s, remote %v: %d packets to other nodes", name, remote, n)
			}
		}
	}
}

// Another node's NACK is answered repeatedly.
func TestRelayRetransmissionDoesNotAllocate(t *testing.T) {
	r, a, y, _ := newSubscribedSender(t, 1)
	y.out = &countingRelayEgress{}
	a.sendFrames(true, 0)
	for range 10 {
		a.sendFrames(false, 0)
	}
	b := compound(t, nackOf(a.seq[0]-9, a.seq[0]-5, a.seq[0]-1))
	ask := func() {
		r.now = r.now.Add(time.Second)
		y.Feedback(a.camera(), 0, b, r.now)
	}
	ask()
	if n := testing.AllocsPerRun(200, ask); n != 0 || y.Counters().Retransmitted < 600 {
		t.Errorf("%v allocations, %+v", n, y.Counters())
	}
}

func BenchmarkRelay(b *testing.B) {
	for name, remote := range map[string]bool{"origin": false, "relay": true} {
		b.Run(name, func(b *testing.B) {
			send, _ := relayFanOut(b, 2, VP8, remote)
			for range 2000 {
				send()
			}
			b.ReportAllocs()
			for b.Loop() {
				send()
			}
		})
	}
}
