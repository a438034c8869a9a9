package whep

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/broadcast"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/web"
)

// Open adds the endpoint for viewers to a node.
func Open(env *feature.Env) (feature.Feature, error) {
	var viewers broadcast.Service
	var handler http.Handler
	metrics := meter.NewGroup("Broadcasts", "")
	return feature.Feature{
		Name:    "whep",
		Parts:   []part.Factory{viewers.Parts},
		Metrics: metrics,
		Web:     func(_ *web.Config, services *web.Services) { services.WHEP = handler },
		Wire: func() {
			viewers.Rooms = env.Rooms
			viewers.IsRetired = env.Registry.IsRetired
			service := Service{Rooms: &viewers, Login: env.Login, Drained: env.Drainer.Done()}
			endpoint := feature.Lookup[*rtc.Server](env).NewEndpoint(rtc.EndpointConfig{
				Direction: rtc.Egress, WantsData: WantsChannel, Accept: service.Accept,
				Resolve:     func(jid string) (string, error) { return resolve(env.Registry, jid) },
				MaxSessions: func() int { return env.Config().MaxViewers },
			})
			handler = WithScopes(endpoint)
			registerMetrics(metrics, endpoint.Len, &viewers.Counters)
		},
	}, nil
}

func resolve(rooms *registry.Registry, jid string) (string, error) {
	local, host, _ := strings.Cut(jid, "@")
	name, err := rooms.Unalias(time.Now(), local)
	if errors.Is(err, registry.ErrRetired) {
		return "", rtc.Refuse(http.StatusGone, err.Error())
	}
	return name + "@" + host, err
}

func registerMetrics(r meter.Group, viewers func() int, sent *audience.Counters) {
	r.Gauge("atoll_viewers", "Viewers at this node, including those that are connecting. `--max-viewers` limits them.", viewers)
	r.Counter("atoll_viewer_packets_total", "RTP packets sent to viewers.", sent.Packets.Load)
	r.Counter("atoll_viewer_bytes_total", "Bytes of RTP sent to viewers.", sent.Bytes.Load)
	r.Counter("atoll_viewer_keyframe_requests_total", "Keyframes requested for viewers, after merging.", sent.KeyframeRequests.Load)
	r.Counter("atoll_viewer_dropped_packets_total", "Packets that a group of viewers missed because the node is overloaded.", sent.Dropped.Load)
}
