package conference

import (
	"crypto/subtle"
	"sync"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// channelAccess holds the bridge channel passwords of the participants that may open a channel now, and the nodes of
// remote participants. The loop writes it; the goroutines of the HTTP server and of links read it.
type channelAccess struct {
	adopted atomic.Bool // a participant has come from another node, with a URL of that node

	mu          sync.Mutex
	passwords   map[room.EndpointID]string
	remoteNodes map[room.EndpointID]identity.Name
}

// setNode records which other node serves an endpoint. An empty name removes the entry.
func (a *channelAccess) setNode(id room.EndpointID, node identity.Name) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if node == "" {
		delete(a.remoteNodes, id)
		return
	}
	if a.remoteNodes == nil {
		a.remoteNodes = make(map[room.EndpointID]identity.Name)
	}
	a.remoteNodes[id] = node
}

func (a *channelAccess) node(id room.EndpointID) (identity.Name, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	node, ok := a.remoteNodes[id]
	return node, ok
}

func (a *channelAccess) grant(id room.EndpointID, password string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.passwords == nil {
		a.passwords = make(map[room.EndpointID]string)
	}
	a.passwords[id] = password
}

func (a *channelAccess) revoke(id room.EndpointID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.passwords, id)
}

func (a *channelAccess) verify(id room.EndpointID, password string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	want, ok := a.passwords[id]
	return ok && subtle.ConstantTimeCompare([]byte(want), []byte(password)) == 1
}
