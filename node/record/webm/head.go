package webm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/at-wat/ebml-go"
	"github.com/at-wat/ebml-go/webm"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
)

const (
	videoTrack = 1
	audioTrack = 2

	// Offsets in the head.
	segmentOffset  = 48 // of the Segment's content, from which positions count
	infoOffset     = 116
	dateOffset     = 131
	durationOffset = 158
	tracksOffset   = 166
	headSize       = 320

	idVoid = 0xec

	opusPreSkip = 312 // samples
)

type segmentInfo struct {
	TimecodeScale uint64    `ebml:"TimecodeScale"`
	DateUTC       time.Time `ebml:"DateUTC,size=8"`
	MuxingApp     string    `ebml:"MuxingApp"`
	WritingApp    string    `ebml:"WritingApp"`
	Duration      float64   `ebml:"Duration,omitempty"`
	Void          []byte    `ebml:"Void,omitempty"`
}

// marshal appends the elements of v, a pointer to a struct.
func marshal(b []byte, v any) []byte {
	buf := bytes.NewBuffer(b)
	if err := ebml.Marshal(v, buf); err != nil {
		panic(err) // depends on the type of v alone
	}
	return buf.Bytes()
}

// padTo appends a Void element of less than 128 bytes that ends at size.
func padTo(b []byte, size int) []byte {
	n := size - len(b) - 2
	return append(append(b, idVoid, 0x80|byte(n)), make([]byte, n)...)
}

// head returns the head of a finished file whose cues start at the offset cues, or of a growing file if cues is 0.
func head(info Info, format bitstream.Format, cues int64) []byte {
	b := marshal(make([]byte, 0, headSize), &struct{ EBML webm.EBMLHeader }{webm.EBMLHeader{
		EBMLVersion: 1, EBMLReadVersion: 1, EBMLMaxIDLength: 4, EBMLMaxSizeLength: 8,
		DocType: "webm", DocTypeVersion: 4, DocTypeReadVersion: 2,
	}})
	b = append(b, ebml.ElementSegment.Bytes()...)
	segment := segmentInfo{TimecodeScale: uint64(time.Millisecond), DateUTC: info.Start, MuxingApp: "Atoll", WritingApp: "Atoll"}
	if cues == 0 {
		b = binary.BigEndian.AppendUint64(b, 1<<57-1)
		segment.Void = make([]byte, 9)
	} else {
		b = binary.BigEndian.AppendUint64(b, 1<<56|uint64(info.Size-segmentOffset))
		b = marshal(b, &struct{ SeekHead webm.SeekHead }{webm.SeekHead{Seek: []webm.Seek{
			{SeekID: ebml.ElementInfo.Bytes(), SeekPosition: infoOffset - segmentOffset},
			{SeekID: ebml.ElementTracks.Bytes(), SeekPosition: tracksOffset - segmentOffset},
			{SeekID: ebml.ElementCues.Bytes(), SeekPosition: uint64(cues - segmentOffset)},
		}}})
		segment.Duration = float64(info.Duration.Milliseconds())
	}
	b = marshal(padTo(b, infoOffset), &struct{ Info segmentInfo }{segment})
	b = appendTracks(b, format)
	return padTo(b, max(headSize, len(b)+2))
}

// trackEntry has sizes of its own for what Finish rewrites.
type trackEntry struct {
	TrackNumber     uint64
	TrackUID        uint64
	CodecID         string
	CodecPrivate    []byte `ebml:",omitempty"`
	CodecDelay      uint64 `ebml:",omitempty"`
	TrackType       uint64
	DefaultDuration uint64      `ebml:",omitempty,size=4"`
	SeekPreRoll     uint64      `ebml:",omitempty"`
	Audio           *webm.Audio `ebml:",omitempty"`
	Video           *videoEntry `ebml:",omitempty"`
}

type videoEntry struct {
	PixelWidth  uint64 `ebml:",size=2"`
	PixelHeight uint64 `ebml:",size=2"`
	ColourSpace []byte `ebml:",omitempty"`
}

var codecIDs = map[bitstream.Codec]string{bitstream.VP8: "V_VP8", bitstream.AV1: "V_AV1", bitstream.H264: "V_MPEG4/ISO/AVC", bitstream.Raw: "V_UNCOMPRESSED"}

