package access

import (
	"errors"
	"net/http"

	"github.com/atoll-mesh/atoll/node/login"
)

func (h SessionHandler) changePassword(w http.ResponseWriter, r *http.Request) {
	person, err := h.identify(r)
	if err != nil {
		refuseToken(w, err)
		return
	}
	var typed struct {
		Old string `json:"password"`
		New string `json:"new_password"`
	}
	if !readCredentials(w, r, &typed, `want {"password": ..., "new_password": ...}`) {
		return
	}
	change := login.PasswordChange{User: h.Login.User(person), From: h.Visitor(r), Old: typed.Old, New: typed.New}
	person, err = h.Login.ChangePassword(r.Context(), h.Accounts, change)
	var failure *login.PasswordError
	switch {
	case err == nil:
		h.respondSession(w, person)
	case errors.As(err, &failure):
		refusePassword(w, failure, http.StatusForbidden, "forbidden") // 401 would say that the session has ended
	case errors.Is(err, login.ErrNoPassword):
		refuse(w, http.StatusForbidden, "forbidden", err.Error())
	case errors.Is(err, login.ErrBadPassword):
		refuse(w, http.StatusBadRequest, "invalid", err.Error())
	default:
		refuse(w, http.StatusServiceUnavailable, "unavailable", err.Error())
	}
}

func (h SessionHandler) logOutEverywhere(w http.ResponseWriter, r *http.Request) {
	person, err := h.identify(r)
	if err != nil {
		refuseToken(w, err)
		return
	}
	err = h.Login.EndOwnSessions(r.Context(), h.Login.User(person))
	switch {
	case err == nil:
		w.WriteHeader(http.StatusNoContent)
	case errors.Is(err, login.ErrNobody):
		refuse(w, http.StatusForbidden, "forbidden", err.Error())
	default:
		refuse(w, http.StatusServiceUnavailable, "unavailable", err.Error())
	}
}
