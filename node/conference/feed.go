package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/stage"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// No participant and no node can have these names.
const (
	feedEndpoint room.EndpointID = "audience-mix"
	feedRelay    string          = "audience"
)

// feedHeights select every layer of the usual simulcast ladders.
var feedHeights = []int{screenHeight, 720, 540, 360, 180, 1}

// feed is an audience's place in the SFU: a subscriber of the stage, as another node would be, and a receiver of the
// microphones.
type feed struct {
	room     *viewers
	audience *audience.Audience
	receiver *sfu.Participant

	stage    stage.Stage
	shown    *room.Source
	received []room.SourceName
	excluded []room.SourceName

	version  room.ShardVersion // of the local occupants at the last update
	outdated bool
}

// startFeed returns a feed that receives nothing before its first tick.
func (vs *viewers) startFeed(now time.Time) *feed {
	var relay *sfu.Relay
	a := audience.New(audience.Config{
		Counters: vs.counters, Log: vs.log,
		RequestKeyframe: func(source room.SourceName, encoding int) {
			defer vs.supervisor.contain()
			relay.Feedback(source, encoding, packet.AppendPLI(nil, 0, 0), time.Now())
		},
	})
	relay = vs.sfu.JoinRelay(now, feedRelay, a)
	vs.log.Info("broadcasting the room to viewers at this node")
	return &feed{room: vs, audience: a, outdated: true}
}

func (f *feed) stop(now time.Time) {
	vs := f.room
	f.audience.Close()
	vs.effects.applySFU(now, vs.sfu.LeaveRelay(now, feedRelay))
	vs.effects.applySFU(now, vs.sfu.Leave(now, feedEndpoint))
}

func (f *feed) tick(now time.Time) {
	if version := f.room.replica.Version(); f.outdated || version != f.version || isDue(f.stage.Next(), now) {
		f.outdated, f.version = false, version
		f.update(now)
	}
	f.receiver.Tick(now)
}

// update follows the occupants and the speaker.
func (f *feed) update(now time.Time) {
	vs := f.room
	included, excluded := splitOccupants(vs.replica, vs.roster, vs.peers, wire.BroadcastVersion)
	if f.receiver == nil || !slices.Equal(excluded, f.excluded) {
		if f.receiver == nil {
			f.receiver = vs.sfu.JoinLocal(now, feedEndpoint, f.audience.Microphones())
		}
		f.excluded = excluded
		vs.effects.applySFU(now, vs.sfu.SetAudioSubscription(now, feedEndpoint, sfu.AudioSubscription{Exclude: excluded}))
	}

	f.stage.Update(now, included, vs.speaker)
	if source := findSource(included, f.stage.Current()); !isSameVideo(source, f.shown) {
		f.shown = source
		f.audience.SetStage(source)
	}
	former := f.received
	f.received = f.stage.Received()
	for _, name := range former {
		if !slices.Contains(f.received, name) {
			vs.effects.applySFU(now, vs.sfu.Subscribe(now, feedRelay, name, nil))
		}
	}
	for _, name := range f.received {
		if !slices.Contains(former, name) {
			vs.effects.applySFU(now, vs.sfu.Subscribe(now, feedRelay, name, feedHeights))
		}
	}
}

func findSource(occupants []room.Occupant, name room.SourceName) *room.Source {
	for _, o := range occupants {
		for _, s := range o.Sources {
			if s.Name == name {
				return &s
			}
		}
	}
	return nil
}

func isSameVideo(a, b *room.Source) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Name == b.Name && a.VideoType == b.VideoType && slices.Equal(a.Encodings, b.Encodings)
}
