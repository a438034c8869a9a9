package rights

import "errors"

// Reason classifies a refusal for the log and for metrics. The values are metric labels, so they never change.
type Reason string

// The reasons. deploy/docs/configure/login.md explains each.
const (
	TokenMalformed Reason = "token_malformed"
	TokenIssuer    Reason = "token_issuer"
	TokenKey       Reason = "token_key"
	TokenSignature Reason = "token_signature"
	TokenAudience  Reason = "token_audience"
	TokenExpired   Reason = "token_expired"
	TokenNotYet    Reason = "token_not_yet_valid"
	RequiredClaim  Reason = "required_claim"
	SessionInvalid Reason = "session_invalid"
	UserLeft       Reason = "user_left"

	WrongPassword        Reason = "wrong_password"
	Throttled            Reason = "throttled"
	DirectoryUnavailable Reason = "directory_unavailable"
	DirectoryDenied      Reason = "directory_denied"

	ProviderUnavailable Reason = "provider_unavailable"
	ProviderSettings    Reason = "provider_settings"
	ProviderDenied      Reason = "provider_denied"
	ProviderState       Reason = "provider_state"
	ProviderResponse    Reason = "provider_response"

	RoomScope Reason = "room_scope"
	RoomEnter Reason = "room_enter"
	RoomOpen  Reason = "room_open"
)

// Reasons returns every reason.
func Reasons() []Reason {
	return []Reason{
		TokenMalformed, TokenIssuer, TokenKey, TokenSignature, TokenAudience, TokenExpired, TokenNotYet, RequiredClaim, SessionInvalid,
		UserLeft, WrongPassword, Throttled, DirectoryUnavailable, DirectoryDenied,
		ProviderUnavailable, ProviderSettings, ProviderDenied, ProviderState, ProviderResponse,
		RoomScope, RoomEnter, RoomOpen,
	}
}

// AfterLogin reports whether the reason denies a room to a user who has logged in successfully.
func (r Reason) AfterLogin() bool { return r == RoomScope || r == RoomEnter || r == RoomOpen }

// Wrap attaches the reason to an error and leaves its text as it is.
func (r Reason) Wrap(err error) error { return &reasonError{err, r} }

// ReasonOf returns the reason that an error carries, or fallback.
func ReasonOf(err error, fallback Reason) Reason {
	var carrier interface{ Reason() Reason }
	if errors.As(err, &carrier) {
		return carrier.Reason()
	}
	return fallback
}

type reasonError struct {
	error

	reason Reason
}

func (e *reasonError) Unwrap() error  { return e.error }
func (e *reasonError) Reason() Reason { return e.reason }
