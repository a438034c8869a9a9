package tracks

import (
	"encoding/binary"
	"io"
	"slices"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
)

// Summary says which exports a recording allows. It is part of the recording's stored description.
type Summary struct {
	// Stage names the codecs that were on stage, in order of their names.
	Stage []string `json:"stage,omitempty"`
	// Grid is true if several videos were recorded at once.
	Grid bool `json:"grid,omitempty"`
}

// Summarize reads a whole file.
func Summarize(file *io.SectionReader) (s Summary, err error) {
	for r, err := range Read(file, 0) {
		if err != nil {
			return Summary{}, err
		}
		s.add(r.Layout)
	}
	return s, nil
}

// Add follows a file as it grows. It takes the results of [Writer.Take].
func (s *Summary) Add(records []byte) {
	for len(records) >= headerSize {
		end := min(len(records), headerSize+int(binary.BigEndian.Uint32(records)))
		r, _ := parse(records[:end])
		s.add(r.Layout)
		records = records[end:]
	}
}

func (s *Summary) add(l Layout) {
	s.Grid = s.Grid || len(l.Grid) > 1
	if i, found := slices.BinarySearch(s.Stage, l.StageCodec.String()); l.Stage != 0 && !found {
		s.Stage = slices.Insert(slices.Clone(s.Stage), i, l.StageCodec.String())
	}
}

// Only reports whether all video on stage had one codec, and there was some.
func (s Summary) Only(id bitstream.Codec) bool { return len(s.Stage) == 1 && s.Stage[0] == id.String() }

// Foreign reports whether video was on stage that the WebM file lacks.
func (s Summary) Foreign() bool { return len(s.Stage) > 0 && !s.Only(bitstream.VP8) }
