package api

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// RoomsPath is the collection of stored rooms, on both ports.
const RoomsPath = "/api/v1/stored-rooms"

func (s *Server) list(w http.ResponseWriter, r *http.Request, c Caller) error {
	page, err := ReadPage(r)
	if err != nil {
		return err
	}
	found, err := s.find(c, r.URL.RawQuery, page)
	if err != nil {
		return err
	}
	list := Rooms{Rooms: []Room{}, Partial: !s.cfg.Registry.IsComplete()}
	isUnknownName := len(found) == 0 && r.URL.Query().Has("name")
	if list.Partial && (!c.Operator || isUnknownName || r.URL.Query().Has("title")) {
		return registry.ErrIncomplete
	}
	found, list.Next = Cut(page, found, func(room stored.Room) string { return room.ID })
	for _, room := range found {
		if role := c.RoleIn(room); role != stored.Guest {
			list.Rooms = append(list.Rooms, s.describe(c, room, role))
		}
	}
	generated, err := parseClaim("", c.Site.Tenant)
	list.MayCreate = err == nil && s.permit(c, generated.name) == nil
	WriteJSON(w, http.StatusOK, list)
	return nil
}

// find refuses a filter that is empty or misspelt: a script that deletes what it lists must not get every room.
func (s *Server) find(c Caller, rawQuery string, page Page) (found []stored.Room, err error) {
	filter, err := url.ParseQuery(rawQuery)
	filter.Del("after")
	filter.Del("limit")
	g, name, owner := s.cfg.Registry, filter.Get("name"), filter.Get("owner")
	title := filter.Get("title")
	switch {
	case err != nil, len(filter) > 1, len(filter) == 1 && name+owner+title == "":
		return nil, Invalid.Errorf("want the parameters after and limit, and a value for at most one of name, title and owner")
	case name != "":
		local, err := localPart(name, c.Site.Tenant)
		room, isHeld := g.Named(c.Now, local)
		isOnPage := page.After == "" || room.ID < page.After
		if err == nil && isHeld && isOnPage {
			found = append(found, room)
		}
		return found, err
	case title != "" && !c.Operator:
		return nil, Forbidden.Errorf("title: only the operator can select by it")
	case title != "":
		return g.ListTitled(title, page.After, page.Limit+1), nil
	case owner != "" && !c.Operator:
		return nil, Forbidden.Errorf("owner: only the operator can select by it")
	case owner != "":
		return g.ListOwnedBy(owner, page.After, page.Limit+1), nil
	case c.Operator:
		return g.List(page.After, page.Limit+1), nil
	case c.User.LegacyKey() != "":
		return g.ListOf(c.User, page.After, page.Limit+1, c.HasRole), nil
	}
	if room, ok := g.Get(stored.HostKeyRoom(c.HostKey)); ok && (page.After == "" || room.ID < page.After) {
		found = append(found, room)
	}
	return found, nil
}

// Room returns the room with an ID if the caller has at least a role in it.
func (s *Server) Room(c Caller, id string, least stored.Role) (stored.Room, error) {
	room, found := s.cfg.Registry.Get(id)
	switch isComplete := s.cfg.Registry.IsComplete(); {
	case found && (isComplete || c.Operator):
		return room, authorize(c, room, least)
	case isComplete:
		return room, registry.ErrNotFound
	}
	return room, registry.ErrIncomplete
}

func authorize(c Caller, room stored.Room, least stored.Role) error {
	switch role := c.RoleIn(room); {
	case role == stored.Guest:
		return registry.ErrNotFound
	case role < least:
		return Forbidden.Errorf("only the room's owner can do this").Because(errcode.OwnerOnly)
	}
	return nil
}

func (s *Server) show(w http.ResponseWriter, r *http.Request, c Caller) error {
	room, err := s.Room(c, r.PathValue("id"), stored.CoHost)
	if err == nil {
		s.writeRoom(w, http.StatusOK, c, room, c.RoleIn(room))
	}
	return err
}

func (s *Server) writeRoom(w http.ResponseWriter, status int, c Caller, room stored.Room, role stored.Role) {
	w.Header().Set("ETag", etag(room))
	WriteJSON(w, status, s.describe(c, room, role))
}

// invitation is what a link for guests or viewers tells about its room.
type invitation struct {
	Stored  bool          `json:"stored"`
	Title   string        `json:"title,omitempty"`
	Access  stored.Access `json:"access,omitempty"`
	Alias   string        `json:"alias,omitempty"`
	Retired bool          `json:"retired,omitempty"`
}

func (s *Server) serveInvitation(w http.ResponseWriter, r *http.Request, c Caller) error {
	tenant, name, hasTenant := strings.Cut(r.URL.Query().Get("room"), "/")
	if !hasTenant {
		tenant, name = c.Site.Tenant, tenant
	}
	local := mapper.Name(name)
	if local == "" {
		return Invalid.Errorf("room: want a name, or tenant/name")
	}
	if tenant != "" {
		local = "[" + mapper.Tenant(tenant) + "]" + local
	}
	if !s.cfg.Registry.IsComplete() {
		return registry.ErrIncomplete
	}
	WriteJSON(w, http.StatusOK, s.invitationTo(c, local))
	return nil
}

// invitationTo tells nothing to those whom the operator's rules keep out, and the title only to those who may enter.
func (s *Server) invitationTo(c Caller, linked string) invitation {
	g := s.cfg.Registry
	name, err := g.Unalias(c.Now, linked)
	if err != nil {
		return invitation{Retired: true}
	}
	if !c.Decide(permit.Subject{Name: name}).Rights.Enter {
		return invitation{}
	}
	room, isStored := g.Named(c.Now, name)
	if !isStored {
		return invitation{Retired: g.IsRetired(c.Now, name)}
	}
	room.Access = g.AccessTo(c.Now, room)
	answer := invitation{Stored: true, Access: room.Access}
	if c.Decide(permit.Stored(room)).Rights.Enter {
		answer.Title = mapper.PublicTitle(room.Title)
		answer.Alias = room.Alias(name)
	}
	return answer
}
