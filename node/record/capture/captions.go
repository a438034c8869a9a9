package capture

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// captionWait is how long a speech server may be behind before its pieces are dropped.
const captionWait = 15 * time.Second

// lastWords is a part of a file whose media has ended, and that waits for the captions of its end.
type lastWords struct {
	id       string
	recorder *record.Recorder
	until    time.Time
}

// Caption gives a caption to the parts of the file that are open at this node. Each keeps it only if it was spoken during that part.
func (rs *Recordings) Caption(_ time.Time, c caption.Caption) {
	if c.Sealed {
		return
	}
	e := timeline.Event{
		Participant: string(c.Speaker), Name: c.Name,
		Speech: timeline.Speech{ID: c.ID, Text: c.Text, Language: c.Language, Typed: c.Typed, Start: c.Start, Length: c.End.Sub(c.Start)},
	}
	for _, w := range rs.waiting {
		w.recorder.Say(e, !c.Interim)
	}
	for _, r := range rs.modes {
		if r.mode == recording.File && r.capture != nil {
			r.capture.recorder.Say(e, !c.Interim)
		}
	}
}

// endCapture is stopCapture, except that a file that is paused or stopped waits for the speech servers.
func (rs *Recordings) endCapture(now time.Time, r *modeState, ended bool) {
	c := r.capture
	endsFile := r.mode == recording.File && (ended || r.paused)
	if !endsFile || !now.Before(rs.captionsUntil) || !rs.mayWait() {
		r.stopCapture(now, ended)
		return
	}
	r.capture = nil
	c.recorder.EndMedia()
	c.receiver.Leave(now)
	rs.waiting = append(rs.waiting, lastWords{c.id, c.recorder, rs.captionsUntil})
}

func (rs *Recordings) mayWait() bool { return rs.MUC.HasMedia() && !rs.stopping && !rs.IsForbidden() }

// closeWaiting closes the parts that have waited for long enough.
func (rs *Recordings) closeWaiting(now time.Time) {
	if captions.Current(rs.Replica).On {
		rs.captionsUntil = now.Add(captionWait)
	}
	rs.waiting = slices.DeleteFunc(rs.waiting, func(w lastWords) bool {
		if now.Before(w.until) && rs.mayWait() {
			return false
		}
		file := recording.Current(rs.Replica, recording.File)
		w.recorder.Stop(file.ID != w.id || !file.IsActive() || !rs.MUC.HasMedia())
		return true
	})
}