func appendTracks(b []byte, f bitstream.Format) []byte {
	opusHead := []byte("OpusHead\x01\x01") // RFC 7845 5.1: version, channels
	opusHead = binary.LittleEndian.AppendUint16(opusHead, opusPreSkip)
	opusHead = binary.LittleEndian.AppendUint32(opusHead, 48000)
	opusHead = append(opusHead, 0, 0, 0) // gain, channel mapping
	video := trackEntry{
		TrackNumber: videoTrack, TrackUID: videoTrack, TrackType: 1, CodecID: codecIDs[f.Codec], CodecPrivate: f.Private,
		Video: &videoEntry{PixelWidth: uint64(f.Width), PixelHeight: uint64(f.Height)},
	}
	if f.Rate > 0 {
		video.DefaultDuration = uint64(math.Round(float64(time.Second) / float64(f.Rate)))
	}
	if f.Codec == bitstream.Raw {
		video.Video.ColourSpace = []byte("I420")
	}
	var all struct {
		Tracks struct{ TrackEntry []trackEntry }
	}
	all.Tracks.TrackEntry = []trackEntry{video, {
		TrackNumber: audioTrack, TrackUID: audioTrack, TrackType: 2, CodecID: "A_OPUS", CodecPrivate: opusHead,
		CodecDelay: uint64(opusPreSkip * time.Second / 48000), SeekPreRoll: uint64(80 * time.Millisecond),
		Audio: &webm.Audio{SamplingFrequency: 48000, Channels: 1},
	}}
	return marshal(b, &all)
}

var (
	growingFormat = bitstream.Format{Codec: bitstream.VP8, Size: bitstream.DefaultSize, Rate: bitstream.DefaultRate}
	// firstFormat is that of every file in the first version of the format.
	firstFormat = bitstream.Format{Codec: bitstream.VP8, Size: bitstream.DefaultSize}

	firstHead, growingHead = head(Info{}, firstFormat, 0), head(Info{}, growingFormat, 0)
	// otherHead differs from growingHead in every byte that a size or a rate decides.
	otherHead = head(Info{}, bitstream.Format{Codec: bitstream.VP8, Size: bitstream.Size{Width: 0x1111, Height: 0x1111}, Rate: 7}, 0)
)

// hasOpening reports whether a head is of the second version, with whatever size and rate.
func hasOpening(b []byte) bool {
	for i := tracksOffset; i < headSize; i++ {
		if b[i] != growingHead[i] && growingHead[i] == otherHead[i] {
			return false
		}
	}
	return true
}

// readHead returns what the head of a file says, and whether an opening follows. The duration is 0 unless the file is finished.
// Only bytes that Finish leaves alone decide whether the head is valid, because it may have been rewritten in part.
func readHead(r io.ReaderAt, size int64) (info Info, opens bool, err error) {
	if size < headSize {
		return Info{}, false, ErrEmpty
	}
	b := make([]byte, headSize)
	if err := readAt(r, b, 0); err != nil {
		return Info{}, false, err
	}
	info = Info{Start: time.Unix(ebml.DateEpochInUnixtime, int64(binary.BigEndian.Uint64(b[dateOffset:]))).UTC(), Size: size}
	opens = hasOpening(b)
	const sizeOffset = segmentOffset - 8
	if !bytes.Equal(b[:sizeOffset], firstHead[:sizeOffset]) || !opens && !bytes.Equal(b[tracksOffset:], firstHead[tracksOffset:]) {
		return Info{}, false, fmt.Errorf("%w: the file has no valid head", ErrEmpty)
	}
	finished := binary.BigEndian.Uint64(b[sizeOffset:]) == 1<<56|uint64(size-segmentOffset)
	if ms := math.Float64frombits(binary.BigEndian.Uint64(b[durationOffset:])); finished && ms > 0 && ms < float64(maxDuration.Milliseconds()) {
		info.Duration = time.Duration(ms) * time.Millisecond
	}
	return info, opens, nil
}

// readAt fills b. Callers stay within the size that they were given, so the end of the file is an error too.
func readAt(r io.ReaderAt, b []byte, offset int64) error {
	if n, err := r.ReadAt(b, offset); n < len(b) {
		return fmt.Errorf("read recording at byte %d: %w", offset, err)
	}
	return nil
}
