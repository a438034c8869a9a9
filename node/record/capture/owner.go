package capture

import (
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// Login knows the logged-in users.
type Login interface {
	Active() bool
	User(person string) *rights.Person
}

// Owners finds the owners of a node's files.
type Owners struct {
	Login Login
	// Note is told whom a file belongs to: a stored room, else a user. It is called on the room's loop, possibly more
	// than once and at several nodes, and must not block.
	Note func(id, roomID string, host *rights.Person)
}

// Parts is a [part.Factory].
func (cfg Owners) Parts(r *part.Room) []part.Part {
	return []part.Part{&ownerReporter{Room: r, cfg: cfg}}
}

// ownerReporter reports whom each file belongs to: the stored room, else the moderator who started it or the most
// senior one, as far as they have logged in. Only that user's node knows who it is.
type ownerReporter struct {
	*part.Room
	part.Base
	cfg Owners

	file              recording.Session
	settledID, roomID string // the last file that has an owner, and the stored room that it was given to
}

func (o *ownerReporter) Phase() part.Phase { return part.Reporting }

func (o *ownerReporter) StateChanged(time.Time, []string) {
	o.file = recording.Current(o.Replica, recording.File)
}

func (o *ownerReporter) Tick(time.Time) {
	roomID, isSettled := o.Meeting.StoredRoom()
	if !o.file.IsActive() || !o.file.Began || !isSettled {
		return
	}
	if o.settledID == o.file.ID && (o.roomID != "" || roomID == "") {
		return
	}
	if roomID != "" {
		o.settledID = o.file.ID
		o.roomID = roomID
		o.cfg.Note(o.file.ID, roomID, nil)
		return
	}
	if !o.cfg.Login.Active() {
		return
	}
	jid := o.MUC.SeniorUser(o.file.By)
	if jid == "" {
		return
	}
	o.settledID = o.file.ID
	o.roomID = ""
	if p := o.Roster.ParticipantByJID(jid); p != nil {
		o.cfg.Note(o.file.ID, "", o.cfg.Login.User(p.Person()))
	}
}
