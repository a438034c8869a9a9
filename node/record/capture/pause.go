package capture

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record"
)

// hold stands in for the capture of a file that is paused. It receives no media.
type hold struct {
	id       string
	recorder *record.Recorder
}

// followPause holds the file open while it is paused and assigned to this node.
func (rs *Recordings) followPause(now time.Time, r *modeState, assigned bool) {
	wanted := assigned && r.paused
	if h := r.hold; h != nil && h.recorder.Err() != nil {
		rs.Log.Warn("the paused recording has failed at this node", "recording", h.id, "error", h.recorder.Err())
		wanted = false
		r.failedAt = now
		rs.answer(now, rs.Replica.Sequencer(), h.id, wire.RecorderFailed, 0)
	}
	if r.hold != nil && (!wanted || r.hold.id != r.ID) {
		r.release(r.hold.id != r.ID || !r.IsActive() || !rs.MUC.HasMedia())
	}
	if wanted && r.hold == nil {
		rs.candidateUntil = time.Time{}
		r.hold = &hold{id: r.ID, recorder: rs.service.Hold(record.Job{ID: r.ID, Room: rs.JID})}
		rs.Register()
	}
}

// release ends the hold, if there is one. With ended, the recording is over at all nodes.
func (r *modeState) release(ended bool) {
	if r.hold != nil {
		r.hold.recorder.Stop(ended)
		r.hold = nil
	}
}
