// Package colibri translates between the messages of the bridge channel (signaling/bridge) and the SFU.
package colibri

import (
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// VideoMap tells a client which sources its video slots carry.
func VideoMap(e sfu.VideoMap) bridge.VideoSourcesMap {
	var m bridge.VideoSourcesMap
	for _, x := range e.Mapped {
		m.Sources = append(m.Sources, bridge.VideoMapping{Source: x.Source, Owner: x.Owner, SSRC: x.SSRC, RTX: x.RTX, VideoType: x.VideoType})
	}
	return m
}

// AudioMap is [VideoMap] for audio.
func AudioMap(e sfu.AudioMap) bridge.AudioSourcesMap {
	var m bridge.AudioSourcesMap
	for _, x := range e.Mapped {
		m.Sources = append(m.Sources, bridge.AudioMapping{Source: x.Source, Owner: x.Owner, SSRC: x.SSRC})
	}
	return m
}

// unlimitedBitrate, in bits per second, is reported for a downlink that has shown no limit. It is Videobridge's maximum
// bandwidth estimate; clients take a small value for a poor connection.
const unlimitedBitrate = 20_000_000

// ConnectionStats tells a client of its downlink.
func ConnectionStats(e sfu.DownlinkStatus) bridge.ConnectionStats {
	m := bridge.ConnectionStats{EstimatedDownlinkBandwidth: int64(e.Estimate), Reduced: e.Reduced, Suspended: e.Suspended, Overloaded: e.Overloaded}
	if e.Estimate == 0 {
		m.EstimatedDownlinkBandwidth = unlimitedBitrate
	}
	return m
}
