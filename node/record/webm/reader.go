package webm

import (
	"io"
	"iter"
	"sort"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
)

// Reader reads the media of a recording. It is safe for concurrent use.
type Reader struct {
	file  io.ReaderAt
	index *index
}

// NewReader indexes a file.
func NewReader(file *io.SectionReader) (*Reader, error) {
	x, err := Scan{}.readIndex(file, file.Size())
	if err != nil {
		return nil, err
	}
	return &Reader{file, x}, nil
}

// Info describes the file.
func (r *Reader) Info() Info { return r.index.Info }

// Census returns a new count of the senders' video.
func (r *Reader) Census() bitstream.Census { return r.index.census() }

// KeyframeBefore returns the time of the last keyframe before t, or 0.
func (r *Reader) KeyframeBefore(t time.Duration) time.Duration {
	for i := r.search(t) - 1; i >= 0; i-- {
		if c := r.index.clusters[i]; c.keyframe {
			return c.at
		}
	}
	return 0
}

func (r *Reader) search(t time.Duration) int {
	return sort.Search(len(r.index.clusters), func(i int) bool { return r.index.clusters[i].at >= t })
}

// Frames yields the audio and video from one time until another, without the opening. A frame's data is valid until the next. The video begins
// with a keyframe, and goes on with one after a damaged cluster.
func (r *Reader) Frames(from, to time.Duration) iter.Seq2[bitstream.Frame, error] {
	return func(yield func(bitstream.Frame, error) bool) {
		reader, decodable := clusterReader{r: r.file}, false
		for _, c := range r.index.clusters[max(r.search(from)-1, 0):r.search(to+AudioFrame)] {
			blocks, err := reader.read(c)
			if err != nil {
				yield(bitstream.Frame{}, err)
				return
			}
			decodable = decodable && len(blocks) > 0
			for _, k := range blocks {
				f := bitstream.Frame{At: k.at, Codec: bitstream.Opus, Keyframe: k.keyframe, Data: k.data}
				if k.at < from || k.at >= to {
					continue
				}
				if k.track == videoTrack {
					f.Codec = bitstream.VP8
					decodable = decodable || k.keyframe
					if !decodable {
						continue
					}
				}
				if !yield(f, nil) {
					return
				}
			}
		}
	}
}
