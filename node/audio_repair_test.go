package node

import (
	"context"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// A speaker loses four packets of five and answers only the third request for each, so repairs are outstanding whenever
// it moves. A listener at each node still gets every packet, once.
func TestAudioRepairAcrossMoves(t *testing.T) { inSimulation(t, testAudioRepairAcrossMoves) }

func testAudioRepairAcrossMoves(ctx context.Context, t *testing.T, sim *simulation) {
	const packets = 301
	nodes := sim.startLinked(ctx, 2)
	feedback := make(chan []rtcp.Packet, 100)
	speaker := sim.join(ctx, nodes[0], "speaker", 1000, func(c *participant.Config) {
		c.OnRTCP = func(compound []byte) {
			parsed, _ := rtcp.Unmarshal(compound)
			feedback <- parsed
		}
	})
	listeners := []*client{sim.join(ctx, nodes[0], "a", 2000), sim.join(ctx, nodes[1], "b", 3000)}
	time.Sleep(2 * time.Second)
	speaker.done.Go(func() { speakWithLoss(speaker.Transport(), packets, feedback) })
	for k, from := range nodes {
		time.Sleep(500 * time.Millisecond)
		id := room.EndpointID(speaker.Endpoint())
		outcome, err := from.mover.Move(ctx, "moving@conference.localhost", id, nodes[1-k].name, plan.ICERestart)
		if err != nil || outcome != plan.Moved {
			t.Fatalf("move %d: outcome %d, %v", k, outcome, err)
		}
		if err := speaker.Follow(ctx, ""); err != nil {
			t.Fatal(err)
		}
	}
	if listeners[0].received(1, packets)() {
		t.Error("the speech ended before the moves")
	}
	speaker.done.Wait()
	for k, listener := range listeners {
		var got streamStats
		for _, s := range listener.recorder.streams() {
			got = s
		}
		if got != (streamStats{received: packets, wrapped: true}) {
			t.Errorf("at node %d: %+v, want %d packets", k, got, packets)
		}
	}
}

func speakWithLoss(transport *participant.Transport, packets uint16, feedback <-chan []rtcp.Packet) {
	send := func(seq uint16) {
		h := rtp.Header{Version: 2, PayloadType: 111, SSRC: 1000, SequenceNumber: seq, Timestamp: 960 * uint32(seq)}
		b, _ := h.Marshal()
		_ = transport.WriteRTP(append(b, 0xf8, 1, 2)) // the listeners notice a failure
	}
	requests := map[uint16]int{}
	for next := range packets + 25 {
		if next < packets && next%5 == 0 {
			send(next)
		}
		time.Sleep(20 * time.Millisecond)
		for range len(feedback) {
			for _, seq := range requestedPackets(<-feedback) {
				requests[seq]++
				if requests[seq] >= 3 {
					send(seq)
				}
			}
		}
	}
}

func requestedPackets(compound []rtcp.Packet) (seqs []uint16) {
	for _, p := range compound {
		nack, ok := p.(*rtcp.TransportLayerNack)
		if !ok {
			continue
		}
		for _, pair := range nack.Nacks {
			seqs = append(seqs, pair.PacketList()...)
		}
	}
	return seqs
}
