package sfu

import (
	"math"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// linkCost is how many receivers a link to another node counts as.
const linkCost = 4

// Governor tells the rooms of an overloaded node what to shed.
type Governor interface {
	// Level is called by every [Room.Tick]. It may call the room's Costs before it returns, and must not block.
	Level(r interface{ Costs() overload.Costs }) overload.Level
}

func (s *settings) level() overload.Level { return overload.Level(s.overload.Load()) }

// followGovernor applies a change of the room's level.
func (r *Room) followGovernor(now time.Time) []Effect {
	if r.settings.governor == nil {
		return nil
	}
	level := r.settings.governor.Level(r)
	old := overload.Level(r.settings.overload.Swap(uint32(level)))
	if max(old, overload.NoRepair) == max(level, overload.NoRepair) {
		return nil
	}
	r.assignedAt = time.Time{}
	fx := r.assign(now, nil)
	for _, p := range r.list {
		if level > old && p.isShed {
			p.down.dropHigherLayers(now)
		}
	}
	return fx
}

// dropHigherLayers stops the layers that are no longer wanted at once. Waiting for the keyframe of the lower layer would prolong the
// overload, which also delays that keyframe.
func (d *downlink) dropHigherLayers(now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range d.slots {
		if s.open && s.kind == room.Video && int(s.currentLayer.Load()) > s.targetLayer() {
			d.restartAtKeyframe(s, now)
		}
	}
}

// Costs returns what the room would forward at each level.
func (r *Room) Costs() (costs overload.Costs) {
	for _, p := range r.list {
		for _, w := range p.wanted {
			if !p.inProcess && !w.source.muted {
				costs.Add(w.source.overloadVideo(int(w.requested), int(w.rank)), 1)
			}
		}
	}
	for rank, s := range r.videoSources {
		for _, sub := range s.subscriptions {
			if len(sub.heights) > 0 && !s.muted {
				costs.Add(s.overloadVideo(sub.heights[0], rank), linkCost)
			}
		}
	}
	return costs
}

func (s *source) overloadVideo(height, rank int) overload.Video {
	l := s.layerSet.Load()
	return overload.Video{Height: height, Rank: rank, Screen: l.desktop, Speaker: s.owner.dominant.Load(), Layered: l.count > 1}
}

// shedVideo lowers or pauses what p wants, by the room's level. Senders and upstream nodes are then asked for less, as if p had changed
// its constraints.
func (r *Room) shedVideo(p *Participant) {
	level, rank, wasShed := r.settings.level(), 0, p.isShed
	p.isShed = false
	for i := range p.wanted {
		w := &p.wanted[i]
		w.requested, w.rank = w.height, uint8(min(rank, math.MaxUint8))
		if w.forward {
			rank++
		}
		if level > overload.NoRepair && !p.inProcess {
			w.height = int16(w.source.overloadVideo(int(w.requested), int(w.rank)).HeightAt(level))
			w.forward = w.forward && w.height > 0
			p.isShed = p.isShed || w.isPaused() || w.isLowered()
		}
	}
	if wasShed || p.isShed {
		p.status.nextCheck = 0
	}
}

// isPaused reports whether the node's overload keeps the video from its receiver.
func (w *wantedSource) isPaused() bool { return w.height == 0 && !w.source.muted }

// isLowered reports whether the node's overload selects a lower layer than the receiver has asked for.
func (w *wantedSource) isLowered() bool {
	l := w.source.layerSet.Load()
	return w.forward && w.height < w.requested && l.maxLayerFor(int(w.height)) < l.maxLayerFor(int(w.requested))
}

// ShedsVideo reports whether the node's overload limits the room's video.
func (r *Room) ShedsVideo() bool { return r.settings.level() > overload.NoRepair }

// SplitShed divides the steps of a [Room.Demand] into those that the room's level allows, which it marks as granted, and the others.
func (r *Room) SplitShed(steps []shed.Step) (allowed, denied []shed.Step) {
	level, layers := r.settings.level(), make(map[room.SourceName]int)
	for _, step := range steps {
		step.Granted = true
		if s := r.sources[step.Source]; s.kind == room.Video {
			v := s.overloadVideo(allocate.Unlimited, slices.Index(r.videoSources, s))
			height := v.HeightAt(level)
			step.Granted = height > 0 && (layers[s.name] == 0 || step.Layer <= s.layerSet.Load().maxLayerFor(height))
			layers[s.name]++
		}
		if step.Granted {
			allowed = append(allowed, step)
		} else {
			denied = append(denied, step)
		}
	}
	return allowed, denied
}
