package exchange

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// relayVideo passes Bob's video on to C.
func (r *rig) relayVideo() {
	r.receive(bobVideo)
	r.serve(7, bobVideo, nodeB, self, nodeC)
	r.deliver("media b1", r.rtp(bobVideo))
	r.take()
}

func TestPacketsWaitTwoMillisecondsForTheEndOfTheirFrame(t *testing.T) {
	run(t, func(r *rig) {
		r.relayVideo()
		unfinished := func(wait time.Duration) {
			b := r.rtp(bobVideo)
			b[1] &^= 0x80
			r.deliver("media b1", b)
			time.Sleep(wait)
		}
		unfinished(ms)
		r.deliver("media b1", r.rtp(bobVideo))
		r.want("c7 #2", "c7 #3")
		time.Sleep(ms / 2)
		unfinished(ms)
		unfinished(ms - 1)
		r.want()
		time.Sleep(time.Nanosecond)
		r.want("c7 #4", "c7 #5")
		unfinished(2 * ms)
		r.deliver("media b1", []byte{0x80})
		r.want("c7 #6")
		r.equal("calls on the loop", r.posts, 1)
	})
}

func TestOldRouteCountsUntilTheNewOneDelivers(t *testing.T) {
	run(t, func(r *rig) {
		r.relayVideo()
		r.receive(cyVideo)
		r.move(bob, nodeD)
		r.equal("moved", r.moved, map[room.SourceName]bool{bobVideo: true})
		report := func() []byte { return packet.AppendSR(nil, 1, packet.NTP(time.Now()), 0, 1, 1, "bob") }
		r.deliver("media b1", report())
		r.requestKeyframe()
		r.want("d Subscribe 3 bob-v0 [d a]", "c7 SR", "b1 PLI", "d3 PLI")
		r.deliver("media d3", r.rtp(bobVideo))
		time.Sleep(1500 * ms)
		r.deliver("media b1", report())
		r.want("c7 #2")
		r.deliver("media d3", report())
		r.want("c7 SR")
		r.equal("moved", len(r.moved), 0)
		r.tick(0)
		r.requestKeyframe()
		r.want("b Unsubscribe{r 1}", "d3 PLI")
	})
}

func TestLossIsReportedWithoutTheLoopAtMultiplesOf20Milliseconds(t *testing.T) {
	run(t, func(r *rig) {
		r.relayVideo()
		time.Sleep(3 * ms)
		r.rtp(bobVideo)
		r.deliver("media b1", r.rtp(bobVideo))
		r.take()
		var at []int
		for n := 4; n <= 200; n++ {
			time.Sleep(ms)
			if slices.Contains(r.take(), "b1 NACK") {
				at = append(at, n)
			}
		}
		r.equal("milliseconds of the NACKs", at, []int{20, 160})
	})
}

func TestNACKsAreAnsweredOncePerRoundTrip(t *testing.T) {
	run(t, func(r *rig) {
		r.relayVideo()
		nack := func(after time.Duration, want ...string) {
			r.t.Helper()
			time.Sleep(after)
			r.deliver("feedback c7", packet.AppendNACK(nil, 0, 1, []uint16{1}))
			r.want(want...)
		}
		nack(0) // the link retransmits first
		nack(35*ms, "c7 #1")
		r.rtt = 60 * ms
		r.UpdateRTTs()
		nack(35 * ms)
	})
}

func TestPanicsOutsideTheLoopAreContained(t *testing.T) {
	run(t, func(r *rig) {
		sink := newMediaSink(r.Exchange, &hop{}, nil)
		sink.Packet(0, r.rtp(bobVideo), time.Now())
		sink.flush()
		(&feedbackSink{contain: r.room.Contain}).Packet(0, nil, time.Now())
		(&feedback{x: r.Exchange}).Wake(nil)
		time.Sleep(20 * ms)
		r.want("contained", "contained", "contained", "contained")
	})
}

func TestSilenceIsNotRelayed(t *testing.T) {
	run(t, func(r *rig) {
		r.serve(7, adaAudio, self, nodeB)
		for range 20 {
			r.take()
			time.Sleep(200 * ms)
			r.media[ada].RTP("", adaAudio, 0, packet.AppendWithRelayExtension(nil, r.rtp(adaAudio), packet.NewRelayExtension(0).WithLevel(0)), time.Now())
		}
		r.want()
	})
}

func TestNewOriginIsAskedForAKeyframeAtOnce(t *testing.T) {
	run(t, func(r *rig) {
		r.relayVideo()
		time.Sleep(900 * ms)
		r.room.SFU.RequestKeyframe(time.Now(), bobVideo)
		r.move(bob, nodeD)
		r.deliver("media d2", r.rtp(bobVideo)[:12])
		r.want("b1 PLI", "d Subscribe 2 bob-v0 [d a]")
		r.room.SFU.RequestKeyframe(time.Now(), bobVideo)
		r.want("b1 PLI", "d2 PLI")
	})
}

func TestFrameWithinOneBatchNeedsNoTimer(t *testing.T) {
	run(t, func(r *rig) {
		r.relayVideo()
		sink, _ := r.sinks["media b1"].(*mediaSink)
		first := r.rtp(bobVideo)
		first[1] &^= 0x80
		sink.Packet(0, first, time.Now())
		r.equal("timer within the batch", sink.timer.Stop(), false)
		r.deliver("media b1", r.rtp(bobVideo))
		r.equal("timer after it", sink.timer.Stop(), false)
		r.want("c7 #2", "c7 #3")
	})
}
