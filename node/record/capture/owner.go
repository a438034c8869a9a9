package capture

import (
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Login knows the logged-in users.
type Login interface {
	Active() bool
	User(person string) *rights.Person
}

// Registry keeps whose the files and links are: node/registry/recordings. It is called on the room's loop, possibly
// more than once and at several nodes, and must not block.
type Registry interface {
	Note(id, roomID string, host *rights.Person)
	NoteRequired(id string)
	NoteLink(holder, name, roomID, hostKey string, user *rights.Person, expires time.Time)
}

// Owners finds the owners of a node's files and links.
type Owners struct {
	Login    Login
	Registry Registry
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
	requiredID        string // the last file that was reported as required
}

func (o *ownerReporter) Phase() part.Phase { return part.Reporting }

func (o *ownerReporter) StateChanged(time.Time, []string) {
	o.file = recording.Current(o.Replica, recording.File)
}

func (o *ownerReporter) ConfigureMUC(*muc.Config) {}

func (o *ownerReporter) HandleEffect(e muc.Effect) {
	link, ok := e.(muc.LinkGiven)
	if !ok {
		return
	}
	var user *rights.Person
	if p := o.Roster.ParticipantByJID(link.JID); p != nil {
		user = o.cfg.Login.User(p.Person())
	}
	name, _, _ := strings.Cut(o.JID, "@")
	roomID, _ := o.Meeting.StoredRoom()
	o.cfg.Registry.NoteLink(link.Holder, name, roomID, o.Roster.HostKey(link.JID), user, link.Expires)
}

func (o *ownerReporter) Tick(time.Time) {
	if o.file.IsActive() && o.file.Began && o.requiredID != o.file.ID && o.MUC.MustRecord() {
		o.requiredID = o.file.ID
		o.cfg.Registry.NoteRequired(o.file.ID)
	}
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
		o.cfg.Registry.Note(o.file.ID, roomID, nil)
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
		o.cfg.Registry.Note(o.file.ID, "", o.cfg.Login.User(p.Person()))
	}
}
