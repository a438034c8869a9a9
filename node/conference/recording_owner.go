package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// recordingOwner reports whom each file belongs to: the stored room, else the moderator who started it or the most
// senior one, as far as they have logged in. Only that user's node knows who it is.
type recordingOwner struct {
	*core
	part.Base
	stored *storedRoom

	file              recording.Session
	settledID, roomID string // the last file that has an owner, and the stored room that it was given to
}

func (o *recordingOwner) StateChanged(time.Time, []string) {
	o.file = recording.Current(o.Replica, recording.File)
}

func (o *recordingOwner) Tick(time.Time) {
	roomID := o.stored.room.ID
	if o.cfg.OnRecording == nil || !o.file.IsActive() || !o.file.Began || o.stored.seen.vacant {
		return
	}
	if o.settledID == o.file.ID && (o.roomID != "" || roomID == "") {
		return
	}
	if roomID != "" {
		o.settledID, o.roomID = o.file.ID, roomID
		o.cfg.OnRecording(o.file.ID, roomID, nil)
		return
	}
	if o.cfg.Login == nil || !o.cfg.Login.Active() {
		return
	}
	jid := o.MUC.SeniorUser(o.file.By)
	if jid == "" {
		return
	}
	o.settledID, o.roomID = o.file.ID, ""
	if p := o.roster.byJID[jid]; p != nil {
		o.cfg.OnRecording(o.file.ID, "", o.cfg.Login.User(p.session.Person()))
	}
}
