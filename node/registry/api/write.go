package api

import (
	"cmp"
	"crypto/rand"
	"errors"
	"net/http"
	"slices"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

func (s *Server) create(w http.ResponseWriter, r *http.Request, c Caller) error {
	var edit Edit
	if err := ReadJSON(r, &edit); err != nil {
		return err
	}
	wanted, err := parseClaim(*cmp.Or(edit.Name, new("")), c.Site.Tenant)
	if err != nil {
		return err
	}
	if err := s.permit(c, wanted.name); err != nil {
		return err
	}
	if edit.CoHosts != nil && c.User != nil { // the directory is asked before the room counts
		err = s.limits.changes.take(c.Now, r)
	}
	if err != nil {
		return err
	}
	settings := s.firstSettings(c, wanted.name)
	edit, err = s.resolve(r.Context(), c, edit, settings)
	if err != nil {
		return err
	}
	settings, err = edit.apply(settings, c, s.cfg.Login.Active())
	if err != nil {
		return err
	}
	if err := s.limits.takeRoom(r, c); err != nil {
		return err
	}
	kept, err := s.checkVacant(r.Context(), c, "", wanted, edit.Ticket)
	if err != nil {
		return err
	}
	rules := s.cfg.Settings()
	limits := registry.Limits{Total: rules.Max, PerOwner: rules.MaxPerOwner, Author: c.Author()}
	if c.Operator {
		limits.PerOwner = limits.Total
	}
	room, err := s.cfg.Registry.Create(c.Now, settings, kept, limits)
	if errors.Is(err, registry.ErrQuota) {
		return Quota.Errorf("you may store at most %d rooms; delete one first", limits.PerOwner)
	}
	if !registry.IsInEffect(err) {
		return err
	}
	if c.User != nil {
		s.cfg.Registry.NoteHost(c.User)
	}
	s.record(c, audit.CreateRoom, room, changedFields(stored.Settings{Name: room.Name}, room.Settings))
	w.Header().Set("Location", c.Site.Prefix+RoomsPath+"/"+room.ID)
	s.writeChanged(w, http.StatusCreated, c, room, err)
	return nil
}

// writeChanged responds to a change that is in effect.
func (s *Server) writeChanged(w http.ResponseWriter, status int, c Caller, room stored.Room, unsaved error) {
	if unsaved == nil {
		s.writeRoom(w, status, c, room, stored.Owner)
		return
	}
	body := ErrorBody{Error: refusalOf(unsaved), Changed: new(s.describe(c, room, stored.Owner))}
	WriteJSON(w, statuses[Unconfirmed], body)
}

func (s *Server) change(w http.ResponseWriter, r *http.Request, c Caller) error {
	var edit Edit
	if err := ReadJSON(r, &edit); err != nil {
		return err
	}
	seen, err := s.Room(c, r.PathValue("id"), stored.Owner)
	if err = cmp.Or(err, checkIfMatch(r, seen)); err != nil {
		return err
	}
	wanted, err := renaming(seen, edit.Name, c.Site.Tenant)
	if err != nil {
		return err
	}
	edit, err = s.resolve(r.Context(), c, edit, seen.Settings)
	if err != nil {
		return err
	}
	edited, err := s.edited(c, seen, edit, wanted.name)
	if err != nil {
		return err
	}
	// The check for a meeting waits for other nodes, so it cannot run inside the update.
	isClaim := takesName(c, seen, edited)
	if isClaim {
		if err := s.permit(c, wanted.name); err != nil {
			return err
		}
		if edited.Kept, err = s.checkVacant(r.Context(), c, seen.ID, wanted, edit.Ticket); err != nil {
			return err
		}
	}
	return s.update(w, r, c, func(room stored.Room) (stored.Room, error) {
		name := room.Name
		if isClaim {
			name = wanted.name
			room.Kept = cmp.Or(edited.Kept, room.Kept)
		}
		after, err := s.edited(c, room, edit, name)
		if err == nil && !isClaim && takesName(c, room, after) {
			err = Changed.Errorf("the room has changed meanwhile")
		}
		return after, err
	})
}

// renaming returns the name that a room is to have. A generated one stays in the room's tenant.
func renaming(room stored.Room, typed *string, tenant string) (claim, error) {
	switch {
	case typed == nil, *typed == DisplayName(room.Name):
		return claim{name: room.Name}, nil
	case *typed == "":
		tenant, _ = mapper.Split(room.Name)
		name, err := localPart(generateName(), tenant)
		return claim{name: name, isGenerated: true}, err
	}
	return parseClaim(*typed, tenant)
}

// takesName reports whether an edit renames a room, or revives an expired one.
func takesName(c Caller, before, after stored.Room) bool {
	return after.Name != before.Name || before.IsExpired(c.Now) && !after.IsExpired(c.Now)
}

func (s *Server) edited(c Caller, room stored.Room, edit Edit, name string) (stored.Room, error) {
	settings := room.Settings
	settings.Name = name
	settings, err := edit.apply(settings, c, s.cfg.Login.Active())
	return expel(c, room, room.Edit(c.Now, settings)), err
}

// update changes the room of a request for its owner, and responds with the result.
func (s *Server) update(w http.ResponseWriter, r *http.Request, c Caller, change func(stored.Room) (stored.Room, error)) error {
	var before stored.Room
	room, err := s.cfg.Registry.Update(c.Now, c.Author(), r.PathValue("id"), func(room stored.Room) (stored.Room, error) {
		if err := mayChange(r, c, room); err != nil {
			return room, err
		}
		before = room
		return change(room)
	})
	if !registry.IsInEffect(err) {
		return err
	}
	s.recordUpdate(c, before, room)
	s.writeChanged(w, http.StatusOK, c, room, err)
	return nil
}

func mayChange(r *http.Request, c Caller, room stored.Room) error {
	return cmp.Or(authorize(c, room, stored.Owner), checkIfMatch(r, room))
}

// AllKeys in a [Revocation] replaces the seed, and so every key and the PIN.
const AllKeys stored.KeyKind = "all"

// Revocation is the request that replaces keys.
type Revocation struct {
	Keys []stored.KeyKind `json:"keys"`
}

func (s *Server) revoke(w http.ResponseWriter, r *http.Request, c Caller) error {
	var request Revocation
	if err := ReadJSON(r, &request); err != nil {
		return err
	}
	if _, err := s.Room(c, r.PathValue("id"), stored.Owner); err != nil {
		return err
	}
	known := []stored.KeyKind{stored.HostKey, stored.ViewerKey, stored.StreamKey, AllKeys}
	if len(request.Keys) == 0 || slices.ContainsFunc(request.Keys, func(kind stored.KeyKind) bool { return !slices.Contains(known, kind) }) {
		return Invalid.Errorf("keys: want all, or some of host, viewer and stream; a new name replaces the guest link")
	}
	return s.update(w, r, c, func(room stored.Room) (stored.Room, error) {
		if slices.Contains(request.Keys, AllKeys) {
			var random stored.Entropy
			_, _ = rand.Read(random[:]) // never fails
			return room.RevokeAll(c.Now, random), nil
		}
		for _, kind := range known {
			if slices.Contains(request.Keys, kind) {
				room = room.Revoke(c.Now, kind)
			}
		}
		return room, nil
	})
}

func (s *Server) delete(w http.ResponseWriter, r *http.Request, c Caller) error {
	room, err := s.Room(c, r.PathValue("id"), stored.Owner)
	if err == nil {
		err = s.cfg.Registry.Delete(c.Author(), room.ID, func(room stored.Room) error { return mayChange(r, c, room) })
	}
	if errors.Is(err, registry.ErrNotFound) {
		return cmp.Or(s.cfg.Registry.Confirm(c.Author(), r.PathValue("id")), err)
	}
	if registry.IsInEffect(err) {
		s.record(c, audit.DeleteRoom, room, "")
	}
	if err == nil {
		w.WriteHeader(http.StatusNoContent)
	}
	return err
}
