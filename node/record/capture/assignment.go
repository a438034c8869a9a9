package capture

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record/assign"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// A file is recorded twice, so that it survives a node. An RTMP server takes one publisher per key.
var assignments = map[recording.Mode]assign.Config{
	recording.File:   {Size: 2, Overlap: 3 * time.Second},
	recording.Stream: {Size: 1},
}

// failureReasons are Jibri's.
var failureReasons = map[wire.RecorderStatus]string{
	wire.RecorderOff: "service-unavailable", wire.RecorderBusy: "busy", wire.RecorderFailed: "error",
}

// assignNodes finds and replaces the nodes of a recording, if this node is the sequencer.
func (rs *Recordings) assignNodes(now time.Time, r *modeState) {
	if !r.IsActive() || !rs.mayAssign() || !rs.MUC.HasMedia() {
		r.assigner = nil
		return
	}
	if r.assigner == nil {
		r.assigner = assign.New(assignments[r.mode])
		r.reported = 0
	}
	d := r.assigner.Tick(now, r.members, rs.candidates)
	for _, node := range d.Ask {
		f := wire.RecordRequest{Room: rs.JID, ID: r.ID, Stream: r.mode == recording.Stream}
		if node == rs.Self {
			rs.HandleRequest(now, node, f)
		} else {
			rs.Peers.Send(node, f)
		}
	}
	next := withReport(now, r.Session, r.reported)
	switch {
	case d.Failure != 0:
		next = rs.fail(now, r, failureReasons[d.Failure], failureCauses[r.reported])
	case interruption(now, next) >= maxInterruption:
		next = rs.fail(now, r, failureReasons[wire.RecorderFailed], recording.CauseUnreachable)
	case !slices.Equal(d.Members, r.members):
		names := make([]string, len(d.Members))
		for i, node := range d.Members {
			names[i] = string(node)
		}
		next.Status = recording.On
		next.Began = true
		next.Nodes = strings.Join(names, " ")
	}
	if next != r.Session {
		rs.Effects.ApplyMUC(now, rs.MUC.Write(now, recording.Field.Of(string(r.mode)).Set(next)))
	}
}

func (rs *Recordings) fail(now time.Time, r *modeState, reason, cause string) recording.Session {
	rs.Log.Warn("no node can record the room", "recording", r.ID, "mode", r.mode, "reason", reason)
	rs.service.ReportFailure(r.ID, rs.JID, reason)
	ended := r.Ended(now, "", reason)
	ended.Cause = cause
	return ended
}

// candidates returns this node, then the speaker's, then those that receive the room's media anyway, then the others, the nearest first.
func (rs *Recordings) candidates() []identity.Name {
	others := slices.DeleteFunc(slices.Clone(rs.Peers.Reachable()), func(node identity.Name) bool { return node == rs.Self })
	distance := make(map[identity.Name]time.Duration, len(others))
	for _, node := range others {
		distance[node] = rs.Peers.RTT(node)
		if !rs.Peers.IsHolder(node) {
			distance[node] += time.Hour
		}
	}
	for _, o := range rs.Replica.Occupants() {
		if o.Endpoint == rs.Speaker { // whom a partition cannot then separate from all recorders
			distance[o.Node] = -1
		}
	}
	slices.SortStableFunc(others, func(a, b identity.Name) int { return cmp.Compare(distance[a], distance[b]) })
	return append([]identity.Name{rs.Self}, others...)
}

// ModeOf returns the mode that a request is for.
func ModeOf(f wire.RecordRequest) recording.Mode {
	if f.Stream {
		return recording.Stream
	}
	return recording.File
}

// HandleRequest answers the sequencer. Only the room state makes a node record.
func (rs *Recordings) HandleRequest(now time.Time, from identity.Name, f wire.RecordRequest) {
	mode := ModeOf(f)
	r, status := &rs.modes[slices.Index(recording.Modes[:], mode)], rs.service.Status(mode)
	switch {
	case rs.IsBreakout || rs.stopping:
		status = wire.RecorderOff
	case r.ID == f.ID && r.hasFailed(now):
		status = wire.RecorderFailed
	case r.ID == f.ID && (r.restarts.IsPending() || r.stream.isStuck(now)):
		status = wire.RecorderLeaving
	case r.ID == f.ID && (r.capture != nil || r.hold != nil):
		if status != wire.RecorderLeaving { // the limits are for new recordings
			status = wire.RecorderReady
		}
	case status == wire.RecorderReady && from != rs.Self:
		rs.candidateUntil = now.Add(candidateTimeout)
		rs.register()
	}
	var stream wire.StreamState
	if r.ID == f.ID {
		stream = r.stream.state
	}
	rs.answer(now, from, f.ID, status, stream)
}

// register announces this node as a holder of the room, so that the others replicate to it.
func (rs *Recordings) register() {
	if !rs.Gate.Hold(func(time.Time) { rs.register() }) && rs.IsHolding() {
		rs.Register()
	}
}

func (rs *Recordings) answer(now time.Time, to identity.Name, id string, status wire.RecorderStatus, stream wire.StreamState) {
	f := wire.RecordReply{Room: rs.JID, ID: id, Status: status, Stream: stream}
	if to == rs.Self {
		rs.HandleReply(now, to, f)
	} else {
		rs.Peers.Send(to, f)
	}
}

// HandleReply takes a node's reply to a request.
func (rs *Recordings) HandleReply(now time.Time, from identity.Name, f wire.RecordReply) {
	for i := range rs.modes {
		if r := &rs.modes[i]; r.assigner != nil && r.ID == f.ID {
			r.assigner.Answer(now, from, f.Status)
			if f.Stream != 0 && slices.Contains(r.members, from) {
				r.reported = f.Stream
			}
		}
	}
}

func (rs *Recordings) mayAssign() bool {
	return rs.Replica.MayWrite() && rs.Gate.IsOpen() && !rs.stopping
}
