package recordings

import (
	"context"
	"net/http"
	"net/url"

	"github.com/atoll-mesh/atoll/node/policy/rights"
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
	views, next := s.fill(r.Context(), c, page, terms)
	list := List{Recordings: []Recording{}, Next: next}
	for _, v := range views {
		list.Recordings = append(list.Recordings, s.describe(c, v))
	}
	api.WriteJSON(w, http.StatusOK, list)
	return nil
}

// maxBatches bounds the lookups for a page. Beyond it a page is short, and its cursor names a recording that is the
// caller's but for the rules.
const maxBatches = 6

// fill returns a page and its cursor. Only the archive has the name by which the rules hide a host's recording.
func (s Routes) fill(ctx context.Context, c api.Caller, page api.Page, terms []string) (views []view, next string) {
	isWanted := func(r ownership) bool { return s.Owners.mayHaveRole(c, r) }
	batch := page
	for range maxBatches {
		records := s.Owners.find(batch.After, batch.Limit+1, isWanted, terms...)
		records, next = api.Cut(batch, records, func(r ownership) string { return r.ID })
		views = append(views, s.views(ctx, c, records...)...)
		switch {
		case len(views) <= page.Limit && next == "":
			return views, ""
		case len(views) >= page.Limit:
			return views[:page.Limit], views[page.Limit-1].record.ID
		}
		batch = api.Page{After: next, Limit: api.MaxLimit}
	}
	return views, next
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
	case c.User.LegacyKey() == "":
		return nil, nil
	}
	terms := []string{termUser + rights.Fold(c.User.LegacyKey())}
	for _, room := range rooms.ListOf(c.User, "", maxRooms, c.HasRole) {
		terms = append(terms, termRoom+room.ID)
	}
	return terms, nil
}
