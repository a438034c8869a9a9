package trace

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/pion/rtp"
)

// gcmTagSize is the SRTP overhead of AES-GCM (RFC 7714).
const gcmTagSize = 16

// Recorder builds a trace from encrypted packets, using only their headers, lengths and times.
type Recorder struct {
	PayloadType uint8
	// Structure is the ID of the dependency descriptor extension, which is long only in keyframes. If it is 0, a frame
	// counts as a keyframe if it is much larger than most of its encoding.
	Structure uint8

	packets []observed
}

type observed struct {
	ssrc   uint32
	seq    uint16
	ts     uint32
	marker bool
	key    bool
	at     time.Time
	size   int
}

// Take records a captured packet.
func (r *Recorder) Take(encrypted []byte, at time.Time) {
	var h rtp.Header
	n, err := h.Unmarshal(encrypted)
	if err != nil || h.PayloadType != r.PayloadType || len(encrypted) < n+gcmTagSize {
		return
	}
	const mandatory = 3 // bytes of a dependency descriptor without a structure
	r.packets = append(r.packets, observed{
		h.SSRC, h.SequenceNumber, h.Timestamp, h.Marker, r.Structure != 0 && len(h.GetExtension(r.Structure)) > 8*mandatory, at, len(encrypted) - n - gcmTagSize,
	})
}

// keyframeRatio is the minimum size of a keyframe relative to the median frame.
const keyframeRatio = 4

// Trace returns the packets from the first keyframe of the highest encoding on. Encodings are ordered by their total bytes.
func (r *Recorder) Trace() []Packet {
	bytes := map[uint32]int{}
	for _, p := range r.packets {
		bytes[p.ssrc] += p.size
	}
	var order []uint32
	for ssrc := range bytes {
		order = append(order, ssrc)
	}
	slices.SortFunc(order, func(a, b uint32) int { return cmp.Compare(bytes[a], bytes[b]) })
	keys := r.keyframes()
	var out []Packet
	var started time.Time
	last := map[uint32]uint32{} // SSRC -> timestamp
	for _, p := range r.packets {
		encoding := slices.Index(order, p.ssrc)
		key := keys[[2]uint32{p.ssrc, p.ts}]
		if started.IsZero() {
			if !key || encoding != len(order)-1 {
				continue
			}
			started = p.at
		}
		ts, known := last[p.ssrc]
		start := !known || ts != p.ts
		last[p.ssrc] = p.ts
		if len(out) == 0 || known || start {
			out = append(out, Packet{At: p.at.Sub(started), Encoding: encoding, Size: p.size, Start: start, End: p.marker, Key: key})
		}
	}
	return out
}

// keyframes returns the keyframes by SSRC and timestamp.
func (r *Recorder) keyframes() map[[2]uint32]bool {
	frames := map[[2]uint32]int{}
	keys := map[[2]uint32]bool{}
	sizes := map[uint32][]int{}
	for _, p := range r.packets {
		frames[[2]uint32{p.ssrc, p.ts}] += p.size
		if p.key {
			keys[[2]uint32{p.ssrc, p.ts}] = true
		}
	}
	if r.Structure != 0 {
		return keys
	}
	for f, size := range frames {
		sizes[f[0]] = append(sizes[f[0]], size)
	}
	for f, size := range frames {
		all := sizes[f[0]]
		slices.Sort(all)
		keys[f] = size > keyframeRatio*all[len(all)/2]
	}
	return keys
}

// Seen returns a human-readable summary.
func (r *Recorder) Seen() string {
	type sum struct{ packets, bytes, frames, keys int }
	sums := map[uint32]sum{}
	for _, p := range r.packets {
		s := sums[p.ssrc]
		s.packets, s.bytes = s.packets+1, s.bytes+p.size
		sums[p.ssrc] = s
	}
	for f, key := range r.keyframes() {
		s := sums[f[0]]
		s.frames++
		if key {
			s.keys++
		}
		sums[f[0]] = s
	}
	return fmt.Sprintf("%+v", sums)
}
