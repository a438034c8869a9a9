package conference

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// observedDirectory reports every registration of a room.
type observedDirectory struct {
	noMesh
	onHold func()
}

func (d *observedDirectory) Hold(string, uint64, []byte, bool) { d.onHold() }

// Whoever follows the first joiner at another node must not be told that the room does not exist.
func TestRoomIsRegisteredBeforeTheFirstJoinerIsWelcomed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		directory := &observedDirectory{}
		r := newRig(t, "node", directory, &noMesh{})
		host := r.client()
		var welcomed []bool // at each registration
		directory.onHold = func() {
			host.mu.Lock()
			defer host.mu.Unlock()
			welcomed = append(welcomed, slices.ContainsFunc(host.received, func(st *stanza.Element) bool { return st.Local == "presence" }))
		}
		host.join()
		synctest.Wait()
		if len(welcomed) == 0 || welcomed[0] {
			t.Errorf("the host had a presence at the registrations: %v, want false at the first", welcomed)
		}
		if err := r.rooms.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
