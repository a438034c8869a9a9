package api

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

// Edit holds the writable fields of a [Room]. An absent one stays as it is.
type Edit struct {
	Name                *string         `json:"name,omitempty"` // "" asks for a generated one
	Title               *string         `json:"title,omitempty"`
	Owner               *string         `json:"owner,omitempty"`
	CoHosts             *[]string       `json:"co_hosts,omitempty"`
	Access              *stored.Access  `json:"access,omitempty"`
	Controls            map[string]bool `json:"controls,omitempty"`
	RecordingsNeedLogin *bool           `json:"recordings_need_login,omitempty"`
	Expires             json.RawMessage `json:"expires,omitempty"` // null for never
	// Ticket is that of a moderator of the meeting that is running under the name.
	Ticket string `json:"ticket,omitempty"`

	named named // set by [Server.resolve]
}

// lastYear keeps an expiry within what RFC 3339 can express in UTC.
const lastYear = 9999

// apply returns the settings after the edit, but for the name. It judges only values that change, so that a form may send all of them back.
func (e Edit) apply(before stored.Settings, c Caller, hasLogin bool) (stored.Settings, error) {
	s := before
	assign(&s.Title, e.Title)
	assign(&s.Access, e.Access)
	assign(&s.RecordingsNeedLogin, e.RecordingsNeedLogin)
	e.named.apply(&s)
	for name, on := range e.Controls {
		control, known := controls[name]
		if !known {
			return s, Invalid.Errorf("controls: unknown field %.40q; want %s", name, strings.Join(slices.Sorted(maps.Keys(controls)), ", "))
		}
		if on {
			s.Controls |= control
		} else {
			s.Controls &^= control
		}
	}
	if err := e.applyExpiry(&s, c.Now); err != nil {
		return s, err
	}
	switch {
	case !hasLogin && s.Access == stored.Login && before.Access != stored.Login:
		return s, Invalid.Errorf("access: this site has no login")
	case !hasLogin && s.RecordingsNeedLogin && !before.RecordingsNeedLogin:
		return s, Invalid.Errorf("recordings_need_login: this site has no login")
	}
	if err := s.Validate(); err != nil {
		return s, Invalid.Errorf("%v", err).Because(errcode.Of(err))
	}
	return s, nil
}

func (e Edit) applyExpiry(s *stored.Settings, now time.Time) error {
	if e.Expires == nil {
		return nil
	}
	var expires *time.Time
	switch err := json.Unmarshal(e.Expires, &expires); {
	case err != nil, expires != nil && expires.UTC().Year() > lastYear:
		return Invalid.Errorf("expires: want a time such as 2030-07-31T18:00:00Z, or null")
	case expires == nil:
		s.Expires = 0
	case expires.Unix() <= now.Unix() && (s.Expires == 0 || expires.Unix() != s.Expires):
		return Invalid.Errorf("expires: want a time in the future").Because(errcode.ExpiryInPast)
	default:
		s.Expires = expires.Unix()
	}
	return nil
}

func assign[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}
