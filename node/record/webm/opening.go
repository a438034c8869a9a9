package webm

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/vp8"
)

const (
	// The opening's frames are long enough for this size, in any shape.
	maxOpeningWidth, maxOpeningHeight = 3840, 2400
	openingRepeatSize                 = 1024
	// openingFrames stand a millisecond apart. GStreamer's discoverer reports the size of the last frame that it has decoded, and decodes up to three.
	openingFrames = 3
)

var (
	openingCard = vp8.Card(maxOpeningWidth, maxOpeningHeight)
	opening     = appendOpening(nil, bitstream.DefaultSize)
)

// openingSize halves a size until the opening can have it.
func openingSize(s bitstream.Size) bitstream.Size {
	for (s.Width+15)/16*((s.Height+15)/16) > maxOpeningWidth/16*maxOpeningHeight/16 {
		s = bitstream.Size{Width: max(2, s.Width/2&^1), Height: max(2, s.Height/2&^1)}
	}
	return s
}

func appendOpening(b []byte, s bitstream.Size) []byte {
	card, repeat := slices.Clone(openingCard), make([]byte, openingRepeatSize)
	vp8.AppendSize(card[:vp8.SizeOffset], s.Width, s.Height)
	copy(repeat, vp8.Repeat(card, s.Width, s.Height))
	cluster := appendBlock(appendClusterHeader(nil, 0), 0, block{track: videoTrack, keyframe: true, data: card})
	for n := range time.Duration(openingFrames - 1) {
		cluster = appendBlock(cluster, 0, block{track: videoTrack, at: (n + 1) * time.Millisecond, data: repeat})
	}
	cluster = sealCluster(cluster)
	clear(cluster[len(cluster)-4:])
	return append(b, cluster...)
}
