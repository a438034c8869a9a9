package admin

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/atoll-mesh/atoll/node/admin/history"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/calls"
	"github.com/atoll-mesh/atoll/node/calls/summary"
)

// CallSearch serves the routes below /api/v1/calls.
type CallSearch struct {
	Rooms  roomname.Finder
	Search func(context.Context, history.Query, calls.Filter) ([]summary.Summary, history.Coverage)
}

// Calls is the response of /api/v1/calls and /api/v1/calls/{id}.
type Calls struct {
	Calls  []summary.Summary `json:"calls"`            // the latest start first
	Titles map[string]string `json:"titles,omitempty"` // of the stored rooms, by JID
	history.Coverage
}

func (c CallSearch) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	query, filter, err := c.parse(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	var found Calls
	found.Calls, found.Coverage = c.Search(r.Context(), query, filter)
	found.Titles = roomname.Titles(c.Rooms, found.Calls, func(s summary.Summary) string { return s.Room })
	respond(w, r, found, nil)
}

func (c CallSearch) parse(r *http.Request) (query history.Query, filter calls.Filter, err error) {
	values, err := url.ParseQuery(r.URL.RawQuery) // r.URL.Query would skip what is malformed, and so widen the search
	if err != nil {
		return query, filter, err
	}
	if id := r.PathValue("id"); id != "" {
		filter.Series = true
		values.Add("id", id)
	}
	if query, err = history.ParseQuery(c.Rooms, values, "id", "user"); err != nil {
		return query, filter, err
	}
	filter.User = values.Get("user")
	if values.Has("id") {
		if filter.ID, err = calls.ParseID(values.Get("id")); err != nil {
			err = fmt.Errorf("id: %w", err)
		}
	}
	return query, filter, err
}
