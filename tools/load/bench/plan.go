package bench

import (
	"time"

	"github.com/atoll-mesh/atoll/tools/load/trace"
)

// Equal packets: 30 frames a second of 6 packets of 1050 bytes (1.51 Mbit/s), a key frame every three seconds.
const (
	framesPerSecond = 30
	packetsPerFrame = 6
	equalSize       = 1050
	equalLength     = 3 * time.Second
)

// plan is the video of one publisher, which repeats.
type plan struct {
	packets   []plannedPacket
	length    time.Duration
	encodings int
	codec     uint8
}

// equalPlan returns a plan with equally sized packets. An encoding has a quarter of the packets of the next higher one, but at least one.
func equalPlan(encodings int) plan {
	p := plan{length: equalLength, encodings: encodings, codec: payloadVP8}
	for f := range framesPerSecond * int(equalLength/time.Second) {
		for e := range encodings {
			n := max(1, packetsPerFrame>>(2*(encodings-1-e)))
			for i := range n {
				p.packets = append(p.packets, plannedPacket{
					at: time.Duration(f) * time.Second / framesPerSecond, encoding: e, size: equalSize, start: i == 0, end: i == n-1, key: f == 0,
				})
			}
		}
	}
	return p
}

// tracePlan returns the highest encodings of a browser's trace.
func tracePlan(name string, encodings int) (plan, error) {
	packets, err := trace.Open(name)
	if err != nil {
		return plan{}, err
	}
	p := plan{codec: payloadVP8}
	if name == AV1 {
		p.codec = payloadAV1
	}
	highest := 0
	for _, t := range packets {
		highest = max(highest, t.Encoding)
		p.length = max(p.length, t.At)
	}
	p.length += time.Second / framesPerSecond
	p.encodings = min(encodings, highest+1)
	lowest := highest + 1 - p.encodings
	whole := make([]int, highest+1) // per encoding, the end of its last complete frame
	for i, t := range packets {
		if t.End {
			whole[t.Encoding] = i + 1
		}
	}
	begun := make([]bool, highest+1)
	for i, t := range packets {
		if t.Encoding < lowest || i >= whole[t.Encoding] {
			continue
		}
		// The plan repeats, so each encoding starts with a keyframe, whatever its size.
		key := t.Key || t.Start && !begun[t.Encoding]
		begun[t.Encoding] = true
		p.packets = append(p.packets, plannedPacket{at: t.At, encoding: t.Encoding - lowest, size: t.Size, start: t.Start, end: t.End, key: key})
	}
	return p, nil
}
