package conference

import (
	"crypto/subtle"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// channelAccess are the bridge channel passwords of those who may open a channel now, and the nodes of those who do elsewhere. They are read
// from the goroutines of the HTTP server and of links, and written by the loop.
type channelAccess struct {
	mu          sync.Mutex
	passwords   map[room.EndpointID]string
	remoteNodes map[room.EndpointID]identity.Name
}

// setNode says that an endpoint is served by another node, "" that it is not any more.
func (d *channelAccess) setNode(id room.EndpointID, to identity.Name) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if to == "" {
		delete(d.remoteNodes, id)
		return
	}
	if d.remoteNodes == nil {
		d.remoteNodes = make(map[room.EndpointID]identity.Name)
	}
	d.remoteNodes[id] = to
}

func (d *channelAccess) node(id room.EndpointID) (identity.Name, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	to, ok := d.remoteNodes[id]
	return to, ok
}

func (d *channelAccess) grant(id room.EndpointID, pwd string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.passwords == nil {
		d.passwords = make(map[room.EndpointID]string)
	}
	d.passwords[id] = pwd
}

func (d *channelAccess) revoke(id room.EndpointID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.passwords, id)
}

func (d *channelAccess) verify(id room.EndpointID, pwd string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	want, ok := d.passwords[id]
	return ok && subtle.ConstantTimeCompare([]byte(want), []byte(pwd)) == 1
}
