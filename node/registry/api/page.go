package api

import (
	"net/http"
	"strconv"
)

// The number of items in a page.
const (
	DefaultLimit = 50
	MaxLimit     = 200
)

const maxCursorBytes = 64

// Page is the part of a list that a request asks for.
type Page struct {
	After string // the ID of the last item of the previous page, or ""
	Limit int
}

// ReadPage reads ?after= and ?limit=.
func ReadPage(r *http.Request) (Page, error) {
	query := r.URL.Query()
	p := Page{After: query.Get("after"), Limit: DefaultLimit}
	if len(p.After) > maxCursorBytes {
		return Page{}, Invalid.Errorf("after: want the value of next in the previous page")
	}
	if query.Has("limit") {
		var err error
		if p.Limit, err = strconv.Atoi(query.Get("limit")); err != nil || p.Limit < 1 || p.Limit > MaxLimit {
			return Page{}, Invalid.Errorf("limit: want 1 to %d", MaxLimit)
		}
	}
	return p, nil
}

// Cut returns the page's share of up to Limit+1 items, and the value of "next", which is "" for the last page.
func Cut[T any](p Page, items []T, id func(T) string) (page []T, next string) {
	if len(items) <= p.Limit {
		return items, ""
	}
	return items[:p.Limit], id(items[p.Limit-1])
}
