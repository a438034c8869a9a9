package access

import (
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

const maxCredentialBytes = 4 << 10

// SessionHandler serves /api/v1/session. A token is taken only from the Authorization header.
//
//	GET     the bearer's user, or null without a bearer
//	POST    logs in with {"name","password"}, where and as often as SASL PLAIN would
//	DELETE  ends the bearer's session at all nodes
//
//	POST   /password  changes an account's password with {"password","new_password"}, and begins a new session
//	DELETE /all       logs the bearer's user out everywhere
type SessionHandler struct {
	Login    *login.Service
	Accounts login.AccountEditor
	Visitor  func(*http.Request) stream.Visitor
}

type sessionResponse struct {
	Token string `json:"token,omitempty"`
	User  *user  `json:"user"`
}

type user struct {
	Name   string `json:"name"`
	Handle string `json:"handle"` // what others type to make the user a co-host
}

func (h SessionHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case strings.HasSuffix(r.URL.Path, "/password"):
		h.changePassword(w, r)
	case strings.HasSuffix(r.URL.Path, "/all"):
		h.logOutEverywhere(w, r)
	case r.Method == http.MethodPost:
		h.logIn(w, r)
	case r.Method == http.MethodDelete:
		h.logOut(w, r)
	case r.Header.Get("Authorization") == "":
		respond(w, http.StatusOK, sessionResponse{})
	default:
		if person, err := h.identify(r); err != nil {
			refuseToken(w, err)
		} else {
			respond(w, http.StatusOK, sessionResponse{User: h.describe(person)})
		}
	}
}

// identify fails for a guest.
func (h SessionHandler) identify(r *http.Request) (string, error) {
	person, err := h.Login.Identify(r.Context(), bearer(r))
	if err == nil && person == "" {
		return "", errors.New("nobody is logged in")
	}
	return person, err
}

func (h SessionHandler) describe(person string) *user {
	name, _ := h.Login.SessionToken(person)
	return &user{Name: name, Handle: naming.HandleOf(h.Login, h.Login.User(person))}
}

func (h SessionHandler) logIn(w http.ResponseWriter, r *http.Request) {
	const want = `want {"name": ..., "password": ...}`
	var typed struct{ Name, Password string }
	if !readCredentials(w, r, &typed, want) {
		return
	}
	if typed.Name == "" {
		refuse(w, http.StatusBadRequest, "invalid", want)
		return
	}
	person, failure := h.Login.LogIn(r.Context(), h.Visitor(r), typed.Name, typed.Password)
	if failure != nil {
		refusePassword(w, failure, http.StatusUnauthorized, "unauthorized")
		return
	}
	h.respondSession(w, person)
}

func (h SessionHandler) respondSession(w http.ResponseWriter, person string) {
	_, token := h.Login.SessionToken(person)
	respond(w, http.StatusOK, sessionResponse{Token: token, User: h.describe(person)})
}

// readCredentials decodes the body, or refuses the request and returns false.
func readCredentials(w http.ResponseWriter, r *http.Request, into any, want string) bool {
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxCredentialBytes)).Decode(into)
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		refuse(w, http.StatusRequestEntityTooLarge, "too_large", "the name or the password is too long")
	case err != nil:
		refuse(w, http.StatusBadRequest, "invalid", want)
	}
	return err == nil
}

// refusePassword answers a wrong password with the given status and code.
func refusePassword(w http.ResponseWriter, failure *login.PasswordError, status int, code string) {
	switch {
	case failure.Insecure:
		refuse(w, http.StatusForbidden, "insecure", failure.Text)
	case failure.RetryAfter > 0:
		w.Header().Set("Retry-After", strconv.Itoa(int(math.Ceil(failure.RetryAfter.Seconds()))))
		refuse(w, http.StatusTooManyRequests, "rate_limited", failure.Text)
	case failure.Unavailable:
		refuseBecause(w, http.StatusServiceUnavailable, "unavailable", failure.Text, failure.Code)
	default:
		refuseBecause(w, status, code, failure.Text, failure.Code)
	}
}

// logOut also ends a session whose token it refuses, because a meeting keeps a user whose token has expired.
func (h SessionHandler) logOut(w http.ResponseWriter, r *http.Request) {
	_, invalid := h.identify(r)
	switch err := h.Login.EndSession(bearer(r)); {
	case err != nil && !errors.Is(err, login.ErrNoSession):
		refuse(w, http.StatusServiceUnavailable, "unavailable", err.Error())
	case invalid != nil && !errors.Is(invalid, login.ErrIncomplete):
		refuseToken(w, invalid)
	case err != nil:
		refuse(w, http.StatusForbidden, "forbidden", "an application's token cannot be revoked alone; log out everywhere")
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

func bearer(r *http.Request) string {
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(token)
	}
	return ""
}

func refuseToken(w http.ResponseWriter, err error) {
	if errors.Is(err, login.ErrIncomplete) {
		refuse(w, http.StatusServiceUnavailable, "unavailable", err.Error())
		return
	}
	refuse(w, http.StatusUnauthorized, "unauthorized", err.Error())
}

func refuse(w http.ResponseWriter, status int, code, message string) {
	refuseBecause(w, status, code, message, errcode.Code{})
}

func refuseBecause(w http.ResponseWriter, status int, code, message string, cause errcode.Code) {
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	refusal := map[string]any{"code": code, "message": message}
	if cause.Name != "" {
		refusal["cause"] = cause.JSON()
	}
	respond(w, status, map[string]any{"error": refusal})
}

func respond(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // a client that has disconnected needs no response
}
