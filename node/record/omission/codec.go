package omission

import (
	"bytes"

	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var codecNames = map[sfu.Codec]string{sfu.VP8: "vp8", sfu.VP9: "vp9", sfu.H264: "h264", sfu.AV1: "av1"}

// AnnounceCodec returns the child of an encoder's presence that names its video codec, for the nodes that do not receive
// the video. Jitsi's element for that would make other clients change their own codec.
func AnnounceCodec(c sfu.Codec) *stanza.Element {
	return stanza.New(webcast.Namespace, "codec").WithText(codecNames[c])
}

func announcedCodec(presence []byte) sfu.Codec {
	for codec, name := range codecNames {
		if bytes.Contains(presence, []byte(">"+name+"</codec>")) {
			return codec
		}
	}
	return 0
}
