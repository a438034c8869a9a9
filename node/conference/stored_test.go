package conference

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/hosting"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// oneRoom is a registry that has heard of its room, or has not yet.
type oneRoom struct {
	room             stored.Room
	lacks, isFilling atomic.Bool
}

func (r *oneRoom) Named(time.Time, string) (stored.Room, bool)     { return r.Get("") }
func (r *oneRoom) Knows(string) bool                               { return !r.lacks.Load() }
func (r *oneRoom) IsComplete() bool                                { return !r.isFilling.Load() }
func (r *oneRoom) NoteUse(string, stored.Generations, func(error)) {}

func (r *oneRoom) NoteHost(*rights.Person) {}

func (r *oneRoom) AccessTo(time.Time, stored.Room) stored.Access { return r.room.Access }

func (r *oneRoom) Get(string) (stored.Room, bool) {
	if r.lacks.Load() {
		return stored.Room{}, false
	}
	return r.room, true
}

func TestNodeThatLacksTheStoredRoomAdmitsNobody(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		room := stored.New(time.Now(), stored.Settings{Owner: "account:ann", Access: stored.Open}, stored.Entropy{})
		lagging := &oneRoom{room: room}
		lagging.lacks.Store(true)
		lagging.isFilling.Store(true)
		for i, registry := range []hosting.Registry{&oneRoom{room: room}, lagging} {
			cfg := &c.nodes[i].rooms.cfg
			login := &rules{}
			cfg.Login = login
			cfg.StoredRoom = hosting.Config{Registry: registry, Login: login}.NewPart
		}
		join := func(at int, user string) *client {
			cl := c.nodes[at].client()
			cl.SetPerson(user)
			cl.join()
			wait(2 * time.Second)
			return cl
		}
		want := func(what string, cl *client, refusal string) {
			t.Helper()
			if got := condition(cl.last("presence", "")); got != refusal || cl.wasTold(room.Key(stored.StreamKey)) {
				t.Errorf("%s gets %q, want %q and no key", what, got, refusal)
			}
		}
		want("a colleague who would open the room", join(1, "bob"), "not-allowed")
		lagging.isFilling.Store(false)
		if !join(0, "ann").wasTold(room.Key(stored.StreamKey)) {
			t.Fatal("the owner does not host")
		}
		want("a colleague", join(1, "bob"), "not-allowed")
		lagging.lacks.Store(false)
		lagging.isFilling.Store(true)
		want("the owner, while the room may be outdated", join(1, "ann"), "not-allowed")
		lagging.isFilling.Store(false)
		want("a colleague, once the room has arrived", join(1, "bob"), "")
	})
}
