package focus

import (
	"slices"
	"time"
)

const (
	responseTimeout = 15 * time.Second
	maxPending      = 64
)

// request is an outgoing IQ that awaits its response.
type request struct {
	id, name string // name is disco or the jingle action
	sid      string
	deadline time.Time
}

const requestDisco = "disco"

// pendingRequests is ordered oldest first.
type pendingRequests []request

// add evicts the oldest request if the list is full; its response is then ignored.
func (p *pendingRequests) add(r request) {
	if len(*p) == maxPending {
		*p = slices.Delete(*p, 0, 1)
	}
	*p = append(*p, r)
}

// take removes and returns a request.
func (p *pendingRequests) take(id string) (request, bool) {
	i := slices.IndexFunc(*p, func(r request) bool { return r.id == id })
	if i < 0 {
		return request{}, false
	}
	r := (*p)[i]
	*p = slices.Delete(*p, i, i+1)
	return r, true
}

// expired removes and returns the requests that have timed out.
func (p *pendingRequests) expired(now time.Time) []request {
	var out []request
	for len(*p) > 0 && !(*p)[0].deadline.After(now) {
		out = append(out, (*p)[0])
		*p = slices.Delete(*p, 0, 1)
	}
	return out
}
