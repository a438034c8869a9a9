package packet

// mostTemplates is how many template ids there are (RTP Payload Format For AV1, A.8.2).
const mostTemplates = 64

// Structure is a template structure (A.8.3): what the dependency descriptors say little of from a key frame on.
type Structure struct {
	Sizes

	offset    uint8
	count     uint8
	targets   uint8            // decode targets
	best      [mostLayers]int8 // of each spatial layer: the decode target that has all its frames; -1 none
	templates [mostTemplates]template
}

// template is what frames have in common.
type template struct {
	sid, tid uint8
	needed   uint8
}

// Sizes are the heights of the spatial layers of a stream, the lowest first; 0 not known. Of a picture that stands upright it is the width.
type Sizes struct {
	Layers  int
	Heights [mostLayers]uint16
}

// mostLayers is how many spatial layers a stream can have.
const mostLayers = 4

// sized returns the sizes of a stream of one layer.
func sized(width, height int) (s Sizes) {
	if h := min(width, height); h > 0 {
		s.Layers, s.Heights[0] = 1, uint16(min(h, 1<<16-1))
	}
	return s
}

// Height returns the height of the highest layer.
func (s *Sizes) Height() int {
	if s.Layers == 0 {
		return 0
	}
	return int(s.Heights[s.Layers-1])
}

// notPresent is the decode target indication of a frame that is no part of the target.
const notPresent = 0

// readStructure reads a template structure, nil when it ends in the middle.
func readStructure(r *bits) *Structure {
	s := &Structure{offset: uint8(r.read(6))}
	s.targets = uint8(r.read(5)) + 1
	var sid, tid uint8
	for more := true; more; s.count++ {
		if s.count == mostTemplates || r.failed {
			return nil
		}
		s.templates[s.count] = template{sid: sid, tid: tid}
		switch r.read(2) {
		case 1:
			tid++
		case 2:
			sid, tid = sid+1, 0
		case 3:
			more = false
		}
	}
	s.readTargets(r)
	for range s.count {
		for r.read(1) != 0 {
			r.read(4) // frame difference
		}
	}
	if chains := r.below(uint32(s.targets) + 1); chains != 0 {
		for range s.targets {
			r.below(chains)
		}
		for range int(s.count) * int(chains) {
			r.read(4)
		}
	}
	if s.Layers = min(int(sid)+1, mostLayers); r.read(1) != 0 {
		for i := range int(sid) + 1 {
			width, height := r.read(16)+1, r.read(16)+1
			if i < mostLayers {
				s.Heights[i] = uint16(min(width, height, 1<<16-1))
			}
		}
	}
	if r.failed {
		return nil
	}
	return s
}

// readTargets reads the decode target indications of all templates, and finds which templates each spatial layer needs.
func (s *Structure) readTargets(r *bits) {
	var present [mostTemplates]uint32 // by template: the decode targets that have it
	var reaches [32]template          // by decode target: the highest layers
	for i := range s.count {
		for d := range s.targets {
			if r.read(2) == notPresent {
				continue
			}
			present[i] |= 1 << d
			reaches[d].sid = max(reaches[d].sid, s.templates[i].sid)
			reaches[d].tid = max(reaches[d].tid, s.templates[i].tid)
		}
	}
	for sid := range s.best {
		s.best[sid] = -1
		for d := range s.targets {
			if int(reaches[d].sid) == sid && (s.best[sid] < 0 || reaches[d].tid > reaches[s.best[sid]].tid) {
				s.best[sid] = int8(d)
			}
		}
	}
	for i := range s.count {
		s.templates[i].needed = s.needed(present[i])
	}
}

// HasSpatialLayer reports whether a receiver can do with the spatial layers up to i.
func (s *Structure) HasSpatialLayer(i int) bool { return i < mostLayers && s.best[i] >= 0 }

// needed returns the spatial layers, bit i for layer i, whose receivers need a frame that some decode targets have.
func (s *Structure) needed(present uint32) (layers uint8) {
	for sid, d := range s.best {
		if d >= 0 && present>>d&1 != 0 {
			layers |= 1 << sid
		}
	}
	return layers
}
