package recordings

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

const routePath = "/api/v1/owned-recordings"

var errNotFound = api.NotFound.Errorf("%v", archive.ErrNotFound)

// Archive has the files: node/record/archive.
type Archive interface {
	Describe(ctx context.Context, ids ...string) map[string]archive.Entry
	Erase(ctx context.Context, id string) (archive.Deletion, error)
	Lifetimes() sharelink.Lifetimes
	Link(id, holder string, expires time.Time) archive.Link
	Sign(sharelink.Grant) archive.Link
	Verify(now time.Time, token string) (sharelink.Grant, error)
}

// Routes serves the recordings to their owners and co-hosts.
type Routes struct {
	Owners  *Owners
	Archive Archive
	// EntersEverywhere reports whether no login rule keeps a user out of any room.
	EntersEverywhere func(*rights.Person) bool
	Trail            Trail // may be nil
}

// AddTo adds the routes to the API.
func (s Routes) AddTo(server *api.Server) {
	server.Handle("GET "+routePath, s.list)
	server.Handle("GET "+routePath+"/{id}", s.show)
	server.Handle("PATCH "+routePath+"/{id}", server.LimitChanges(s.change))
	server.Handle("DELETE "+routePath+"/{id}", server.LimitChanges(s.delete))
	server.Handle("POST "+routePath+"/{id}/links", server.LimitChanges(s.share))
	server.Handle("POST /api/v1/recordings/{token}/session", s.unlock)
}

// open returns the recording in a request's path, if the caller has at least a role.
func (s Routes) open(r *http.Request, c api.Caller, least stored.Role) (view, error) {
	if !s.Owners.rooms.IsComplete() {
		return view{}, registry.ErrIncomplete
	}
	var found []view
	if record, ok := s.Owners.get(r.PathValue("id")); ok && s.Owners.mayHaveRole(c, record) {
		found = s.views(r.Context(), c, record)
	}
	switch {
	case len(found) == 0:
		return view{}, errNotFound
	case found[0].Role < least:
		return view{}, api.Forbidden.Errorf("only the recording's owner may do this").Because(errcode.OwnerOnly)
	}
	return found[0], nil
}

func (s Routes) show(w http.ResponseWriter, r *http.Request, c api.Caller) error {
	v, err := s.open(r, c, stored.CoHost)
	if err == nil {
		api.WriteJSON(w, http.StatusOK, s.describe(c, v))
	}
	return err
}

func (s Routes) change(w http.ResponseWriter, r *http.Request, c api.Caller) error {
	var edit struct {
		NeedLogin *bool   `json:"need_login"`
		Title     *string `json:"title"`
	}
	if err := api.ReadJSON(r, &edit); err != nil {
		return err
	}
	v, err := s.open(r, c, stored.Owner)
	if err == nil && edit.Title != nil {
		err = checkTitle(*edit.Title)
	}
	if err == nil && edit.NeedLogin != nil {
		v.record, err = s.requireLogin(c, v, *edit.NeedLogin)
		if registry.IsInEffect(err) {
			detail := "need_login " + strconv.FormatBool(*edit.NeedLogin)
			s.record(c, v, v.record.ID, audit.Entry{Action: audit.ChangeRecording, Detail: detail, Withdraws: *edit.NeedLogin})
		}
	}
	if err == nil && edit.Title != nil {
		err = s.Owners.rename(c.Now, v.record.ID, strings.TrimSpace(*edit.Title))
		if registry.IsInEffect(err) {
			s.record(c, v, v.record.ID, audit.Entry{Action: audit.ChangeRecording, Detail: "title"})
		}
	}
	if err == nil {
		api.WriteJSON(w, http.StatusOK, s.describe(c, v))
	}
	return err
}

func checkTitle(title string) error {
	isUnfit := func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) }
	switch {
	case utf8.RuneCountInString(title) > stored.MaxTitle:
		cause := errcode.TitleTooLong.With(stored.MaxTitle)
		return api.Invalid.Errorf("title: want at most %d characters", stored.MaxTitle).Because(cause)
	case strings.ContainsFunc(title, isUnfit):
		return api.Invalid.Errorf("title: want one line without control characters").Because(errcode.TitleInvalid)
	}
	return nil
}

func (s Routes) requireLogin(c api.Caller, v view, needed bool) (ownership, error) {
	if needed && !v.record.NeedsLogin(v.room) && !s.Owners.policy.Login.Active() {
		return v.record, api.Invalid.Errorf("need_login: this site has no login")
	}
	priority := table.Ordinary
	if needed {
		priority = c.Author().Withdrawal()
	}
	change := func(r ownership) ownership { return r.RequireLogin(c.Now, v.room, needed) }
	return s.Owners.update(priority, v.record.ID, change)
}

