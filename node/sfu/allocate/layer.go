package allocate

// NominalHeight returns the height of encoding i of n by the convention of Jitsi clients, which scale a 720p camera
// down by 4, 2 and 1.
func NominalHeight(i, n int) int {
	h := 720 >> max(n-1-i, 0)
	return max(h, 1)
}

// Encoding describes one simulcast encoding of a source. Lists of encodings are ordered lowest first.
type Encoding struct {
	Height int // of its last keyframe; 0 if unknown
	Active bool
}

// MaxLayer returns the highest encoding that does not exceed height, or 0 if all do.
func MaxLayer(encodings []Encoding, height int) int {
	best := 0
	for i, e := range encodings {
		h := e.Height
		if h == 0 {
			h = NominalHeight(i, len(encodings))
		}
		if h <= height || height >= Unlimited {
			best = i
		}
	}
	return best
}

// SelectLayer returns the highest active encoding up to maxLayer, else the lowest active one above it, or -1 if none is
// active.
func SelectLayer(encodings []Encoding, maxLayer int) int {
	for i := min(maxLayer, len(encodings)-1); i >= 0; i-- {
		if encodings[i].Active {
			return i
		}
	}
	for i := maxLayer + 1; i < len(encodings); i++ {
		if encodings[i].Active {
			return i
		}
	}
	return -1
}
