package conference

import (
	"cmp"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Login decides what users may do. A user is identified by [Session.Person]. It must be safe for concurrent use.
type Login interface {
	// Active reports whether login is enabled.
	Active() bool
	// Rights returns what a user may do in a room, which is given by the local part of its JID.
	Rights(person, room string) muc.Rights
	// SessionToken returns a logged-in user's name and session token. The token is "" if the client has a credential
	// of its own.
	SessionToken(person string) (name, token string)
	// VerifySessionToken returns the user of a session token, and whether the token is valid.
	VerifySessionToken(token string) (person string, ok bool)
	// CheckJoin returns why the token of a connected user would not be accepted now, or nil. It never blocks.
	CheckJoin(person string) *module.Refusal
	// KnowsLogouts reports whether the node has all the cluster's logouts. Until then it may refuse a valid token.
	KnowsLogouts() bool
	// LogOut ends the sessions of a user and of a session token at all nodes. Either may be "". It waits for the disk.
	LogOut(person, token string) error
	// Denied records that a user lacked the rights to enter a room.
	Denied(person, room string)
}

// rightsOf returns what a user may do in a room, which is given by its JID.
func (cfg *Config) rightsOf(person, jid string) muc.Rights {
	if cfg.Login == nil || !cfg.Login.Active() {
		return muc.Rights{Open: true, Enter: true}
	}
	return cfg.Login.Rights(person, localPart(jid))
}

// access applies the login's rules to one room, and then those of the stored room.
type access struct {
	*core
	part.Base
	stored *storedRoom
}

// rights returns what a client may do in the room, and whether anything but the order of joining decides that.
func (a *access) rights(jid string) (muc.Rights, bool) {
	granted, isActive := a.loginRights(jid)
	if s := a.roster.session(jid); s != nil {
		mayStay := granted.Enter && a.stored.IsMissing() && a.roster.byJID[jid] != nil
		granted = a.stored.restrict(granted, s.Person(), jid)
		granted.Enter = granted.Enter || mayStay
	}
	return granted, isActive || a.stored.exists() || a.stored.IsMissing()
}

// loginRights returns what the login's rules let a client do in the room, and whether login is enabled.
func (a *access) loginRights(jid string) (muc.Rights, bool) {
	s := a.roster.session(jid)
	if !a.cfg.Login.Active() {
		return muc.Rights{Open: true, Enter: true, ChatOnly: isChatOnly(s)}, false
	}
	if s == nil {
		return muc.Rights{}, true
	}
	granted := a.cfg.Login.Rights(s.Person(), localPart(a.JID))
	granted.ChatOnly = isChatOnly(s)
	return granted, true
}

func (a *access) mayEnter(jid string) bool {
	if a.cfg.Login == nil {
		return true
	}
	rights, _ := a.rights(jid)
	return muc.Decide(rights, muc.Meeting{Open: true, Banned: a.MUC.Admission().IsBanned(a.MUC.Admission().UserOf(rights))}) == nil
}

// hidesRoom reports whether st is an IQ of somebody whom the rules keep out. The room's features would tell them that
// it is stored.
func (a *access) hidesRoom(jid string, st *stanza.Element) bool {
	if a.cfg.Login == nil || st.Local != "iq" {
		return false
	}
	if _, isPresent := a.MUC.OccupantByJID(jid); isPresent {
		return false
	}
	granted, _ := a.loginRights(jid)
	return !granted.Enter
}

// reportDenied tells the login if st is a join that the MUC has just refused for lack of rights.
func (a *access) reportDenied(s Session, st *stanza.Element) {
	isAvailable := st.Local == "presence" && st.Attr("type") == ""
	if a.cfg.Login == nil || !isAvailable || a.roster.byJID[s.JID()] != nil {
		return
	}
	if rights, active := a.loginRights(s.JID()); active && muc.Decide(rights, muc.Meeting{Open: a.MUC.Admission().IsOpen()}) != nil {
		a.cfg.Login.Denied(s.Person(), localPart(a.JID))
	}
}

// refresh re-evaluates the rights of one client.
func (a *access) refresh(now time.Time, jid string) {
	a.gate.run(now, jid, func(now time.Time) { a.Effects.ApplyMUC(now, a.MUC.RefreshRights(now, jid)) })
}

// refreshAll re-evaluates the rights of all occupants.
func (a *access) refreshAll(now time.Time) {
	if a.gate.Hold(a.refreshAll) {
		return
	}
	for _, o := range a.MUC.Occupants() {
		if o.Local {
			a.refresh(now, o.JID)
		}
	}
	for _, r := range a.roster.remote {
		a.Effects.ApplyMUC(now, a.MUC.Change(now, mucRemote(r.occupant)))
	}
}

// followStoredRoom looks the stored room up, and re-evaluates everybody's rights if it has changed.
func (a *access) followStoredRoom(now time.Time) {
	if a.stored.update(now) {
		a.refreshAll(now)
		a.notifyRightsChanged()
	}
}

// admitReturning runs the admission of somebody who has been in this meeting, under the stored room that the meeting had.
func (a *access) admitReturning(now time.Time, admit func()) {
	a.stored.isReturn = true
	a.followStoredRoom(now)
	admit()
	a.stored.isReturn = false
}

func (a *access) Tick(now time.Time) {
	if a.stored.isOutdated() {
		a.followStoredRoom(now)
	}
}

// RefreshStoredRooms has every meeting follow its stored room, after some of those have changed.
func (r *Rooms) RefreshStoredRooms() {
	r.postToAll(func(c *Conference, now time.Time) { c.access.followStoredRoom(now) })
}

// RefreshRights re-evaluates everybody's rights after the rules have changed.
func (r *Rooms) RefreshRights() {
	r.postToAll(func(c *Conference, now time.Time) {
		c.stored.update(now)
		c.access.refreshAll(now)
		c.notifyRightsChanged()
	})
}

// CheckLogin reports whether the login's rules let a user into a running meeting, and records a denial. It looks no room up.
func (r *Rooms) CheckLogin(person, jid string) bool {
	if muc.Decide(r.cfg.rightsOf(person, jid), muc.Meeting{Open: true}) == nil {
		return true
	}
	r.cfg.Login.Denied(person, localPart(jid))
	return false
}

// Occupied finds out whether the meeting of a room has a participant at any node. It calls answer once, from any goroutine.
func (r *Rooms) Occupied(room string, answer func(bool)) {
	main, _ := mapper.Mapper{Domain: r.cfg.Domain}.Main(room)
	err := r.post(main, true, whenOpen(func(c *Conference, _ time.Time) { answer(c.MUC.Admission().IsOpen()) }))
	if err != nil {
		answer(false)
	}
}

// Preflight answers a conference request: it calls answer once, from any goroutine, with why a user's login would not
// let them join a room now, or with "". It looks the room up only if the answer depends on that.
func (r *Rooms) Preflight(person, jid string, answer func(denial string)) {
	r.preflight(person, jid, func(denial string, _ errcode.Code) { answer(denial) })
}

func (r *Rooms) preflight(person, jid string, answer func(denial string, code errcode.Code)) {
	rights := r.cfg.rightsOf(person, jid)
	decide := func(open bool) {
		refusal := muc.Decide(rights, muc.Meeting{Open: open})
		if refusal == nil {
			answer("", errcode.Code{})
			return
		}
		r.cfg.Login.Denied(person, localPart(jid))
		answer(cmp.Or(refusal.Text, refusal.Condition), refusal.Code)
	}
	switch {
	case muc.Decide(rights, muc.Meeting{}) == nil, muc.Decide(rights, muc.Meeting{Open: true}) != nil:
		decide(false)
	case r.cfg.isRetired(time.Now(), jid): // no host will come, which the refusal of the join says
		decide(true)
	default:
		r.Occupied(jid, decide)
	}
}

// handleLogin answers a conference request or a logout where login is enabled, and reports whether st was one. A user
// who may not open the room is told to log in, or to wait, until the room is occupied.
func (r *Router) handleLogin(s Session, st *stanza.Element) bool {
	login := r.rooms.cfg.Login
	if !login.Active() {
		return false
	}
	if r.requests.IsLogout(st) {
		r.logOut(s, st)
		return true
	}
	request, ok := r.requests.ParseRequest(st)
	if !ok || request.Room == "" {
		return false
	}
	person := s.Person()
	if name, token := login.SessionToken(person); request.Session != "" && (name == "" || token != "") { // otherwise it has a JWT
		person, ok = login.VerifySessionToken(request.Session)
		if !ok && !login.KnowsLogouts() { // the client keeps its token
			refuse(s, st, "wait", "service-unavailable")
			return true
		}
		if !ok {
			s.Send(r.requests.InvalidSession(st).Bytes())
			return true
		}
		if person != s.Person() {
			s.SetPerson(person)
			r.refreshRights(s)
		}
	}
	r.rooms.preflight(person, request.Room, func(denial string, code errcode.Code) {
		name, token := login.SessionToken(person)
		// A user who has just given a password gets a session token in any case, and an error reply cannot carry one.
		if denial != "" && (token == "" || request.Session != "") {
			s.Send(r.requests.NotAuthorized(st, denial, code).Bytes())
			return
		}
		s.Send(r.requests.Ready(st, request.Room, &focus.Login{Identity: name, Session: token, MustWait: denial != ""}).Bytes())
	})
	return true
}

// logOut runs on the goroutine of the stream, so only that waits for the disk. The stream becomes a guest's even if the session cannot be ended.
func (r *Router) logOut(s Session, st *stanza.Element) {
	person := s.Person()
	s.SetPerson("")
	r.refreshRights(s)
	if err := r.rooms.cfg.Login.LogOut(person, r.requests.LogoutSession(st)); err != nil {
		s.Send(stanza.ErrorReply(st, "wait", "internal-server-error", err.Error()).Bytes())
		return
	}
	s.Send(stanza.Result(st).Bytes())
}

// refreshRights has the rooms of s re-evaluate its rights.
func (r *Router) refreshRights(s Session) {
	r.rooms.postToRoomsOf(s.JID(), func(c *Conference, now time.Time) { c.access.refresh(now, s.JID()) })
}

func localPart(jid string) string {
	local, _, _ := strings.Cut(jid, "@")
	return local
}
