package conference

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record/assign"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	// candidateTimeout is how long a node that has agreed to record holds the room without being chosen.
	candidateTimeout = 3 * time.Second
	// isolationTimeout is how long a node records while it reaches no participant.
	isolationTimeout = time.Second
	// failureMemory is how long a node refuses a recording that has failed there.
	failureMemory = 10 * time.Second
)

// recordings follows the room's recordings (signaling/module). It captures those that the room state assigns to this
// node (capture.go), and at the sequencer it makes these assignments (recording_crew.go).
type recordings struct {
	*env
	muc        *muc.Room
	sfu        *sfu.Room
	replica    *room.Replica
	roster     *roster
	effects    effectSink
	peers      *peers
	supervisor *supervisor
	opening    interface {
		isOpen() bool
		hold(task) bool
	}
	state        interface{ register() }
	headcount    interface{ update(time.Time) }
	connectivity interface {
		unservedSince(room.EndpointID, identity.Name) time.Time
	}

	modes          [len(module.RecordingModes)]recording
	speaker        room.EndpointID
	candidateUntil time.Time
	stopping       bool
}

// recording is the recording of one mode.
type recording struct {
	module.Recording
	mode    module.RecordingMode
	members []identity.Name

	crew     *assign.Crew // nil unless this node is the sequencer
	capture  *capture     // nil unless this node records
	failedAt time.Time    // of the last capture
}

// isActive reports whether any node records the room, or is about to.
func (rs *recordings) isActive() bool {
	return slices.ContainsFunc(rs.modes[:], func(r recording) bool { return r.IsActive() })
}

func (rs *recordings) isCapturing() bool {
	return slices.ContainsFunc(rs.modes[:], func(r recording) bool { return r.capture != nil })
}

// isHolding reports whether this node stays in the room without participants of its own. A recording alone does not
// keep a meeting open.
func (rs *recordings) isHolding() bool {
	assigned := slices.ContainsFunc(rs.modes[:], func(r recording) bool { return slices.Contains(r.members, rs.self) })
	return !rs.candidateUntil.IsZero() || assigned && rs.muc.HasMedia()
}

func (rs *recordings) stateChanged(now time.Time) {
	if rs.isBreakout() {
		return
	}
	wasActive := rs.isActive()
	for i, mode := range module.RecordingModes {
		r, current := &rs.modes[i], module.CurrentRecording(rs.replica, mode)
		if current.ID != r.ID {
			r.crew, r.failedAt = nil, time.Time{}
		}
		r.Recording, r.mode, r.members = current, mode, nil
		for node := range strings.FieldsSeq(current.Nodes) {
			r.members = append(r.members, identity.Name(node))
		}
	}
	if rs.isActive() != wasActive {
		rs.headcount.update(now)
	}
}

func (rs *recordings) Next(now time.Time) time.Time {
	if rs.isActive() || rs.isHolding() {
		return now.Add(tickInterval)
	}
	return time.Time{}
}

func (rs *recordings) Tick(now time.Time) {
	if isDue(rs.candidateUntil, now) {
		rs.candidateUntil = time.Time{}
	}
	for i := range rs.modes {
		r := &rs.modes[i]
		rs.checkCapture(now, r)
		rs.leadCrew(now, r)
		rs.followAssignment(now, r)
	}
}

// checkCapture ends a capture that has failed, and tells the sequencer.
func (rs *recordings) checkCapture(now time.Time, r *recording) {
	if r.capture == nil {
		return
	}
	if err := r.capture.recorder.Err(); err != nil {
		id := r.capture.id
		rs.log.Warn("the recording has failed at this node", "recording", id, "mode", r.mode, "error", err)
		rs.stopCapture(now, r, false)
		r.failedAt = now
		rs.answer(now, rs.replica.Sequencer(), id, wire.RecorderFailed)
	}
}

func (rs *recordings) followAssignment(now time.Time, r *recording) {
	hasMedia := rs.reachesParticipants(now) || r.mode == module.Stream && rs.muc.HasMedia() // a stream waits for their return
	wanted := r.Status == module.RecordingOn && slices.Contains(r.members, rs.self) && !r.hasFailed(now) &&
		rs.opening.isOpen() && !rs.stopping && hasMedia && rs.cfg.refusal(rs.jid) == ""
	if r.capture != nil && (!wanted || r.capture.id != r.ID) {
		rs.stopCapture(now, r, r.capture.id != r.ID || !r.IsActive() || !rs.muc.HasMedia())
	}
	if wanted && r.capture == nil {
		rs.candidateUntil = time.Time{}
		rs.startCapture(now, r)
		rs.state.register()
	}
	if r.capture != nil {
		r.capture.tick(now)
	}
}

func (r *recording) hasFailed(now time.Time) bool {
	return !r.failedAt.IsZero() && now.Sub(r.failedAt) < failureMemory
}

// reachesParticipants is false at a node that is cut off. Its silent file would pass for the whole recording.
func (rs *recordings) reachesParticipants(now time.Time) bool {
	return rs.roster.isReached(now, rs.connectivity.unservedSince, isolationTimeout)
}

// shutdown ends the captures because the node stops. The recording may go on at other nodes, or after a restart.
func (rs *recordings) shutdown(now time.Time) {
	rs.stopping = true
	for i := range rs.modes {
		if r := &rs.modes[i]; r.capture != nil {
			rs.stopCapture(now, r, false)
		}
	}
}

// abandon is shutdown after a panic. It calls none of the engines.
func (rs *recordings) abandon() {
	for _, r := range rs.modes {
		if r.capture != nil {
			r.capture.recorder.Stop(false)
		}
	}
}

func (rs *recordings) eachCapture(f func(*capture)) {
	for i := range rs.modes {
		if c := rs.modes[i].capture; c != nil {
			f(c)
		}
	}
}

// rosterChanged is called for the occupants of other nodes. The replica's version shows the changes of local ones.
func (rs *recordings) rosterChanged() { rs.eachCapture(func(c *capture) { c.outdated = true }) }

func (rs *recordings) setSpeaker(id room.EndpointID) {
	rs.speaker = id
	rs.rosterChanged()
}

// mapped passes on the slots of a receiver that is a capture.
func (rs *recordings) mapped(to room.EndpointID, slots []sfu.Mapping) {
	rs.eachCapture(func(c *capture) {
		if c.endpoint == to {
			c.mapped(slots)
		}
	})
}
