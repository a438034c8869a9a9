package exchange

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

func TestSourceIsSubscribedWhileItIsWanted(t *testing.T) {
	run(t, func(r *rig) {
		r.SetWanted(time.Now(), adaVideo, []int{720})
		r.SetWanted(time.Now(), bobVideo, []int{720})
		r.handle(nodeB, wire.Subscribed{Sub: 1})
		r.requestKeyframe()
		r.want("b Subscribe 1 bob-v0 [b a]", "b1 PLI")
		r.wantSinks("media b1")
		r.equal("wake-up", time.Until(r.Next(time.Now())), rerouteInterval)
		r.move(bob, nodeB)
		r.SetWanted(time.Now(), bobVideo, nil)
		r.tick(5 * time.Second)
		r.requestKeyframe()
		r.want("b Unsubscribe{r 1}")
		r.wantIdle()
	})
}

func (r *rig) wantIdle() {
	r.t.Helper()
	r.wantSinks()
	_, hasUpstream := r.upstream.Load(room.SourceName(bobVideo))
	r.equal("wake-up, upstream, wanted and moved", []any{r.Next(time.Now()), hasUpstream, len(r.wanted), len(r.moved)}, []any{time.Time{}, false, 0, 0})
}

func TestInvalidFramesAreErrorsAndChangeNothing(t *testing.T) {
	run(t, func(r *rig) {
		r.receive(bobVideo)
		for _, f := range []wire.Frame{
			wire.Audience{},
			wire.Subscribe{Sub: 7},
			wire.Subscribed{Sub: 1, Code: wire.CodeBusy},
			wire.Routed{Sub: 1},
			wire.Backup{Via: self},
			wire.Backup{Via: nodeC},
		} {
			if r.HandleFrame(time.Now(), nodeC, f) == nil {
				r.t.Errorf("%#v: got nil, want an error", f)
			}
		}
		r.handle(nodeC, wire.Unsubscribe{Sub: 1})
		r.handle(nodeC, wire.Backup{Sub: 1, Via: nodeD})
		r.handle(nodeC, wire.Subscribed{Sub: 9})
		r.want("c NoRoute 7", "c Unsubscribe{r 9}")
		r.equal("reply", r.serve(8, "00000009-v0", self, nodeC), []string{"c UnknownSource 8"})
		r.wantSinks("media b1")
	})
}

func TestRemovedSourcesAreUnsubscribedAtOnce(t *testing.T) {
	run(t, func(r *rig) {
		r.receive(bobVideo, bobAudio, cyVideo)
		r.SetWanted(time.Now(), bobVideo, nil)
		r.RetainSources(bob, []room.Source{{Name: bobAudio}})
		r.want("b Unsubscribe{r 1}")
		r.handle(nodeB, wire.Subscribed{Sub: 2, Code: wire.CodeBusy})
		r.wantSinks("media c3")
		r.RetainSources(bob, nil)
		r.move(cy, nodeD)
		r.RetainSources(cy, nil)
		r.wantIdle()
	})
}

func TestSubscriberGetsASourceUntilItUnsubscribes(t *testing.T) {
	run(t, func(r *rig) {
		r.equal("reply", r.serve(7, adaVideo, self, nodeB), []string{"b OK 7"})
		r.serve(8, adaAudio, self, nodeB)
		r.play(adaVideo, adaAudio)
		r.handle(nodeB, wire.Update{Sub: 7})
		r.play(adaVideo)
		r.handle(nodeB, wire.Update{Sub: 7, Height: 180})
		r.handle(nodeB, wire.Unsubscribe{Sub: 8})
		r.handle(nodeB, wire.Backup{Sub: 8, Via: nodeD})
		r.play(adaVideo, adaAudio)
		r.want("b7 #1", "b8 #1", "b7 #3")
		r.wantSinks("feedback b7")
		r.relays[nodeB].Send(adaAudio, 0, 0, r.rtp(adaAudio)) // it was under way in the SFU
		r.want()
	})
}

func TestCloseAndAbandonTellBothSides(t *testing.T) {
	for _, abandon := range []bool{false, true} {
		run(t, func(r *rig) {
			r.receive(bobVideo)
			r.serve(7, adaVideo, self, nodeC)
			if abandon {
				r.Abandon()
			} else {
				r.Close(time.Now())
				r.play(adaVideo)
			}
			r.want("b Unsubscribe{r 1}", "c NoRoute 7")
			r.wantSinks()
		})
	}
}

func TestLostLinkEndsItsSubscriptionsExceptThoseInTransit(t *testing.T) {
	run(t, func(r *rig) {
		r.receive(bobVideo, cyVideo)
		r.serve(7, adaVideo, self, nodeB)
		r.serve(8, adaAudio, self, nodeD, nodeB)
		r.serve(9, adaAudio, self, nodeC)
		r.third = nodeD
		r.cut(nodeB)
		r.want("b primed via d", "b Subscribe 3 bob-v0 [b d a]")
		r.LinkDown(time.Now(), nodeB)
		r.wantSinks("media c2", "media b3", "feedback b8", "feedback c9")
		r.LinkDown(time.Now(), nodeC)
		r.LinkDown(time.Now(), nodeC)
		r.equal("relays and paths", []int{len(r.relays), len(r.UpstreamPaths())}, []int{1, 1})
		r.play(adaVideo, adaAudio)
		r.requestKeyframe()
		r.want("b8 #1 via d", "b3 PLI via d")
	})
}

func TestArrivalsSourcesLingerForASecond(t *testing.T) {
	run(t, func(r *rig) {
		r.receive(bobVideo, bobAudio, cyVideo)
		r.handle(nodeB, wire.Subscribed{Sub: 2, Code: wire.CodeBusy})
		r.nodes[bob] = self
		r.Linger(time.Now(), bob)
		r.equal("lingering sources", len(r.lingering), 1)
		r.StopLingering(cy)
		r.third, r.down = nodeD, nodeB
		r.tick(999 * ms)
		r.want("b Backup{r 1 d}")
		r.equal("wake-up", time.Until(r.Next(time.Now())), ms)
		r.tick(ms)
		r.want("b Unsubscribe{r 1}")

		r.Linger(time.Now(), cy)
		r.StopLingering(cy) // the move has failed
		r.want()
		r.nodes[cy] = self
		r.Linger(time.Now(), cy)
		r.StopLingering(cy)
		r.want("c Unsubscribe{r 3}")
		r.wantIdle()
	})
}

func TestSubscriptionsTravelWithTheirParticipant(t *testing.T) {
	run(t, func(r *rig) {
		r.third, r.down = nodeD, nodeB
		captured := r.CaptureSubscriptions(func() { r.SetWanted(time.Now(), bobVideo, []int{720, 180}) })
		r.equal("captured", captured, []wire.Subscription{{Sub: 1, Source: bobVideo, Height: 720, Heights: []int{720, 180}}})
		r.SetWanted(time.Now(), cyVideo, []int{720})
		r.want("c Subscribe 2 cy-v0 [c a]")
		r.wantSinks("media b1", "media c2")

		captured[0].Source = adaVideo
		r.ImportSubscriptions(time.Now(), nodeC, append(captured, captured...))
		r.play(adaVideo)
		r.want("c OK 1", "c1 #1", "c NoRoute 1", "c misbehaved")
	})
}
