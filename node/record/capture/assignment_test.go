package capture

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

func (r *rig) reply(from identity.Name, status wire.RecorderStatus, state wire.StreamState) {
	r.HandleReply(r.now, from, wire.RecordReply{ID: "1", Status: status, Stream: state})
	r.tick(0)
}

func TestFileGetsTwoNodesAndAStreamOne(t *testing.T) {
	for mode, nodes := range map[recording.Mode]string{recording.File: self + " " + nodeB, recording.Stream: self} {
		run(t, self, func(r *rig) {
			r.reachable = []identity.Name{nodeB, nodeC}
			r.assign(mode, "1")
			r.equal("status and holding", []any{r.current(mode).Status, r.IsHolding()}, []any{recording.Pending, false})
			r.HandleReply(r.now, nodeB, wire.RecordReply{ID: "other", Status: wire.RecorderFailed})
			r.tick(0)
			r.reply(nodeB, wire.RecorderReady, 0)
			got := r.current(mode)
			r.equal("recording", []any{got.Status, got.Began, got.Nodes, r.IsCapturing()}, []any{recording.On, true, nodes, true})
		})
	}
}

func TestNodesAreAskedOnlyForARunningMeeting(t *testing.T) {
	for _, change := range []func(*rig){(*rig).stopFile, (*rig).empty, func(r *rig) { r.gated = true }, func(r *rig) { r.Stop(r.now) }} {
		run(t, self, func(r *rig) {
			r.reachable = []identity.Name{nodeB}
			r.assign(recording.File, "1")
			change(r)
			r.tick(time.Second)
			r.reply(nodeB, wire.RecorderReady, 0)
			r.equal("asked", r.asked, []identity.Name{nodeB})
		})
	}
}

func TestCandidatesAreThisNodeTheSpeakersTheHoldersAndTheNearest(t *testing.T) {
	run(t, self, func(r *rig) {
		r.reachable, r.Peers.Holders = []identity.Name{"d", nodeC, nodeB, "holder", self}, []identity.Name{"holder"}
		replicas := map[identity.Name]*room.Replica{self: r.Replica, nodeC: newReplica(nodeC)}
		var deliver func(identity.Name, []room.Effect)
		deliver = func(from identity.Name, effects []room.Effect) {
			for _, e := range effects {
				if s, ok := e.(room.Send); ok {
					more, err := replicas[s.To].Receive(r.now, from, s.Message)
					r.equal("error", err, nil)
					deliver(s.To, more)
				}
			}
		}
		deliver(self, r.Replica.SetPeers(r.now, []identity.Name{nodeC}))
		deliver(nodeC, replicas[nodeC].Put(r.now, room.Occupant{Endpoint: bob, JID: "bob@x/1"}))
		r.equal("candidates", r.candidates(), []identity.Name{self, "holder", nodeB, nodeC, "d"})
		r.Speaker = bob
		r.equal("candidates", r.candidates(), []identity.Name{self, nodeC, "holder", nodeB, "d"})
	})
}

func TestLeavingNodeOverlapsItsSuccessorByThreeSeconds(t *testing.T) {
	run(t, self, func(r *rig) {
		r.assign(recording.File, "1", self, nodeB)
		r.reply(nodeB, wire.RecorderLeaving, 0)
		r.tick(2999 * ms)
		r.equal("nodes", r.current(recording.File).Nodes, self+" "+nodeB)
		r.tick(ms)
		r.equal("nodes", r.current(recording.File).Nodes, self)
	})
}

func TestRecordingWithoutANodeEndsWithTheReason(t *testing.T) {
	for _, c := range []struct {
		status        wire.RecorderStatus
		state         wire.StreamState
		reason, cause string
	}{
		{wire.RecorderOff, 0, "service-unavailable", ""},
		{wire.RecorderBusy, 0, "busy", ""},
		{wire.RecorderFailed, wire.StreamRefused, "error", "refused"},
		{wire.RecorderFailed, wire.StreamUnreachable, "error", "unreachable"},
	} {
		run(t, self, func(r *rig) {
			r.disabled = true
			r.assign(recording.Stream, "1", nodeB)
			r.HandleReply(r.now, nodeB, wire.RecordReply{ID: "1", Status: c.status, Stream: c.state})
			r.reply(nodeB, c.status, 0)
			r.tick(0)
			want := recording.Session{ID: "1", Status: recording.Off, Since: r.now.UnixMilli(), Failure: c.reason, Cause: c.cause, Began: true}
			r.equal("recording", r.current(recording.Stream), want)
			r.wantOutputs("fail 1 " + c.reason)
		})
	}
}

func TestStreamEndsAfterAnInterruptionOfTenMinutes(t *testing.T) {
	run(t, self, func(r *rig) {
		report := func(from identity.Name, state wire.StreamState, proven, interrupted bool) {
			r.t.Helper()
			r.reply(from, wire.RecorderReady, state)
			got := r.current(recording.Stream)
			r.equal("proven and interrupted", []bool{got.Proven, got.Interrupted != 0}, []bool{proven, interrupted})
		}
		r.assign(recording.Stream, "1", self)
		report(nodeC, wire.StreamLive, false, false)
		report(self, wire.StreamInterrupted, false, true)
		r.assign(recording.Stream, "1", nodeB)
		report(nodeB, wire.StreamInterrupted, false, true)
		report(nodeB, wire.StreamLive, true, false)
		report(nodeB, wire.StreamInterrupted, true, true)
		r.tick(10*time.Minute - ms)
		r.wantOutputs("close stream, stream to key")
		r.tick(ms)
		r.wantOutputs("fail 1 error")
		r.equal("cause", r.current(recording.Stream).Cause, "unreachable")
	})
}
