package broadcast

import (
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

const (
	// CountInterval is fixed, so that signalling does not depend on how many viewers come and go.
	CountInterval = 5 * time.Second
	// CountLifetime lets one report get lost.
	CountLifetime = 2*CountInterval + time.Second
)

// count sums the viewers of a broadcast over the room's nodes, and tells the local occupants.
type count struct {
	*part.Room

	local   int // the viewers at this node
	reports map[identity.Name]viewerReport
	due     time.Time // zero while there is no broadcast
}

type viewerReport struct {
	viewers int
	at      time.Time
}

func (v *count) setRunning(now time.Time, on bool) {
	switch {
	case !on:
		v.due = time.Time{}
		v.reports = nil
		v.Effects.ApplyMUC(now, v.MUC.Update(webcast.SetViewers(0)))
	case v.due.IsZero():
		v.due = now.Add(CountInterval)
		v.reports = make(map[identity.Name]viewerReport)
	}
}

// Frames implements [part.FrameReceiver].
func (vs *Viewers) Frames() []part.FrameHandler {
	return []part.FrameHandler{part.OnFrame(vs.HandleReport)}
}

// HandleReport takes the number of viewers at another node.
func (vs *Viewers) HandleReport(now time.Time, from identity.Name, f wire.Audience) {
	if !vs.count.due.IsZero() {
		vs.count.reports[from] = viewerReport{int(f.Viewers), now}
	}
}

func (v *count) tick(now time.Time) {
	if !part.IsDue(v.due, now) {
		return
	}
	v.due = now.Add(CountInterval)
	v.Peers.Broadcast(wire.Audience{Room: v.JID, Viewers: uint32(min(v.local, wire.MaxViewers))})
	maps.DeleteFunc(v.reports, func(node identity.Name, r viewerReport) bool {
		return !v.Peers.IsHolder(node) || now.Sub(r.at) > CountLifetime
	})
	total := v.local
	for _, r := range v.reports {
		total += r.viewers
	}
	v.Effects.ApplyMUC(now, v.MUC.Update(webcast.SetViewers(total)))
	v.Effects.ApplyMUC(now, v.MUC.Update(webcast.AnnounceViewers))
}
