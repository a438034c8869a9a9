package api

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

// Code tells programs why a request was refused. The values never change.
type Code string

// The codes.
const (
	Invalid       Code = "invalid"
	Unauthorized  Code = "unauthorized"
	Forbidden     Code = "forbidden"
	Insecure      Code = "insecure"
	Quota         Code = "quota"
	NotFound      Code = "not_found"
	NameTaken     Code = "name_taken"
	NameInUse     Code = "name_in_use"
	OutdatedNodes Code = "outdated_nodes"
	Changed       Code = "changed"
	TooLarge      Code = "too_large"
	RateLimited   Code = "rate_limited"
	Unavailable   Code = "unavailable"
	Full          Code = "full"
	// Unconfirmed is the only code after which something has changed.
	Unconfirmed Code = "unconfirmed"
)

var statuses = map[Code]int{
	Invalid: http.StatusBadRequest, Unauthorized: http.StatusUnauthorized,
	Forbidden: http.StatusForbidden, Insecure: http.StatusForbidden, Quota: http.StatusForbidden, NotFound: http.StatusNotFound,
	NameTaken: http.StatusConflict, NameInUse: http.StatusConflict, OutdatedNodes: http.StatusConflict,
	Changed: http.StatusPreconditionFailed, TooLarge: http.StatusRequestEntityTooLarge, RateLimited: http.StatusTooManyRequests,
	Unavailable: http.StatusServiceUnavailable, Full: http.StatusInsufficientStorage,
	Unconfirmed: http.StatusServiceUnavailable,
}

// Error is a refusal that the caller is told.
type Error struct {
	Code       Code              `json:"code"`
	Message    string            `json:"message"`
	Cause      map[string]string `json:"cause,omitempty"`
	RetryAfter time.Duration     `json:"-"`
}

// ErrorBody is the response that carries an Error.
type ErrorBody struct {
	Error *Error `json:"error"`
	// Changed is the room after an unconfirmed change. Its new host key may be the only way to it.
	Changed *Room `json:"changed,omitempty"`
}

func (e *Error) Error() string { return e.Message }

// Because adds the error code by which a client can translate the message.
func (e *Error) Because(code errcode.Code) *Error {
	e.Cause = code.JSON()
	return e
}

// Errorf returns a refusal with this code.
func (c Code) Errorf(format string, args ...any) *Error {
	return &Error{Code: c, Message: fmt.Sprintf(format, args...)}
}

// ErrInUse is the refusal of [Config].CheckClaim.
var ErrInUse error = NameInUse.Errorf("a meeting is running under this name, and only its moderator can store it")

// WriteError responds with an [Error], or with what an error of package registry means. The text of any other error is not for the caller.
func WriteError(w http.ResponseWriter, err error) {
	e := refusalOf(err)
	if e == nil {
		e = Unavailable.Errorf("the node cannot do this now; try again")
	}
	if e.RetryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int((e.RetryAfter+time.Second-1)/time.Second)))
	}
	if e.Code == Unauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	WriteJSON(w, statuses[e.Code], ErrorBody{Error: e})
}

func refusalOf(err error) (e *Error) {
	if errors.As(err, &e) {
		return e
	}
	if errors.As(err, new(registry.InvalidError)) {
		return Invalid.Errorf("%v", err).Because(errcode.Of(err))
	}
	switch {
	case errors.Is(err, table.ErrNotDurable):
		return Unconfirmed.Errorf("the change is in effect, but the node could not save it, so a restart may undo it")
	case errors.Is(err, table.ErrNoSpace):
		return Full.Errorf("nothing has changed, because the node's disk is full")
	case errors.Is(err, table.ErrFull):
		return Full.Errorf("nothing has changed, because the cluster's budget for such records is used up")
	}
	for cause, code := range map[error]Code{
		registry.ErrNotFound: NotFound, registry.ErrNameTaken: NameTaken, registry.ErrFull: Full, registry.ErrQuota: Quota, registry.ErrIncomplete: Unavailable,
		registry.ErrUnsavedHeir: Unavailable,
	} {
		if errors.Is(err, cause) {
			return code.Errorf("%v", cause)
		}
	}
	return nil
}
