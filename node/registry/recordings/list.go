package recordings

import (
	"net/http"
	"net/url"

	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// maxRooms bounds the rooms that a user's list covers, because anybody can name a user as a co-host. The newest count.
const maxRooms = 5000

func (s Routes) list(w http.ResponseWriter, r *http.Request, c api.Caller) error {
	page, err := api.ReadPage(r)
	if err != nil {
		return err
	}
	terms, err := s.termsOf(c, r.URL.RawQuery)
	if err != nil {
		return err
	}
	records, next := api.Cut(page, s.Owners.find(page.After, page.Limit+1, terms...), func(r ownership) string { return r.ID })
	list := List{Recordings: []Recording{}, Next: next}
	for _, v := range s.views(r.Context(), c, records...) {
		list.Recordings = append(list.Recordings, s.describe(c, v))
	}
	api.WriteJSON(w, http.StatusOK, list)
	return nil
}

// termsOf refuses a filter that is empty or misspelt: a script that deletes what it lists must not get every recording.
func (s Routes) termsOf(c api.Caller, rawQuery string) ([]string, error) {
	filter, err := url.ParseQuery(rawQuery)
	filter.Del("after")
	filter.Del("limit")
	rooms, id := s.Owners.rooms, filter.Get("room")
	switch {
	case err != nil, len(filter) > 1, len(filter) == 1 && id == "":
		return nil, api.Invalid.Errorf("want the parameters after, limit and room, each with a value")
	case !rooms.IsComplete():
		return nil, registry.ErrIncomplete
	case id != "":
		if room, ok := rooms.Get(id); !ok || c.RoleIn(room) == stored.Guest {
			return nil, registry.ErrNotFound
		}
		return []string{termRoom + id}, nil
	case c.Operator:
		return []string{termAll}, nil
	case c.HostKey != "":
		return []string{termRoom + stored.HostKeyRoom(c.HostKey)}, nil
	case c.User.Key() == "":
		return nil, nil
	}
	terms := []string{termUser + c.User.Key()}
	for _, room := range rooms.ListOf(c.User, "", maxRooms, c.HasRole) {
		terms = append(terms, termRoom+room.ID)
	}
	return terms, nil
}
