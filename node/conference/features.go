package conference

import (
	"context"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/broadcast"
	"github.com/atoll-mesh/atoll/node/record/capture"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Record implements [mesh.Recorder]. A node that cannot record says so without opening the room.
func (r *Rooms) Record(from identity.Name, f wire.RecordRequest) {
	status := r.cfg.Recorder.Status(capture.ModeOf(f))
	err := r.post(f.Room, status == wire.RecorderReady, func(c *Conference, now time.Time) { c.recordings.HandleRequest(now, from, f) })
	if err != nil {
		if status == wire.RecorderReady {
			status = wire.RecorderBusy
		}
		r.cfg.Mesh.Send(from, wire.RecordReply{Room: f.Room, ID: f.ID, Status: status})
	}
}

// Watch admits a viewer to the broadcast of a room, which is given by its bare JID.
func (r *Rooms) Watch(ctx context.Context, jid string, v broadcast.Viewer) (*broadcast.Admission, error) {
	if muc.Decide(r.cfg.rightsOf(v.Person, jid), muc.Meeting{Open: true}) != nil { // before the room is looked up
		r.cfg.Login.Denied(v.Person, localPart(jid))
		return nil, broadcast.ErrLogin
	}
	a := broadcast.NewAdmission(ctx, v, func(a *broadcast.Admission) {
		r.postToRoom(jid, func(c *Conference, _ time.Time) { c.viewers.Remove(a) })
	})
	if err := r.await(ctx, jid, func(c *Conference, now time.Time) error { return c.viewers.Admit(now, a) }); err != nil {
		a.Release()
		return nil, fmt.Errorf("admit a viewer: %w", err)
	}
	return a, nil
}

// AudienceCounters returns what this node has sent to viewers.
func (r *Rooms) AudienceCounters() *audience.Counters { return &r.media.audiences }
