package recording

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxPauses bounds the parts that are joined at the end.
const maxPauses = 100

// pause is the last pause of a file.
type pause struct {
	ID     string `json:"id"` // of the recording
	Paused bool   `json:"paused,omitempty"`
	By     string `json:"by,omitempty"` // the nick of who paused or resumed
	Count  int    `json:"count,omitempty"`
	// Since is when it began, in Unix milliseconds, and Skipped the milliseconds of the pauses before it.
	Since   int64 `json:"since,omitempty"`
	Skipped int64 `json:"skipped,omitempty"`
}

// set returns the state after a pause or a resumption.
func (p pause) set(now time.Time, paused bool, by string) pause {
	p.Skipped = p.skippedUntil(now)
	p.Since = 0
	if paused {
		p.Since = now.UnixMilli()
	}
	p.Paused = paused
	p.By = by
	return p
}

// skippedUntil returns the milliseconds of all pauses.
func (p pause) skippedUntil(now time.Time) int64 {
	if p.Since == 0 {
		return p.Skipped
	}
	return p.Skipped + max(now.UnixMilli()-p.Since, 0)
}

// elapsed returns how much of a file has been recorded.
func elapsed(now time.Time, state room.Reader, file Session) time.Duration {
	ms := now.UnixMilli() - file.Since
	if p := FieldPause.Get(state); p.ID == file.ID {
		ms -= p.skippedUntil(now)
	}
	return time.Duration(max(ms, 0)) * time.Millisecond
}

// FieldPause holds the last pause. A pause wins over a concurrent resumption: those who were told of it
// must not be recorded unawares.
var FieldPause = room.Field[pause]{
	Key: "recordingpause", Codec: module.JSONCodec[pause](),
	Rank: func(p pause) int { return slices.Index([]bool{false, true}, p.Paused) },
}

// Pausing keeps a file open while nothing is written to it. Its requests are Jibri's (jibri.go),
// with the actions pause and resume.
var Pausing = module.Module{
	Meeting:        true,
	Fields:         []room.Rule{FieldPause.Rule()},
	UpdatesTickets: true, // an outdated ticket would resume it

	Changed: func(r module.Room, before room.Values, _ []string) (notices []module.Notice) {
		file := Current(r.State, File)
		if file.Status != On || Current(before, File).ID != file.ID || IsPaused(before) == IsPaused(r.State) {
			return nil
		}
		for _, p := range statusPresences(r, File, file) {
			notices = append(notices, module.Notice{Presence: &p})
		}
		inMainRoom := func(o module.Occupant) bool { return o.Place == "" }
		return append(notices, module.NewNotice(inMainRoom, pauseMessage(r)))
	},
	Greet: func(r module.Room, to module.Occupant, g module.Greeting) []*stanza.Element {
		if IsPaused(r.State) && g.Occasion == module.Entered && to.Place == "" {
			return []*stanza.Element{pauseMessage(r)}
		}
		return nil
	},

	Next: func(r module.Room) time.Time { return module.DueIf(IsPaused(r.State) && r.MustRecord()) },
	Tick: func(now time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		return []room.Write{FieldPause.Set(FieldPause.Get(r.State).set(now, false, ""))}, nil
	},
}

// IsPaused reports whether the room is being recorded to a file, and that is paused.
func IsPaused(state room.Reader) bool {
	p := FieldPause.Get(state)
	if !p.Paused {
		return false
	}
	file := Current(state, File)
	return file.IsActive() && file.ID == p.ID
}

// handlePause pauses or resumes. Asking for the state that holds already succeeds, so that two moderators may ask at once.
func handlePause(now time.Time, r module.Room, from module.Occupant, paused bool) ([]room.Write, *module.Refusal) {
	file, last := Current(r.State, File), FieldPause.Get(r.State)
	if last.ID != file.ID {
		last = pause{ID: file.ID}
	}
	switch {
	case !file.IsActive():
		return nil, module.NotFound("nothing is being recorded").Because(errcode.RecordingNotRunning)
	case last.Paused == paused:
		return nil, nil
	case !paused:
		if refusal := module.RefuseEncrypted(r); refusal != nil {
			return nil, refusal
		}
	case r.MustRecord():
		return nil, module.NotAllowed("this meeting must be recorded").Because(errcode.MustBeRecorded)
	case file.Status != On:
		return nil, &module.Refusal{
			Type: "wait", Condition: "unexpected-request",
			Text: "the recording has not begun", Code: errcode.RecordingNotRunning,
		}
	case last.Count >= maxPauses:
		refusal := module.OverLimit("a recording has at most %d pauses", maxPauses)
		return nil, refusal.Because(errcode.TooManyPauses.With(maxPauses))
	default:
		last.Count++
	}
	return []room.Write{FieldPause.Set(last.set(now, paused, from.Nick))}, nil
}

// showPause adds the pause to the presences of a file that is on. Jitsi's clients know no such status, so for them it stays on.
func showPause(r module.Room, rec Session, presences []module.Presence) []module.Presence {
	p := FieldPause.Get(r.State)
	if rec.Status != On || p.ID != rec.ID {
		return presences
	}
	hidden, status := &presences[0], presences[1].Children[0]
	if p.By != "" {
		status.Set("pause_initiator", r.OccupantJID(p.By))
	}
	if IsPaused(r.State) {
		status.Set("paused", "true")
		hidden.Children = append(hidden.Children, stanza.New(nsClient, "show").WithText("away"), stanza.New(nsClient, "status").WithText(pauseText(r)))
	}
	return presences
}

func pauseText(r module.Room) string {
	if IsPaused(r.State) {
		return "The recording is paused."
	}
	return "The recording continues."
}

// pauseMessage has the form that Jitsi Meet shows in its chat.
func pauseMessage(r module.Room) *stanza.Element {
	return module.JSONMessage("system_chat_message", module.Object{"displayName": "Recording", "message": pauseText(r)})
}
