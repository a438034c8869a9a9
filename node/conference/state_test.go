package conference

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// staleDirectory is a mesh that reports every room as known, though no node holds it.
type staleDirectory struct{ noMesh }

func (*staleDirectory) Enter(_ string, r mesh.Room) {
	r.Reachable([]identity.Name{"gone"})
	r.Holders([]identity.Name{"gone"})
	r.Claimed(directory.Exists, nil)
	r.Holders(nil)
}

// TestMissingRoomStateIsCreated: a room that the directory reports as known gets a sequencer, even if no node sends its
// state.
func TestMissingRoomStateIsCreated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "node", &staleDirectory{}, &noMesh{})
		a := r.client()
		a.join()
		wait(20 * time.Second)
		a.lock("secret")
		if a.answers("lock") != 1 || a.count(isError) != 0 {
			t.Errorf("%d answers, %d errors", a.answers("lock"), a.count(isError))
		}
		if err := r.rooms.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
}

func isError(st *stanza.Element) bool { return st.Attr("type") == "error" }
