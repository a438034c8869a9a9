package sfu

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// SourceReport describes one source to operators.
type SourceReport struct {
	Name      room.SourceName
	VideoType room.VideoType
	Layers    []int // encodings received within the last second; 0 is the lowest
	Forwarded int   // highest encoding that is forwarded, -1 for none
	Height    int   // of that encoding's last keyframe, 0 if unknown
	Receivers int
	Relays    []string // nodes that subscribe to it here
}

// Report describes every source in the room, sorted by name.
func (r *Room) Report(now time.Time) []SourceReport {
	out := make([]SourceReport, 0, len(r.sources))
	for _, s := range r.sources {
		rep := SourceReport{Name: s.name, VideoType: s.desc.VideoType, Forwarded: none, Layers: []int{}, Receivers: len(s.targets), Relays: []string{}}
		for _, sub := range s.subscriptions {
			if sub.relay.out == nil {
				continue
			}
			rep.Relays = append(rep.Relays, sub.relay.node)
		}
		slices.Sort(rep.Relays)
		u := &s.owner.up
		withLock(&u.mu, func() {
			for _, enc := range s.encodings {
				if enc.active(now) {
					rep.Layers = append(rep.Layers, enc.index)
					if s.kind == room.Video && s.forwardsEncoding(enc) {
						rep.Forwarded, rep.Height = enc.index, enc.height
					}
				}
			}
		})
		out = append(out, rep)
	}
	slices.SortFunc(out, func(a, b SourceReport) int { return strings.Compare(string(a.Name), string(b.Name)) })
	return out
}
