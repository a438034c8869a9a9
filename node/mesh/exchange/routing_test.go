package exchange

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

func (r *rig) admits(sink string, via identity.Name) bool {
	return r.sinks[sink].(mesh.TransitSink).Through(via) != nil
}

func TestBackupsAreChosenTwiceASecondAndAvoidSubscribers(t *testing.T) {
	run(t, func(r *rig) {
		r.receive(bobVideo, bobAudio, cyVideo)
		r.third = nodeD
		r.serve(6, adaVideo, self, nodeC)
		r.tick(499 * ms)
		r.want()
		r.tick(ms)
		r.requestKeyframe()
		r.want("b Backup{r 1 d}", "b Backup{r 2 d}", "b1 PLI")
		r.serve(7, bobAudio, nodeB, self, nodeD)
		r.tick(0)
		r.want("b Backup{r 2 }")
		r.equal("admitted", []bool{r.admits("media b1", nodeD), r.admits("media b1", nodeC), r.admits("media b2", nodeD)}, []bool{true, false, false})
		r.third, r.down = "", nodeB
		r.handle(nodeC, wire.Routed{Sub: 9})
		r.tick(0)
		r.want("b Backup{r 1 }")
	})
}

func TestFailedLinkIsReplayedOnTheBackup(t *testing.T) {
	run(t, func(r *rig) {
		r.serve(7, adaAudio, self, nodeB)
		r.handle(nodeB, wire.Backup{Sub: 7, Via: nodeD})
		r.play(adaAudio)
		time.Sleep(ms)
		r.play(adaAudio)
		r.cut("")
		r.want("b primed via d", "b7 #1", "b7 #2")
		time.Sleep(r.rtt + 120*ms)
		r.DisarmBackups(ada, nodeC)
		r.DisarmBackups(bob, nodeD)
		r.cut(nodeB)
		r.cut(nodeB)
		r.DisarmBackups(ada, nodeD)
		r.play(adaAudio)
		r.want("b7 #2 via d", "b7 #3 via d")
		r.cut("")
		r.play(adaAudio)
		r.DisarmBackups(ada, nodeD)
		r.cut(nodeB)
		r.want("b7 #4")
	})
}

func TestOnlyTheSpeakersAudioIsSentTwice(t *testing.T) {
	run(t, func(r *rig) {
		r.SetSpeaker(ada)
		r.serve(7, adaAudio, self, nodeB)
		r.serve(8, adaVideo, self, nodeB)
		r.handle(nodeB, wire.Backup{Sub: 7, Via: nodeD})
		r.handle(nodeB, wire.Backup{Sub: 8, Via: nodeD})
		r.serve(9, adaAudio, self, nodeC)
		r.play(adaAudio, adaVideo)
		r.want("b7 #1", "b7 #1 via d", "b8 #1", "c9 #1")
		r.SetSpeaker(bob)
		r.play(adaAudio)
		r.want("b7 #2", "c9 #2")
	})
}

func TestTransitIsRenewedOrExpires(t *testing.T) {
	run(t, func(r *rig) {
		r.third, r.down = nodeD, nodeB
		r.receive(bobVideo)
		r.serve(7, adaAudio, self, nodeD, nodeC)
		r.equal("renewal", r.serve(7, adaAudio, self, nodeD, nodeC), []string{"c primed via d", "c OK 7"})
		r.equal("admitted", []bool{r.admits("feedback c7", nodeD), r.admits("feedback c7", nodeB)}, []bool{true, false})
		r.tick(10 * time.Second)
		r.play(adaAudio)
		r.requestKeyframe()
		r.want("b primed via d", "b Subscribe 1 bob-v0 [b d a]", "b1 PLI via d", "c NoRoute 7")
		r.wantSinks("media b1")
	})
}

func TestForbiddenNodeCarriesNothing(t *testing.T) {
	run(t, func(r *rig) {
		r.third, r.down = nodeD, nodeB
		r.receive(bobVideo)
		r.serve(7, adaAudio, self, nodeD, nodeC)
		r.serve(8, adaAudio, self, nodeB)
		r.forbidden = nodeD
		r.equal("renewal", r.serve(7, adaAudio, self, nodeD, nodeC), []string{"c NoRoute 7"})
		r.handle(nodeB, wire.Backup{Sub: 8, Via: nodeD})
		r.tick(2 * time.Second)
		r.play(adaAudio)
		r.want("b8 #1", "b Subscribe 1 bob-v0 [b d a]")
	})
}

