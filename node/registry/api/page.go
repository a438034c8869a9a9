package api

import (
	"net/http"
	"net/url"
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
	if len(query.Get("after")) > maxCursorBytes {
		return Page{}, Invalid.Errorf("after: want the value of next in the previous page")
	}
	limit, err := readNumber(query, "limit", DefaultLimit, MaxLimit)
	return Page{After: query.Get("after"), Limit: limit}, err
}

func readNumber(query url.Values, name string, absent, most int) (int, error) {
	if !query.Has(name) {
		return absent, nil
	}
	n, err := strconv.Atoi(query.Get(name))
	if err != nil || n < 1 || n > most {
		return 0, Invalid.Errorf("%s: want 1 to %d", name, most)
	}
	return n, nil
}

// Cut returns the page's share of up to Limit+1 items, and the value of "next", which is "" for the last page.
func Cut[T any](p Page, items []T, id func(T) string) (page []T, next string) {
	if len(items) <= p.Limit {
		return items, ""
	}
	return items[:p.Limit], id(items[p.Limit-1])
}
