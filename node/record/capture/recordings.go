// Package capture is the part of a conference that records it.
//
// The room state says what is recorded and by which nodes (signaling/module). The sequencer chooses and replaces these
// nodes (node/record/assign). Each of them joins the room, even without a participant of its own, and adds a receiver to
// its SFU that gets the stage and the microphones (node/media/stage). A recording does not keep an empty room open. A
// node that has been cut off from all participants for a second ends its part of a file. Breakout rooms are not recorded.
//
// A live stream reconnects by itself (node/record/rtmp). Its node tells the sequencer how it does, and the room state then
// says whether the server has ever taken the stream, which a successor needs to know, and since when it is interrupted.
//
// A pause ends the parts of a file, and their receivers. Empty parts keep it open meanwhile, and the archive joins the rest at the end.
//
// Each recording node notes the captions of the whole room. While automatic captions run, a part stays open for 15 s after a pause or a stop, without
// media, because the text of its last words is still to come.
package capture

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/assign"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

const (
	// candidateTimeout is how long a node that has agreed to record holds the room without being chosen.
	candidateTimeout = 3 * time.Second
	// isolationTimeout is how long a node records while it reaches no participant.
	isolationTimeout = time.Second
	// failureMemory is how long a node refuses a recording that has failed there.
	failureMemory = 10 * time.Second
)

// Recordings follows the recordings of one room. It captures those that the room state assigns to this node, and at the
// sequencer it makes these assignments.
type Recordings struct {
	*part.Room
	service *record.Service

	modes          [len(recording.Modes)]modeState
	candidateUntil time.Time
	stopping       bool

	waiting       []lastWords
	captionsUntil time.Time // until when automatic captions may arrive
}

// New returns the recordings of a room.
func New(r *part.Room, service *record.Service) *Recordings {
	return &Recordings{Room: r, service: service}
}

// modeState is the recording of one mode.
type modeState struct {
	recording.Session
	mode    recording.Mode
	members []identity.Name
	paused  bool

	assigner *assign.Assigner // nil unless this node is the sequencer
	capture  *capture         // nil unless this node records
	hold     *hold            // nil unless it would record but for the pause
	reported wire.StreamState // to the assigner, by a member
	restarts assign.Restarts
	stream   streamStatus
	failedAt time.Time // when this node gave up
}

// IsActive reports whether any node records the room, or is about to.
func (rs *Recordings) IsActive() bool {
	return slices.ContainsFunc(rs.modes[:], func(r modeState) bool { return r.IsActive() })
}

// IsCapturing reports whether this node records.
func (rs *Recordings) IsCapturing() bool {
	return slices.ContainsFunc(rs.modes[:], func(r modeState) bool { return r.capture != nil })
}

// IsHolding reports whether this node stays in the room without participants of its own. A recording alone does not
// keep a meeting open.
func (rs *Recordings) IsHolding() bool {
	assigned := slices.ContainsFunc(rs.modes[:], func(r modeState) bool { return slices.Contains(r.members, rs.Self) })
	hasWork := (assigned || len(rs.waiting) > 0) && rs.MUC.HasMedia()
	return !rs.stopping && (!rs.candidateUntil.IsZero() || hasWork)
}

func (rs *Recordings) StateChanged(time.Time, []string) {
	if rs.IsBreakout {
		return
	}
	for i, mode := range recording.Modes {
		r, current := &rs.modes[i], recording.Current(rs.Replica, mode)
		if current.ID != r.ID {
			r.assigner = nil
			r.restarts = assign.Restarts{}
			r.stream = streamStatus{}
			r.failedAt = time.Time{}
		}
		if paused := mode == recording.File && recording.IsPaused(rs.Replica); paused != r.paused {
			// which may have asked a node that cannot pause
			r.paused = paused
			r.assigner = nil
		}
		r.Session = current
		r.mode = mode
		r.members = nil
		for node := range strings.FieldsSeq(current.Nodes) {
			r.members = append(r.members, identity.Name(node))
		}
	}
}

func (rs *Recordings) Next(now time.Time) time.Time {
	if rs.IsActive() || rs.IsHolding() {
		return part.NextTick(now)
	}
	return time.Time{}
}

func (rs *Recordings) Tick(now time.Time) {
	if part.IsDue(rs.candidateUntil, now) {
		rs.candidateUntil = time.Time{}
	}
	if rs.IsActive() || rs.IsCapturing() || len(rs.waiting) > 0 {
		rs.closeWaiting(now)
	}
	for i := range rs.modes {
		r := &rs.modes[i]
		rs.checkCapture(now, r)
		rs.checkRestart(now, r)
		rs.assignNodes(now, r)
		rs.followAssignment(now, r)
	}
}