func TestHopsThatLeaveTheAreaFallSilent(t *testing.T) {
	for outside, want := range map[identity.Name][]string{
		"":    {"b1 PLI", "b7 #1", "b7 #1 via d", "c8 #1 via d"},
		self:  nil,
		nodeB: {"c8 #1 via d"},
		nodeD: {"b1 PLI", "b7 #1"},
	} {
		run(t, func(r *rig) {
			r.SetSpeaker(ada)
			r.receive(bobVideo)
			r.serve(7, adaAudio, self, nodeB)
			r.handle(nodeB, wire.Backup{Sub: 7, Via: nodeD})
			r.serve(8, adaAudio, self, nodeD, nodeC)
			r.serve(8, adaAudio, self, nodeD, nodeC)
			registry, peers := binding.NewRegistry("other", "eu", binding.Rules{{Pattern: "*", Regions: []string{"eu"}}}), map[identity.Name]binding.Peer{}
			for _, node := range []identity.Name{self, nodeB, nodeC, nodeD} {
				peers[node] = binding.Peer{Region: "eu", Member: node != outside}
			}
			registry.SetPeers(peers)
			r.Confine(registry.Policy().Area("r"))
			r.play(adaAudio)
			r.requestKeyframe()
			r.want(want...)
			r.equal("has a backup", r.admits("feedback b7", nodeD), outside == "")
		})
	}
}

func TestCrashedNodeIsNoRelayForFiveSeconds(t *testing.T) {
	run(t, func(r *rig) {
		r.receive(bobVideo)
		r.third, r.down = nodeC, nodeB
		r.AvoidCrashed(time.Now(), nodeC)
		r.want("b primed via c", "b Subscribe 2 bob-v0 [b c a]")
		holders, _ := r.holders(time.Now().Add(4999 * ms))
		r.equal("holders", holders, []identity.Name{self, nodeB})
		holders, _ = r.holders(time.Now().Add(5 * time.Second))
		r.equal("holders", holders, []identity.Name{self, nodeB, nodeC})
	})
}

func TestSubscriberIsDroppedBeforeItBecomesTheOnlyUpstream(t *testing.T) {
	for backup, first := range map[identity.Name]string{"": "c NoRoute 7", nodeD: "c Subscribe 2 bob-a0 [b c a]"} {
		run(t, func(r *rig) {
			r.receive(bobAudio)
			r.third = backup
			r.cut("")
			r.serve(7, bobAudio, nodeB, self, nodeC)
			r.third = nodeC
			r.cut(nodeB)
			sent := r.take()
			r.equal("frames", sent, []string{"c NoRoute 7", "c Subscribe 2 bob-a0 [b c a]"})
			r.equal("first frame", sent[0], first)
		})
	}
}

func TestEmptyRoomRelaysForFiveSeconds(t *testing.T) {
	run(t, func(r *rig) {
		at := func(d time.Duration, empty bool) bool { return r.IsHandingOff(time.Now().Add(d*ms), empty) }
		r.receive(bobAudio)
		r.equal("without a subscriber", at(0, true), false)
		r.serve(7, bobAudio, nodeB, self, nodeC)
		r.equal("handing off", []bool{at(4999, true), at(5000, true), at(5000, false), at(6000, true)}, []bool{true, false, false, true})
		r.RetainSources(bob, nil)
		r.equal("without an upstream", at(6000, true), false)
	})
}

func TestSourcesOfAnOriginShareTheirPlan(t *testing.T) {
	run(t, func(r *rig) {
		r.receive(bobVideo, bobAudio)
		r.equal("plans for routes", r.plans, 1)
		r.move(cy, nodeD)
		r.equal("plans after a move, for routes and backups", r.plans, 3)
	})
}

func TestNewDetourHasTheRoutesCheckedAtOnce(t *testing.T) {
	run(t, func(r *rig) {
		r.serve(7, bobVideo, nodeB, self, nodeC)
		r.tick(0)
		r.third, r.down = nodeD, nodeB
		r.receive(bobVideo)
		r.tick(0)
		r.want("c NoRoute 7")
	})
}

func TestIngressTellsItsLeavesOfADetour(t *testing.T) {
	run(t, func(r *rig) {
		r.third, r.down = nodeD, nodeB
		r.receive(bobAudio)
		r.handle(nodeC, wire.Subscribe{Source: bobAudio, Height: 1, Path: []identity.Name{nodeB, self, nodeC}, Role: wire.RoleIngress})
		r.tick(0)
		r.want("c OK 0", "c Routed{r 0 [b d a c]}")
		r.wantSinks("media b1", "feedback c0")
	})
}
