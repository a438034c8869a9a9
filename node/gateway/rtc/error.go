package rtc

import (
	"errors"
	"net/http"
)

// retryAfter is the Retry-After header, in seconds.
const retryAfter = "5"

// Error is a refusal. The client sees its reason.
type Error struct {
	Status int // HTTP status
	Reason string
}

func (e *Error) Error() string { return e.Reason }

// Refuse returns an [Error].
func Refuse(status int, reason string) error { return &Error{Status: status, Reason: reason} }

func badRequest(reason string) error    { return Refuse(http.StatusBadRequest, reason) }
func unprocessable(reason string) error { return Refuse(http.StatusUnprocessableEntity, reason) }

// refusalOf returns what the client is told of an error.
func refusalOf(err error) *Error {
	if refusal, ok := errors.AsType[*Error](err); ok {
		return refusal
	}
	return &Error{Status: http.StatusServiceUnavailable, Reason: "this node cannot take the session now"}
}

func writeError(w http.ResponseWriter, r *http.Request, err error) {
	refusal := refusalOf(err)
	switch refusal.Status {
	case http.StatusUnauthorized:
		challenge := "Bearer"
		if bearerToken(r) != "" {
			challenge += ` error="invalid_token"` // RFC 6750 3.1
		}
		w.Header().Set("WWW-Authenticate", challenge)
	case http.StatusConflict, http.StatusTooManyRequests, http.StatusServiceUnavailable:
		w.Header().Set("Retry-After", retryAfter)
	}
	http.Error(w, refusal.Reason, refusal.Status)
}
