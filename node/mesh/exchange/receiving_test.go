package exchange

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/sfu"
)

func TestReceiversAreAnnouncedInTheRegion(t *testing.T) {
	run(t, func(r *rig) {
		r.members = map[identity.Name]route.Node{
			self: {Region: "eu"}, nodeB: {Region: "us", Version: 19},
			nodeC: {Region: "eu", Version: 18}, nodeD: {Region: "eu", Version: 19},
		}
		r.room.Peers.Holders = []identity.Name{nodeB, nodeC, nodeD}
		r.tick(time.Second)
		r.want()
		r.room.Receivers = map[room.EndpointID]func(room.Kind, []sfu.Mapping){"any": nil}
		for range 2 {
			r.tick(time.Second)
			r.want("d Receiving true")
			r.tick(time.Second)
			r.want()
		}
		r.Close(time.Now())
		r.want("d Receiving false")
	})
}

func TestAnnouncementEnds(t *testing.T) {
	for name, end := range map[string]func(*rig){
		"withdrawn": func(r *rig) { r.handle(nodeD, wire.Receiving{}) },
		"expired":   func(r *rig) { r.tick(receivingLifetime) },
		"unlinked":  func(r *rig) { r.LinkDown(time.Now(), nodeD) },
		"crashed":   func(r *rig) { r.AvoidCrashed(time.Now(), nodeD) },
	} {
		run(t, func(r *rig) {
			r.handle(nodeC, wire.Receiving{On: true})
			r.handle(nodeD, wire.Receiving{On: true})
			_, before := r.holders(time.Now())
			end(r)
			_, after := r.holders(time.Now())
			r.equal(name+": holders without occupants", []int{before, after}, []int{1, 0})
		})
	}
}
