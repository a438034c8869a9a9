package audience

import (
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// video runs the switchers of an audience, in its goroutine.
type video struct {
	audience  *Audience
	casts     *map[CodecSet]Cast // that the switchers have
	switchers map[CodecSet]*switcher
	requests  keyframeRequests
}

func newVideo(a *Audience) *video {
	return &video{audience: a, switchers: make(map[CodecSet]*switcher), requests: keyframeRequests{
		limits: make(map[room.SourceName]*[allocate.MaxLayers]keyframeLimit),
		request: func(source room.SourceName, encoding int) {
			a.cfg.Counters.KeyframeRequests.Add(1)
			a.cfg.RequestKeyframe(source, encoding)
		},
	}}
}

func (v *video) followCasts() {
	latest := v.audience.casts.Load()
	if latest == v.casts {
		return
	}
	v.casts = latest
	maps.DeleteFunc(v.switchers, func(codecs CodecSet, _ *switcher) bool {
		_, stays := (*latest)[codecs]
		return !stays
	})
	for codecs, cast := range *latest {
		if v.switchers[codecs] == nil {
			v.switchers[codecs] = &switcher{codecs: codecs}
		}
		v.switchers[codecs].setCast(cast)
	}
	v.requests.keep(*latest)
}

func (v *video) push(in input) {
	v.followCasts()
	if !isRTCP(in.packet) && packet.ReadRelayExtension(in.packet).Keyframe() {
		v.requests.arrived(in)
	}
	shards := v.audience.allShards()
	for codecs, sw := range v.switchers {
		b := sw.pass(in)
		if b == nil {
			continue
		}
		for _, s := range shards {
			if s.codecs == codecs {
				s.latest.Store(sw.scene)
				offer(s.inbox, output{sw.scene, in.encoding, b}, v.audience.cfg.Counters)
			}
		}
	}
}

// tick returns whom the earliest viewers see, or "".
func (v *video) tick(now time.Time) (owner room.EndpointID) {
	v.followCasts()
	for _, sw := range v.switchers {
		sw.tick(now)
		sw.requestKeyframes(now, &v.requests)
	}
	for _, s := range v.audience.allShards() {
		sw := v.switchers[s.codecs]
		if sw == nil || sw.scene == nil {
			continue
		}
		s.latest.Store(sw.scene)
		if owner == "" && sw.shown() != nil {
			owner = sw.shown().Name.Endpoint()
		}
	}
	return owner
}