func (s Routes) share(w http.ResponseWriter, r *http.Request, c api.Caller) error {
	var request struct {
		RevokeOthers bool   `json:"revoke_others"`
		Lifetime     *int64 `json:"lifetime_seconds"`
	}
	if err := api.ReadJSON(r, &request); err != nil {
		return err
	}
	v, err := s.open(r, c, stored.Owner)
	if err != nil {
		return err
	}
	lifetime, err := s.Archive.Lifetimes().Choose(request.Lifetime)
	if err != nil {
		return api.Invalid.Errorf("lifetime_seconds: %v", err)
	}
	if request.RevokeOthers {
		revoke := func(r ownership) ownership { return r.RevokeLinks(c.Now) }
		_, err = s.Owners.update(c.Author().Withdrawal(), v.record.ID, revoke)
	}
	if errors.Is(err, table.ErrNotDurable) {
		s.record(c, v, v.record.ID, audit.Entry{Action: audit.LinkRecording, Detail: "all revoked", Withdraws: true})
	}
	if err != nil {
		return err
	}
	expires := c.Now.Add(lifetime)
	holder := s.linkHolder(c, v, expires)
	shared := s.Archive.Link(v.record.ID, holder, expires)
	detail := audit.Party{Kind: audit.Link, ID: sharelink.Digest(sharelink.Grant{Holder: holder}, shared.Token)}.Label()
	if request.RevokeOthers {
		detail += ", all others revoked"
	}
	s.record(c, v, v.record.ID, audit.Entry{Action: audit.LinkRecording, Detail: detail, Withdraws: request.RevokeOthers})
	api.WriteJSON(w, http.StatusOK, Link{URL: shared.URL, Token: shared.Token, Expires: shared.Expires})
	return nil
}

// linkHolder gives each link its own, because that is its name in the audit trail.
func (s Routes) linkHolder(c api.Caller, v view, expires time.Time) string {
	if c.Operator {
		return sharelink.Operator
	}
	m := maker{Ref: s.Owners.remember(c.User), Needs: rankOwner}
	if c.HostKey != "" {
		m.Room = v.room.ID
		m.HostKey = hostKeyOf(*v.room)
	}
	return s.Owners.newHolder(m, rand.Text(), expires)
}

func (s Routes) checkDeletion(c api.Caller, v view) error {
	switch {
	case !v.MayDelete:
		const text = "the operator requires this recording, and alone can delete it"
		return api.Forbidden.Errorf(text).Because(errcode.MustBeRecorded)
	case c.Operator, v.entry.JID != "", v.entry.State == archive.Deleting:
		return nil
	case s.Owners.policy.MustRecord("") && (v.room == nil || v.record.Tenure == nil),
		v.room == nil && !s.EntersEverywhere(c.User):
		return api.Unavailable.Errorf("this server cannot tell which rules apply to the recording; ask one that has it")
	}
	return nil
}

func (s Routes) delete(w http.ResponseWriter, r *http.Request, c api.Caller) error {
	v, err := s.open(r, c, stored.Owner)
	if record, _ := s.Owners.get(r.PathValue("id")); record.Deleted && errors.Is(err, errNotFound) {
		return cmp.Or(s.Owners.forget(c.Author(), record.ID), err) // an earlier attempt may be unsaved
	}
	if err == nil {
		err = s.checkDeletion(c, v)
	}
	if err != nil {
		return err
	}
	switch deletion, err := s.Archive.Erase(r.Context(), v.record.ID); {
	case errors.Is(err, archive.ErrRecording):
		return api.Invalid.Errorf("%v; stop it first", err).Because(errcode.RecordingRunning)
	case errors.Is(err, archive.ErrForeign):
		return api.Invalid.Errorf("%v", err)
	case errors.Is(err, archive.ErrUnfinished) && c.Operator:
		return api.Unavailable.Errorf("%v", err)
	case errors.Is(err, archive.ErrUnfinished): // the store's error names hosts and folders
		return api.Unavailable.Errorf("%v", archive.ErrUnfinished)
	case err != nil:
		return err
	case !deletion.Found && len(deletion.Absent) > 0:
		return api.Unavailable.Errorf("a server that may have the recording does not answer")
	}
	if err := s.Owners.forget(c.Author(), v.record.ID); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// unlock exchanges a link for a pass, which keeps all its other limits. The right is that of the link's maker, so
// the rules need not let the user into the room.
func (s Routes) unlock(w http.ResponseWriter, r *http.Request, c api.Caller) error {
	if c.User == nil && !c.Operator {
		return api.Unauthorized.Errorf("%v", sharelink.ErrNeedsLogin)
	}
	g, err := s.Archive.Verify(c.Now, r.PathValue("token"))
	if err != nil {
		return api.Forbidden.Errorf("%v", err).Because(errcode.LinkInvalid)
	}
	wasPass := g.IsPass
	g.IsPass = true
	switch err := s.Owners.Check(g, ""); {
	case errors.Is(err, sharelink.ErrDeleted):
		return errNotFound
	case errors.Is(err, sharelink.ErrRevoked):
		return api.Forbidden.Errorf("%v", err).Because(errcode.LinkInvalid)
	case err != nil:
		return err
	}
	record, _ := s.Owners.get(g.ID)
	v := s.Owners.judge(c, record, s.Archive.Describe(r.Context(), g.ID)[g.ID])
	if !v.InScope {
		return api.Forbidden.Errorf("your login is for other rooms").Because(errcode.TokenScope)
	}
	if expires := v.passExpiry(c.Now); expires.Before(g.Expires) {
		g.Expires = expires
	}
	if !wasPass && c.User.Key() != "" {
		m := maker{Ref: s.Owners.remember(c.User), Needs: rankUser, Session: c.User.Mark(), Source: g.Holder}
		g.Holder = s.Owners.newHolder(m, "", g.Expires)
	}
	pass := s.Archive.Sign(g)
	s.record(c, v, g.ID, audit.Entry{Action: audit.LinkRecording, Detail: pass.Label() + ", for a login"})
	api.WriteJSON(w, http.StatusOK, map[string]string{"token": pass.Token})
	return nil
}

func localPart(jid string) string {
	local, _, _ := strings.Cut(jid, "@")
	return local
}
