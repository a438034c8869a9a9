package sfu

import (
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

// maxSlots is the maximum number of slots of one media kind per receiver.
const maxSlots = 50

// slotTable holds a receiver's slots of one media kind in rewriting mode: which source is in which slot, and the slots'
// SSRCs.
type slotTable struct {
	assignment allocate.Slots
	slots      []*slot
	dirty      bool // the mapping changed in a way that assignment does not show
}

// slot returns the slot that holds the source, or nil.
func (b *slotTable) slot(name room.SourceName) *slot {
	if i, ok := b.assignment.Index(name); ok {
		return b.slots[i]
	}
	return nil
}

// newSlot creates a slot and registers it with the packet side.
func (p *Participant) newSlot(k room.Kind) *slot {
	return p.newSlotOn(k, room.Encoding{})
}

// newSlotOn is newSlot with given SSRCs. Those that are 0 are drawn.
func (p *Participant) newSlotOn(k room.Kind, e room.Encoding) *slot {
	if e.SSRC == 0 {
		e.SSRC = p.newSSRC()
	}
	s := &slot{down: &p.down, kind: k, ssrc: e.SSRC, rtx: e.RTX, rtxSeq: p.settings.firstSeq()}
	if k == room.Video && e.RTX == 0 {
		s.rtx = p.newSSRC()
	}
	s.currentLayer.Store(none)
	s.maxLayer.Store(maxEncodings)
	s.stream = *rewrite.New[origin](clockRate(k), p.settings.firstSeq())
	p.down.addSlot(s)
	return s
}

// slot returns the slot that holds the source, or nil.
func (p *Participant) slot(name room.SourceName) *slot {
	if p.plain {
		return p.plainSlots[name]
	}
	return p.slotTable(name.Kind()).slot(name)
}

func (p *Participant) slotTable(k room.Kind) *slotTable {
	if k == room.Audio {
		return &p.audio
	}
	return &p.video
}

// mappings describes the occupied slots of a table.
func (r *Room) mappings(b *slotTable) []Mapping {
	list := []Mapping{}
	for i, s := range b.slots {
		name := b.assignment.Source(i)
		if name == "" {
			continue
		}
		m := Mapping{Source: name, Owner: name.Endpoint(), SSRC: s.ssrc, RTX: s.rtx}
		if src := r.sources[name]; src != nil && s.kind == room.Video {
			m.VideoType = src.desc.VideoType
		}
		list = append(list, m)
	}
	return list
}

// mapEffect returns the effect that tells p which sources its slots of one kind hold.
func (r *Room) mapEffect(p *Participant, k room.Kind) Effect {
	if k == room.Audio {
		return AudioMap{p.id, r.mappings(&p.audio)}
	}
	return VideoMap{p.id, r.mappings(&p.video)}
}