// checkCapture ends a capture that has failed, and tells the sequencer.
func (rs *Recordings) checkCapture(now time.Time, r *modeState) {
	if r.capture == nil || r.capture.id != r.ID {
		return
	}
	err := r.capture.recorder.Err()
	r.stream.note(now, r.capture.recorder.StreamState())
	if err == nil {
		return
	}
	r.stopCapture(now, false)
	// A disk that has stalled has used up the time in which participants must be told.
	isFinal := r.stream.hasGivenUp() || r.mode == recording.File && errors.Is(err, record.ErrStalled)
	status := wire.RecorderLeaving
	if isFinal || !r.restarts.Failed(now) {
		r.failedAt = now
		status = wire.RecorderFailed
	} else if r.mode == recording.Stream {
		r.stream.note(now, wire.StreamInterrupted)
	}
	rs.Log.Warn("the recording has failed at this node", "recording", r.ID, "mode", r.mode, "error", err, "retry", r.restarts.IsPending())
	rs.answer(now, rs.Replica.Sequencer(), r.ID, status, r.stream.state)
}

// checkRestart lets followAssignment start a capture again, or gives up.
func (rs *Recordings) checkRestart(now time.Time, r *modeState) {
	if r.restarts.IsPending() && r.restarts.Tick(now, rs.service.Status(r.mode) < wire.RecorderOff) {
		r.failedAt = now
		rs.answer(now, rs.Replica.Sequencer(), r.ID, wire.RecorderFailed, r.stream.state)
	}
}

func (rs *Recordings) followAssignment(now time.Time, r *modeState) {
	hasMedia := rs.reachesParticipants(now) || r.mode == recording.Stream && rs.MUC.HasMedia() // a stream waits for their return
	isAssigned := r.Status == recording.On && (slices.Contains(r.members, rs.Self) || rs.staysOn(r))
	wanted := isAssigned && hasMedia && rs.canRecord(now, r)
	rs.followPause(now, r, wanted)
	wanted = wanted && !r.paused
	if r.capture != nil && (!wanted || r.capture.id != r.ID) {
		rs.endCapture(now, r, r.capture.id != r.ID || !r.IsActive() || !rs.MUC.HasMedia())
	}
	if !slices.Contains(r.members, rs.Self) {
		r.stream = streamStatus{}
	}
	if wanted && r.capture == nil && !r.restarts.IsPending() {
		r.restarts.Started(now)
		rs.candidateUntil = time.Time{}
		rs.startCapture(now, r)
		rs.Register()
	}
	if r.capture != nil {
		r.capture.receiver.Tick(now)
	}
}

func (rs *Recordings) canRecord(now time.Time, r *modeState) bool {
	isRunning := rs.Gate.IsOpen() && !rs.stopping
	return isRunning && !r.hasFailed(now) && !rs.IsForbidden()
}

// staysOn reports whether a node goes on with a file from which the sequencer has dismissed it. The sequencer may be unable to
// hear this node, and then no other records the senders here.
func (rs *Recordings) staysOn(r *modeState) bool {
	isHeld := r.hold != nil && r.hold.id == r.ID
	isRunning := r.capture != nil && r.capture.id == r.ID || isHeld
	if !isRunning || r.mode != recording.File || rs.service.Status(r.mode) == wire.RecorderLeaving {
		return false
	}
	for _, o := range rs.Replica.Occupants() {
		if len(o.Sources) > 0 && rs.Roster.IsLocal(o.Endpoint) {
			return true
		}
	}
	return false
}

func (r *modeState) hasFailed(now time.Time) bool {
	return !r.failedAt.IsZero() && now.Sub(r.failedAt) < failureMemory
}

// reachesParticipants is false at a node that is cut off. Its silent file would pass for the whole recording.
func (rs *Recordings) reachesParticipants(now time.Time) bool {
	return rs.Roster.IsReached(now, isolationTimeout)
}

// Stop ends the captures because the node stops. The recording may go on at other nodes, or after a restart.
func (rs *Recordings) Stop(now time.Time) {
	rs.stopping = true
	rs.closeWaiting(now)
	for i := range rs.modes {
		rs.modes[i].release(false)
		if r := &rs.modes[i]; r.capture != nil {
			r.stopCapture(now, false)
		}
	}
}

// Abandon is Stop after a panic. It calls none of the engines.
func (rs *Recordings) Abandon() {
	for _, w := range rs.waiting {
		w.recorder.Stop(false)
	}
	for _, r := range rs.modes {
		r.release(false)
		if r.capture != nil {
			r.capture.recorder.Stop(false)
		}
	}
}
