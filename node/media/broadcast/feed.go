package broadcast

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/backchannel"
	"github.com/atoll-mesh/atoll/node/media/stage"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// No participant and no node can have these names.
const (
	feedEndpoint room.EndpointID = "audience-mix"
	relayName                    = part.LocalRelay + "audience"
)

// feedHeights select every layer of the usual simulcast ladders, which halve the height or, as OBS does, lower it
// in equal steps.
var feedHeights = []int{stage.ScreenHeight, 1620, 1080, 810, 720, 540, 360, 180, 1}

// feed is an audience's place in the SFU: a subscriber of the stage, as another node would be, and a receiver of the
// microphones. Viewers with different codecs have different stages, which mostly show the same source.
type feed struct {
	*part.Room
	audience *audience.Audience
	listener *stage.Listener

	stages   map[audience.CodecSet]*stage.Stage
	received []room.SourceName
	shown    backchannel.Stage
}

func startFeed(now time.Time, r *part.Room, counters *audience.Counters) *feed {
	var relay *sfu.Relay
	f := &feed{Room: r, stages: make(map[audience.CodecSet]*stage.Stage), audience: audience.New(audience.Config{
		Counters: counters, Governor: r.Governor, Log: r.Log,
		RequestKeyframe: func(source room.SourceName, encoding int) {
			defer r.Contain()
			relay.Feedback(source, encoding, packet.AppendPLI(nil, 0, 0), time.Now())
		},
	})}
	relay = r.SFU.JoinRelay(now, relayName, f.audience)
	relay.SetSharpScreens(true)
	f.listener = stage.Listen(now, r, f.audience.Microphones(), feedEndpoint, f.mapped)
	f.tick(now)
	r.Log.Info("broadcasting the room to viewers at this node")
	return f
}

func (f *feed) stop(now time.Time) {
	f.audience.Close()
	f.Effects.ApplySFU(now, f.SFU.LeaveRelay(now, relayName))
	f.listener.Leave(now)
}

func (f *feed) mapped(kind room.Kind, slots []sfu.Mapping) {
	if kind == room.Audio {
		f.audience.SetMicrophones(slots)
	}
}

func (f *feed) tick(now time.Time) {
	f.listener.Follow(now, func(videos []stage.Video, changed bool) {
		f.update(now, videos)
		if changed {
			f.shown = backchannel.Stage{Speaker: f.listener.SpeakerName(), HasVideo: len(videos) > 0}
		}
	})
}

func (f *feed) update(now time.Time, videos []stage.Video) {
	sets := f.audience.CodecSets()
	maps.DeleteFunc(f.stages, func(codecs audience.CodecSet, _ *stage.Stage) bool { return !slices.Contains(sets, codecs) })
	casts := make(map[audience.CodecSet]audience.Cast, len(sets))
	var received []room.SourceName
	for _, codecs := range sets {
		s := f.stages[codecs]
		if s == nil {
			s = &stage.Stage{Decodes: codecs.Decodes}
			f.stages[codecs] = s
		}
		s.Update(now, videos, f.SFU)
		casts[codecs] = audience.Cast{Current: findSource(videos, s.Current()), Former: findSource(videos, s.Former())}
		received = append(received, s.Received()...)
	}
	if f.audience.Size() == 0 && len(videos) > 0 { // it is on its way while the first viewer connects
		received = append(received, videos[0].Name)
	}
	f.audience.SetCasts(casts)
	slices.Sort(received)
	f.subscribe(now, slices.Compact(received))
}

func (f *feed) subscribe(now time.Time, received []room.SourceName) {
	former := f.received
	f.received = received
	for _, name := range former {
		if !slices.Contains(received, name) {
			f.Effects.ApplySFU(now, f.SFU.Subscribe(now, relayName, name, nil))
		}
	}
	for _, name := range received {
		if !slices.Contains(former, name) {
			f.Effects.ApplySFU(now, f.SFU.Subscribe(now, relayName, name, feedHeights))
		}
	}
}

func findSource(videos []stage.Video, name room.SourceName) *room.Source {
	if i := slices.IndexFunc(videos, func(v stage.Video) bool { return v.Name == name }); i >= 0 {
		return new(videos[i].Source)
	}
	return nil
}
