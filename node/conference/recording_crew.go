package conference

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record/assign"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// A file is recorded twice, so that it survives a node. An RTMP server takes one publisher per key.
var crews = map[module.RecordingMode]assign.Config{
	module.File:   {Size: 2, Overlap: 3 * time.Second},
	module.Stream: {Size: 1},
}

// failureReasons are Jibri's.
var failureReasons = map[wire.RecorderStatus]string{
	wire.RecorderOff: "service-unavailable", wire.RecorderBusy: "busy", wire.RecorderFailed: "error",
}

// leadCrew finds and replaces the nodes of a recording, if this node is the sequencer.
func (rs *recordings) leadCrew(now time.Time, r *recording) {
	if !r.IsActive() || !rs.replica.MayWrite() || !rs.opening.isOpen() || rs.stopping || !rs.muc.HasMedia() {
		r.crew = nil
		return
	}
	if r.crew == nil {
		r.crew = assign.New(crews[r.mode])
	}
	d := r.crew.Tick(now, r.members, rs.candidates)
	for _, node := range d.Ask {
		f := wire.RecordRequest{Room: rs.jid, ID: r.ID, Stream: r.mode == module.Stream}
		if node == rs.self {
			rs.handleRequest(now, node, f)
		} else {
			rs.peers.send(node, f)
		}
	}
	next := r.Recording
	switch {
	case d.Failure != 0:
		reason := failureReasons[d.Failure]
		rs.log.Warn("no node can record the room", "recording", r.ID, "mode", r.mode, "reason", reason)
		rs.cfg.Recorder.ReportFailure(r.ID, rs.jid, reason)
		next = r.Ended(now, "", reason)
	case slices.Equal(d.Members, r.members):
		return
	default:
		names := make([]string, len(d.Members))
		for i, node := range d.Members {
			names[i] = string(node)
		}
		next.Status, next.Began, next.Nodes = module.RecordingOn, true, strings.Join(names, " ")
	}
	rs.effects.applyMUC(now, rs.muc.Write(now, module.FieldRecording.Of(string(r.mode)).Set(next)))
}

// candidates returns this node, then those that receive the room's media anyway, then the others, the nearest first.
func (rs *recordings) candidates() []identity.Name {
	others := slices.DeleteFunc(slices.Clone(rs.peers.reachable), func(node identity.Name) bool {
		return node == rs.self || rs.peers.version(node) < wire.RecordingVersion
	})
	distance := make(map[identity.Name]time.Duration, len(others))
	for _, node := range others {
		distance[node] = rs.peers.rtt(node)
		if !rs.peers.isHolder(node) {
			distance[node] += time.Hour
		}
	}
	slices.SortStableFunc(others, func(a, b identity.Name) int { return cmp.Compare(distance[a], distance[b]) })
	return append([]identity.Name{rs.self}, others...)
}

func modeOf(f wire.RecordRequest) module.RecordingMode {
	if f.Stream {
		return module.Stream
	}
	return module.File
}

// Record implements [mesh.Recorder]. A node that cannot record says so without opening the room.
func (r *Rooms) Record(from identity.Name, f wire.RecordRequest) {
	status := r.cfg.Recorder.Status(modeOf(f))
	err := r.post(f.Room, status == wire.RecorderReady, func(c *Conference, now time.Time) { c.recordings.handleRequest(now, from, f) })
	if err != nil {
		if status == wire.RecorderReady {
			status = wire.RecorderBusy
		}
		r.cfg.Mesh.Send(from, wire.RecordReply{Room: f.Room, ID: f.ID, Status: status})
	}
}

// handleRequest answers the sequencer. Only the room state makes a node record.
func (rs *recordings) handleRequest(now time.Time, from identity.Name, f wire.RecordRequest) {
	mode := modeOf(f)
	r, status := &rs.modes[slices.Index(module.RecordingModes[:], mode)], rs.cfg.Recorder.Status(mode)
	switch {
	case rs.isBreakout() || rs.stopping:
		status = wire.RecorderOff
	case r.ID == f.ID && r.hasFailed(now):
		status = wire.RecorderFailed
	case r.ID == f.ID && r.capture != nil:
		if status != wire.RecorderLeaving { // the limits are for new recordings
			status = wire.RecorderReady
		}
	case status == wire.RecorderReady && from != rs.self:
		rs.candidateUntil = now.Add(candidateTimeout)
		rs.register()
	}
	rs.answer(now, from, f.ID, status)
}

// register announces this node as a holder of the room, so that the others replicate to it.
func (rs *recordings) register() {
	if !rs.opening.hold(func(time.Time) { rs.state.register() }) {
		rs.state.register()
	}
}

func (rs *recordings) answer(now time.Time, to identity.Name, id string, status wire.RecorderStatus) {
	f := wire.RecordReply{Room: rs.jid, ID: id, Status: status}
	if to == rs.self {
		rs.handleAnswer(now, to, f)
	} else {
		rs.peers.send(to, f)
	}
}

func (rs *recordings) handleAnswer(now time.Time, from identity.Name, f wire.RecordReply) {
	for _, r := range rs.modes {
		if r.crew != nil && r.ID == f.ID {
			r.crew.Answer(now, from, f.Status)
		}
	}
}
