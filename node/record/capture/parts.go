package capture

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/omission"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Parts returns the factory of the parts that record a room.
func Parts(service *record.Service) part.Factory {
	return func(r *part.Room) []part.Part {
		return []part.Part{New(r, service), omission.New(r, service.CanConvert)}
	}
}

var _ interface {
	part.Audience
	part.Capturer
	part.FrameReceiver
	part.MUCExtension
	caption.Subscriber
} = (*Recordings)(nil)

func (rs *Recordings) Frames() []part.FrameHandler {
	replies := part.OnFrame(rs.HandleReply)
	replies.AcceptsRivals = true // a reply speaks for its node, not for occupants
	return []part.FrameHandler{replies}
}

func (rs *Recordings) HasAudience() bool {
	isActive := func(mode recording.Mode) bool { return recording.Current(rs.Replica, mode).IsActive() }
	return !rs.IsBreakout && slices.ContainsFunc(recording.Modes[:], isActive)
}

func (rs *Recordings) ConfigureMUC(config *muc.Config) { config.Recorder = rs.service.Offer() }

func (rs *Recordings) HandleEffect(e muc.Effect) {
	if revoked, ok := e.(muc.LinksRevoked); ok {
		rs.service.RevokeLinks(revoked.Holder)
	}
}

// Requests passes the sequencers' requests to record to the rooms of a node.
type Requests struct {
	Service *record.Service
	Rooms   part.Rooms
	Links   part.Links
}

// Record implements mesh.Recorder. A node that cannot record says so without opening the room.
func (q Requests) Record(from identity.Name, f wire.RecordRequest) {
	status := q.Service.Status(ModeOf(f))
	err := q.Rooms.Post(f.Room, status == wire.RecorderReady, func(now time.Time, r *part.Room) {
		part.Find[*Recordings](r).HandleRequest(now, from, f)
	})
	if err == nil {
		return
	}
	if status == wire.RecorderReady {
		status = wire.RecorderBusy
	}
	q.Links.Send(from, wire.RecordReply{Room: f.Room, ID: f.ID, Status: status})
}
