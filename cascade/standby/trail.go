package standby

import "github.com/atoll-mesh/atoll/cascade/identity"

// maxRedirects is how many sessions a Trail knows: as many as a node may hold. The one that left first is forgotten.
const maxRedirects = 20_000

// Redirects is where the sessions went that left this node.
type Redirects struct {
	to    map[string]identity.Name // by address
	order []string                 // a ring, the oldest at next when it is full
	next  int
}

// NewRedirects returns an empty Trail.
func NewRedirects() *Redirects { return &Redirects{to: make(map[string]identity.Name)} }

// Set notes that a session went to a node.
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

// Lookup returns the node that a session went to, "" when it is not known to have left.
func (t *Redirects) Lookup(address string) identity.Name { return t.to[address] }

// Clear notes that a session is here again, or over.
func (t *Redirects) Clear(address string) {
	if _, known := t.to[address]; known {
		t.to[address] = "" // its place in the ring stays
	}
}
