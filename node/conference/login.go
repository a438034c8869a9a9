package conference

import (
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Login says what people may do. Who somebody is it reads from [Session.Person]. Its methods may be called from several goroutines.
type Login interface {
	// Active reports whether people log in at all.
	Active() bool
	// Rights returns what somebody may do in a room, by the local part of its JID.
	Rights(person, room string) muc.Rights
	// SessionToken returns the name of somebody who has logged in, and what proves that from now on; "" where the client has a proof of its own.
	SessionToken(person string) (name, pass string)
	// VerifySessionToken returns who a pass is for. ok is false when it does not count.
	VerifySessionToken(pass string) (person string, ok bool)
	// Denied hears that somebody's rights were not enough to get into a room.
	Denied(person, room string)
}

// rights returns what a client may do here.
func (c *Conference) rights(jid string) (muc.Rights, bool) {
	login := c.rooms.cfg.Login
	if !login.Active() {
		return muc.Rights{Open: true, Enter: true}, false
	}
	s := c.outside[jid]
	if p := c.byJID[jid]; p != nil {
		s = p.session
	}
	if s == nil {
		return muc.Rights{}, true
	}
	room, _, _ := strings.Cut(c.jid, "@")
	return login.Rights(s.Person(), room), true
}

// reportDenied tells the log-in of a join that the room has just refused for lack of rights.
func (c *Conference) reportDenied(s Session, st *stanza.Element) {
	if c.rooms.cfg.Login == nil || st.Local != "presence" || st.Attr("type") != "" || c.byJID[s.JID()] != nil {
		return
	}
	if rights, active := c.rights(s.JID()); active && (!rights.Enter || !rights.Open && len(c.byEndpoint)+len(c.remotes) == 0) {
		room, _, _ := strings.Cut(c.jid, "@")
		c.rooms.cfg.Login.Denied(s.Person(), room)
	}
}

// revise asks anew what somebody may do here.
func (c *Conference) revise(now time.Time, jid string) {
	if again := func(c *Conference, now time.Time) { c.revise(now, jid) }; !c.hold(again) && !c.behind(jid, again) {
		c.applyMUC(now, c.muc.RefreshRights(now, jid))
	}
}

// reviseAll does so for everybody.
func (c *Conference) reviseAll(now time.Time) {
	if c.hold((*Conference).reviseAll) {
		return
	}
	for _, o := range c.muc.Occupants() {
		if o.Local {
			c.revise(now, o.JID)
		}
	}
	for _, r := range c.remotes {
		c.applyMUC(now, c.muc.Change(now, muc.Remote{Nick: string(r.occupant.Endpoint), JID: r.occupant.JID, Joined: r.occupant.Joined, Presence: r.occupant.Presence}))
	}
}

// RefreshRights asks anew what everybody may do, because the rules have changed.
func (r *Rooms) RefreshRights() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.rooms {
		c.mailbox.add((*Conference).reviseAll)
	}
}

// Occupied finds out whether somebody is in a room, at whichever node, and calls answer once, from any goroutine.
func (r *Rooms) Occupied(room string, answer func(bool)) {
	var ask event
	ask = func(c *Conference, _ time.Time) {
		if !c.hold(ask) {
			answer(len(c.byEndpoint)+len(c.remotes) > 0)
		}
	}
	if r.post(room, true, ask) != nil {
		answer(false)
	}
}

// handleLogin answers the conference request of a client where people log in, and reports whether st is one, or ends a log-in. Who may not open the room
// is told to log in, or to wait, until somebody is there.
func (r *Router) handleLogin(s Session, st *stanza.Element) bool {
	login := r.rooms.cfg.Login
	if !login.Active() {
		return false
	}
	if r.desk.LogsOut(st) {
		s.SetPerson("")
		r.refreshRights(s)
		s.Send(stanza.Result(st).Bytes())
		return true
	}
	request, ok := r.desk.Request(st)
	if !ok || request.Room == "" {
		return false
	}
	person := s.Person()
	if name, pass := login.SessionToken(person); request.Session != "" && (name == "" || pass != "") { // else it came with a token
		if person, ok = login.VerifySessionToken(request.Session); !ok {
			s.Send(r.desk.Stranger(st).Bytes())
			return true
		}
		if person != s.Person() {
			s.SetPerson(person)
			r.refreshRights(s)
		}
	}
	room, _, _ := strings.Cut(request.Room, "@")
	rights := login.Rights(person, room)
	answer := func(inhabited bool) {
		why := ""
		switch {
		case !rights.Enter:
			why = rights.Why
		case !rights.Open && !inhabited:
			why = "the host is not here yet"
		}
		if why != "" {
			login.Denied(person, room)
		}
		name, pass := login.SessionToken(person)
		// Who has just given a password gets a pass in any case: an error has no place for one.
		if why != "" && (pass == "" || request.Session != "") {
			s.Send(r.desk.Closed(st, why).Bytes())
			return
		}
		s.Send(r.desk.Ready(st, request.Room, &focus.LoggedIn{Identity: name, Session: pass, Early: why != ""}).Bytes())
	}
	if rights.Open || !rights.Enter {
		answer(true)
	} else {
		r.rooms.Occupied(request.Room, answer)
	}
	return true
}

// refreshRights has the rooms of s ask anew what it may do.
func (r *Router) refreshRights(s Session) {
	r.rooms.postToRoomsOf(s.JID(), func(c *Conference, now time.Time) { c.revise(now, s.JID()) })
}
