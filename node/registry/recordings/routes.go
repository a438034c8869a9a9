package recordings

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

const routePath = "/api/v1/owned-recordings"

var errNotFound = api.NotFound.Errorf("%v", archive.ErrNotFound)

// Archive has the files: node/record/archive.
type Archive interface {
	Describe(ctx context.Context, ids ...string) map[string]archive.Entry
	Erase(ctx context.Context, id string) (archive.Deletion, error)
	Link(now time.Time, id string) archive.Link
	Sign(sharelink.Grant) archive.Link
	Verify(now time.Time, token string) (sharelink.Grant, error)
}

// Routes serves the recordings to their owners and co-hosts.
type Routes struct {
	Owners   *Owners
	Archive  Archive
	HasLogin func() bool
	Trail    Trail // may be nil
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
	if record, ok := s.Owners.get(r.PathValue("id")); ok {
		found = s.views(r.Context(), c, record)
	}
	switch {
	case len(found) == 0:
		return view{}, errNotFound
	case found[0].role < least:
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
		NeedLogin *bool `json:"need_login"`
	}
	if err := api.ReadJSON(r, &edit); err != nil {
		return err
	}
	v, err := s.open(r, c, stored.Owner)
	if err == nil && edit.NeedLogin != nil {
		v.record, err = s.requireLogin(c, v, *edit.NeedLogin)
		if registry.IsInEffect(err) {
			detail := "need_login " + strconv.FormatBool(*edit.NeedLogin)
			s.record(c, v, v.record.ID, audit.Entry{Action: audit.ChangeRecording, Detail: detail, Withdraws: *edit.NeedLogin})
		}
	}
	if err == nil {
		api.WriteJSON(w, http.StatusOK, s.describe(c, v))
	}
	return err
}

func (s Routes) requireLogin(c api.Caller, v view, needed bool) (ownership, error) {
	if needed && !v.record.NeedsLogin(v.room) && !s.HasLogin() {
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
		RevokeOthers bool `json:"revoke_others"`
	}
	if err := api.ReadJSON(r, &request); err != nil {
		return err
	}
	v, err := s.open(r, c, stored.Owner)
	if err == nil && request.RevokeOthers {
		revoke := func(r ownership) ownership { return r.RevokeLinks(c.Now) }
		_, err = s.Owners.update(c.Author().Withdrawal(), v.record.ID, revoke)
	}
	if errors.Is(err, table.ErrNotDurable) {
		s.record(c, v, v.record.ID, audit.Entry{Action: audit.LinkRecording, Detail: "all revoked", Withdraws: true})
	}
	if err != nil {
		return err
	}
	shared := s.Archive.Link(c.Now, v.record.ID)
	detail := shared.Label()
	if request.RevokeOthers {
		detail += ", all others revoked"
	}
	s.record(c, v, v.record.ID, audit.Entry{Action: audit.LinkRecording, Detail: detail, Withdraws: request.RevokeOthers})
	api.WriteJSON(w, http.StatusOK, Link{URL: shared.URL, Token: shared.Token, Expires: shared.Expires})
	return nil
}

func (s Routes) delete(w http.ResponseWriter, r *http.Request, c api.Caller) error {
	v, err := s.open(r, c, stored.Owner)
	if record, _ := s.Owners.get(r.PathValue("id")); record.Deleted && errors.Is(err, errNotFound) {
		return cmp.Or(s.Owners.forget(c.Author(), record.ID), err) // an earlier attempt may be unsaved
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

// unlock exchanges a link for a pass, which keeps all its other limits.
func (s Routes) unlock(w http.ResponseWriter, r *http.Request, c api.Caller) error {
	if c.User == nil && !c.Operator {
		return api.Unauthorized.Errorf("%v", sharelink.ErrNeedsLogin)
	}
	g, err := s.Archive.Verify(c.Now, r.PathValue("token"))
	if err != nil {
		return api.Forbidden.Errorf("%v", err).Because(errcode.LinkInvalid)
	}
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
	v := view{record: record, room: s.Owners.roomOf(record), entry: s.Archive.Describe(r.Context(), g.ID)[g.ID]}
	if !c.Decide(permit.Subject{Name: v.name()}).InScope {
		return api.Forbidden.Errorf("your login is for other rooms").Because(errcode.TokenScope)
	}
	if expires := v.passExpiry(c.Now); expires.Before(g.Expires) {
		g.Expires = expires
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
