package packet

// maxTemplates is the number of template IDs (RTP Payload Format For AV1, A.8.2).
const maxTemplates = 64

// Structure is a template dependency structure (A.8.3). A keyframe carries it, and later dependency descriptors refer
// to it.
type Structure struct {
	Sizes

	offset     uint8
	count      uint8
	targets    uint8                  // decode targets
	fullTarget [maxSpatialLayers]int8 // per spatial layer, the decode target that has all its frames, or -1
	templates  [maxTemplates]template
}

// template holds the properties that frames share.
type template struct {
	sid, tid     uint8
	neededLayers uint8
}

// Sizes holds the heights of a stream's spatial layers, lowest first; 0 means unknown. For portrait video it holds the
// widths.
type Sizes struct {
	Layers  int
	Heights [maxSpatialLayers]uint16
}

// maxSpatialLayers is the number of spatial layers that a stream can have.
const maxSpatialLayers = 4

// singleLayer returns the sizes of a stream with one spatial layer.
func singleLayer(width, height int) (s Sizes) {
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

// notPresent is the decode target indication of a frame that is not part of the target.
const notPresent = 0

// readStructure reads a template structure. It returns nil if the structure is truncated.
func readStructure(r *bitReader) *Structure {
	s := &Structure{offset: uint8(r.read(6))}
	s.targets = uint8(r.read(5)) + 1
	var sid, tid uint8
	for more := true; more; s.count++ {
		if s.count == maxTemplates || r.failed {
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
	if chains := r.nonSymmetric(uint32(s.targets) + 1); chains != 0 {
		for range s.targets {
			r.nonSymmetric(chains)
		}
		for range int(s.count) * int(chains) {
			r.read(4)
		}
	}
	s.Layers = min(int(sid)+1, maxSpatialLayers)
	if r.read(1) != 0 {
		for i := range int(sid) + 1 {
			width, height := r.read(16)+1, r.read(16)+1
			if i < maxSpatialLayers {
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
func (s *Structure) readTargets(r *bitReader) {
	var present [maxTemplates]uint32 // per template, the decode targets that include it
	var highest [32]template         // per decode target, its highest layers
	for i := range s.count {
		for d := range s.targets {
			if r.read(2) == notPresent {
				continue
			}
			present[i] |= 1 << d
			highest[d].sid = max(highest[d].sid, s.templates[i].sid)
			highest[d].tid = max(highest[d].tid, s.templates[i].tid)
		}
	}
	for sid := range s.fullTarget {
		s.fullTarget[sid] = -1
		for d := range s.targets {
			if int(highest[d].sid) == sid && (s.fullTarget[sid] < 0 || highest[d].tid > highest[s.fullTarget[sid]].tid) {
				s.fullTarget[sid] = int8(d)
			}
		}
	}
	for i := range s.count {
		s.templates[i].neededLayers = s.neededLayers(present[i])
	}
}

// HasSpatialLayer reports whether a decode target ends at spatial layer i.
func (s *Structure) HasSpatialLayer(i int) bool { return i < maxSpatialLayers && s.fullTarget[i] >= 0 }

// neededLayers returns the spatial layers, bit i for layer i, whose receivers need a frame that is present in the given
// decode targets.
func (s *Structure) neededLayers(present uint32) (layers uint8) {
	for sid, d := range s.fullTarget {
		if d >= 0 && present>>d&1 != 0 {
			layers |= 1 << sid
		}
	}
	return layers
}
