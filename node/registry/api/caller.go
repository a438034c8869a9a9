package api

import (
	"cmp"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/web"
)

// Caller is who has sent a request. At most one of Operator, User and HostKey is set, and none for a guest.
type Caller struct {
	Operator bool // by an API key, or on the admin port
	User     *rights.Person
	HostKey  string // the current one of the room stored.HostKeyRoom(HostKey)

	Actor audit.Party
	Site  web.Site
	Now   time.Time // of the request

	person string // User, encoded
	login  Login
	rooms  *registry.Registry
}

// Author returns the caller as the author of a change.
func (c Caller) Author() registry.Author {
	switch {
	case c.Operator:
		return registry.Operator
	case c.User.Key() == "":
		return registry.Guest
	}
	return registry.User
}

// Decide returns what the caller may do with a room or a recording.
func (c Caller) Decide(s permit.Subject) permit.Verdict {
	v := permit.Decide(c.login, permit.Caller{Operator: c.Operator, User: c.User, HostKey: c.HostKey}, s)
	if v.IsNamed {
		c.rooms.NoteHost(c.User)
	}
	return v
}

// RoleIn returns the caller's role in a room.
func (c Caller) RoleIn(room stored.Room) stored.Role { return c.Decide(permit.Stored(room)).Role }

// HasRole is a [registry.Filter].
func (c Caller) HasRole(room stored.Room) bool { return c.RoleIn(room) != stored.Guest }

// RoleName returns a role as the API spells it.
func RoleName(role stored.Role) string {
	return [...]string{stored.Guest: "guest", stored.CoHost: "co_host", stored.Owner: "owner"}[role]
}

var errBadCredential = Unauthorized.Errorf("the bearer token is not valid, or no longer")

// Identify returns the caller of a request to the public port.
func (s *Server) Identify(r *http.Request) (Caller, error) {
	c := Caller{Site: web.SiteOf(r), login: s.cfg.Login, rooms: s.cfg.Registry}
	token, err := Bearer(r)
	c.Operator = s.cfg.Settings().Keys.Has(token)
	if c.Operator {
		return c, nil
	}
	if refusal := s.limits.requests.take(time.Now(), r); refusal != nil {
		return Caller{}, refusal
	}
	if err != nil || token == "" {
		return c, err
	}
	if id := stored.HostKeyRoom(token); id != "" {
		c.HostKey = token
		room, found := s.cfg.Registry.Get(id)
		switch {
		case !s.cfg.Registry.IsComplete():
			return Caller{}, registry.ErrIncomplete
		case found && c.RoleIn(room) != stored.Guest:
		case r.Method == http.MethodGet:
			return Caller{}, errBadCredential
		default:
			return Caller{}, cmp.Or(s.cfg.Registry.Confirm(registry.Guest, id), error(errBadCredential))
		}
		return c, nil
	}
	if c.person, err = s.cfg.Login.Identify(r.Context(), token); errors.Is(err, login.ErrIncomplete) {
		return Caller{}, Unavailable.Errorf("%v", err)
	} else if err != nil {
		return Caller{}, errBadCredential
	}
	if !s.cfg.Login.Active() && strings.Count(token, ".") == 2 {
		return c, nil // meetings ignore a link's JWT too. Anything else may be a mistyped API key
	}
	c.User = s.cfg.Login.User(c.person)
	if c.User == nil {
		return Caller{}, errBadCredential
	}
	return c, nil
}

// Bearer returns a request's bearer token, or "" if it has no Authorization header.
func Bearer(r *http.Request) (string, error) {
	values := r.Header.Values("Authorization")
	if len(values) == 0 {
		return "", nil
	}
	parts := strings.Fields(values[0])
	if len(values) > 1 || len(parts) != 2 || !strings.EqualFold(parts[0], "Bearer") {
		return "", Unauthorized.Errorf("want one Authorization header with a bearer token")
	}
	return parts[1], nil
}
