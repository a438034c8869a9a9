package standby

import "github.com/atoll-mesh/atoll/cascade/identity"

// maxRedirects equals the maximum number of sessions per node. Beyond it, the oldest redirect is dropped.
const maxRedirects = 20_000

// Redirects records the destinations of the sessions that have left this node.
type Redirects struct {
	to    map[string]identity.Name // by address
	order []string                 // ring buffer; when it is full, next is the oldest
	next  int
}

// NewRedirects returns an empty table.
func NewRedirects() *Redirects { return &Redirects{to: make(map[string]identity.Name)} }

// Set records that a session has moved to a node.
func (t *Redirects) Set(address string, to identity.Name) {
	if _, known := t.to[address]; !known {
		if len(t.order) < maxRedirects {
			t.order = append(t.order, address)
		} else {
			delete(t.to, t.order[t.next])
			t.order[t.next] = address
			t.next = (t.next + 1) % maxRedirects
		}
	}
	t.to[address] = to
}

// Lookup returns the node that a session has moved to, or "".
func (t *Redirects) Lookup(address string) identity.Name { return t.to[address] }

// Clear records that a session has returned or ended.
func (t *Redirects) Clear(address string) {
	if _, known := t.to[address]; known {
		t.to[address] = "" // keeps its slot in the ring
	}
}
