package drawing

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// buckets is how many checksums describe a store. A stroke that is on its way makes two stores differ in one.
const buckets = 64

// mergeFactor is how far beyond the limits a surface takes strokes of other nodes, which have accepted them concurrently.
const mergeFactor = 3

// ErrFull says that a surface takes no more strokes.
var ErrFull = errors.New("the surface is full")

// Store holds the strokes of a room's surfaces. Stores that have merged the same strokes are equal. The zero value has
// no surface.
type Store struct{ surfaces map[string]*surface }

type surface struct {
	strokes        map[strokeKey]room.Stroke
	visible, bytes int
	sums           [buckets]uint32
}

type strokeKey struct {
	author room.EndpointID
	id     string
}

func keyOf(s room.Stroke) strokeKey { return strokeKey{s.Author, s.ID} }

func bucketOf(s room.Stroke) uint32 {
	return crc32.ChecksumIEEE([]byte(string(s.Author)+s.ID)) % buckets
}

// checksum is added to the sum of a bucket.
func checksum(s room.Stroke) uint32 {
	return crc32.ChecksumIEEE(fmt.Appendf(nil, "%s %s %s %d %s", s.Surface, s.Author, s.ID, uint64(s.At), s.Data))
}

// replaces orders two versions of a stroke: an erased one wins, and then the earlier one.
func replaces(s, old room.Stroke) bool {
	if (s.Data == "") != (old.Data == "") {
		return s.Data == ""
	}
	return cmp.Or(cmp.Compare(s.At, old.At), cmp.Compare(s.Data, old.Data)) < 0
}

// SetSurfaces drops the strokes of all other surfaces.
func (st *Store) SetSurfaces(ids []string) {
	kept := make(map[string]*surface, len(ids))
	for _, id := range ids {
		kept[id] = st.surfaces[id]
		if kept[id] == nil {
			kept[id] = &surface{strokes: make(map[strokeKey]room.Stroke)}
		}
	}
	st.surfaces = kept
}

// HasSurfaces reports whether there is anything to draw on.
func (st *Store) HasSurfaces() bool { return len(st.surfaces) > 0 }

// Add takes a stroke of a local client, and returns the change: none if the stroke is known.
func (st *Store) Add(s room.Stroke) ([]room.Stroke, error) {
	f := st.surfaces[s.Surface]
	if f == nil {
		return nil, nil
	}
	if _, known := f.strokes[keyOf(s)]; known {
		return nil, nil
	}
	if !f.fits(s, 1) {
		return nil, ErrFull
	}
	return st.Merge([]room.Stroke{s}), nil
}

// Erase erases those of the strokes that are visible, and returns the changes.
func (st *Store) Erase(strokes []room.Stroke) []room.Stroke {
	var erased []room.Stroke
	for _, s := range strokes {
		if f := st.surfaces[s.Surface]; f != nil && f.strokes[keyOf(s)].Data != "" {
			erased = append(erased, room.Stroke{Surface: s.Surface, Author: s.Author, ID: s.ID})
		}
	}
	return st.Merge(erased)
}

// Merge takes strokes of another node, and returns those that have changed the store.
func (st *Store) Merge(strokes []room.Stroke) (changes []room.Stroke) {
	for _, s := range strokes {
		f := st.surfaces[s.Surface]
		if f == nil || !isID(s.ID) || !isText(s.Data, MaxStrokeBytes) {
			continue
		}
		old, known := f.strokes[keyOf(s)]
		if known && !replaces(s, old) || !known && !f.fits(s, mergeFactor) {
			continue
		}
		if known {
			f.count(old, -1)
		}
		f.count(s, 1)
		f.strokes[keyOf(s)] = s
		changes = append(changes, s)
	}
	return changes
}

func (f *surface) fits(s room.Stroke, factor int) bool {
	return len(f.strokes) < factor*MaxEntries && (s.Data == "" || f.visible < factor*MaxStrokes && f.bytes+len(s.Data) <= factor*MaxSurfaceBytes)
}

func (f *surface) count(s room.Stroke, sign int) {
	f.sums[bucketOf(s)] += uint32(sign) * checksum(s)
	f.bytes += sign * len(s.Data)
	if s.Data != "" {
		f.visible += sign
	}
}

// Visible returns the strokes of a surface that are not erased, in no order.
func (st *Store) Visible(id string) []room.Stroke {
	f := st.surfaces[id]
	if f == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Collect(maps.Values(f.strokes)), func(s room.Stroke) bool { return s.Data == "" })
}

// All returns the strokes of all surfaces, with the erased ones.
func (st *Store) All() []room.Stroke { return st.Differing(make([]uint32, buckets)) }

// Sums returns the checksums for another store's [Store.Differing].
func (st *Store) Sums() []uint32 {
	sums := make([]uint32, buckets)
	for _, f := range st.surfaces {
		for i, sum := range f.sums {
			sums[i] += sum
		}
	}
	return sums
}

// Differing returns the strokes that a store with the checksums may lack. Erased ones come first, which makes space.
func (st *Store) Differing(theirs []uint32) []room.Stroke {
	ours := st.Sums()
	if len(theirs) != buckets || slices.Equal(ours, theirs) {
		return nil
	}
	var erased, visible []room.Stroke
	for _, f := range st.surfaces {
		for _, s := range f.strokes {
			switch b := bucketOf(s); {
			case ours[b] == theirs[b]:
			case s.Data == "":
				erased = append(erased, s)
			default:
				visible = append(visible, s)
			}
		}
	}
	return append(erased, visible...)
}

// Batches splits strokes into parts that each fit into a stanza or a frame.
func Batches(strokes []room.Stroke) (batches [][]room.Stroke) {
	const maxBytes, overhead = 48 << 10, 100
	start, size := 0, 0
	for i, s := range strokes {
		size += len(s.Data) + overhead
		if size >= maxBytes || i == len(strokes)-1 {
			batches, start, size = append(batches, strokes[start:i+1]), i+1, 0
		}
	}
	return batches
}
