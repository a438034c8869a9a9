package whep

import (
	"sync/atomic"

	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/media/audience"
)

// track is a webrtc.TrackLocal that leaves the whole RTP header to its user. pion's own tracks have one codec and
// cannot retransmit.
type track struct {
	kind    webrtc.RTPCodecType
	media   rtc.Media
	binding atomic.Pointer[binding] // nil until the answer has been applied
}

type binding struct {
	stream audience.Stream
	writer webrtc.TrackLocalWriter
}

func (t *track) Bind(bound webrtc.TrackLocalContext) (webrtc.RTPCodecParameters, error) {
	t.binding.Store(&binding{streamOf(t.media, bound), bound.WriteStream()})
	return t.media.Codecs[0], nil
}

func (*track) Unbind(webrtc.TrackLocalContext) error { return nil }
func (t *track) ID() string                          { return t.kind.String() }
func (*track) RID() string                           { return "" }
func (*track) StreamID() string                      { return audience.StreamID }
func (t *track) Kind() webrtc.RTPCodecType           { return t.kind }
