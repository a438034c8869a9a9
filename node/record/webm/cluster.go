package webm

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/vp8"
)

const (
	idCluster     = 0x1f43b675
	idTimestamp   = 0xe7
	idSimpleBlock = 0xa3

	size4        = 1 << 28 // marks an element size of 4 bytes
	keyframeFlag = 0x80

	clusterHeaderSize = 18
	blockHeaderSize   = 9
	checksumSize      = 6

	maxSampledFrames = 240

	clusterDuration = time.Second
	maxClusterStep  = 2 * time.Second
	// A cluster ends early once it has fullCluster bytes, so none is larger than maxClusterSize.
	fullCluster    = 1 << 20
	maxClusterSize = fullCluster + MaxFrameSize + blockHeaderSize + checksumSize
)

// cluster is the index entry of a WebM cluster, read from its first bytes.
type cluster struct {
	offset   int64
	at       time.Duration
	size     int32
	keyframe bool
	video    sample // if it begins with a sender's keyframe
}

// sample is what a cluster adds to a [bitstream.Census].
type sample struct{ width, height, frames, spanMillis uint16 }

func (c cluster) end() int64 { return c.offset + int64(c.size) }

type block struct {
	track    byte
	at       time.Duration
	keyframe bool
	data     []byte
}

// appendClusterHeader leaves the size for sealCluster.
func appendClusterHeader(b []byte, at time.Duration) []byte {
	b = binary.BigEndian.AppendUint32(b, idCluster)
	b = append(b, 0, 0, 0, 0, idTimestamp, 0x88)
	return binary.BigEndian.AppendUint64(b, uint64(at.Milliseconds()))
}

func appendBlock(b []byte, clusterAt time.Duration, k block) []byte {
	b = binary.BigEndian.AppendUint32(append(b, idSimpleBlock), size4|uint32(4+len(k.data)))
	b = binary.BigEndian.AppendUint16(append(b, 0x80|k.track), uint16((k.at - clusterAt).Milliseconds()))
	var flags byte
	if k.keyframe {
		flags = keyframeFlag
	}
	return append(append(b, flags), k.data...)
}

// sealCluster completes the cluster that b holds.
func sealCluster(b []byte) []byte {
	binary.BigEndian.PutUint32(b[4:], size4|uint32(len(b)-8+checksumSize))
	return binary.BigEndian.AppendUint32(append(b, idVoid, 0x84), crc32.ChecksumIEEE(b))
}

// scanClusters reads the first bytes of each cluster from offset on, up to the first that is torn or no cluster. It
// resumes after the clusters that are known.
func scanClusters(r io.ReaderAt, clusters []cluster, offset, size int64) ([]cluster, error) {
	var previous time.Duration
	if n := len(clusters); n > 0 {
		offset, previous = clusters[n-1].end(), clusters[n-1].at
	}
	b := make([]byte, clusterHeaderSize+blockHeaderSize)
	for offset+int64(len(b)) <= size {
		if err := readAt(r, b, offset); err != nil {
			return nil, err
		}
		n, ms := int64(binary.BigEndian.Uint32(b[4:])^size4)+8, binary.BigEndian.Uint64(b[10:])
		validSize := n >= int64(len(b)+checksumSize) && n <= min(maxClusterSize, size-offset)
		validTime := ms >= uint64(previous.Milliseconds()) && ms <= uint64((previous+maxClusterStep).Milliseconds())
		if binary.BigEndian.Uint32(b) != idCluster || !validSize || !validTime {
			break
		}
		previous = time.Duration(ms) * time.Millisecond
		first := b[clusterHeaderSize:]
		c := cluster{offset: offset, at: previous, size: int32(n), keyframe: first[5] == 0x80|videoTrack && first[8] == keyframeFlag}
		if err := c.takeSample(r); err != nil {
			return nil, err
		}
		clusters = append(clusters, c)
		offset += n
	}
	return clusters, nil
}

// takeSample reads the first bytes of each block, if the cluster begins with a sender's keyframe.
func (c *cluster) takeSample(r io.ReaderAt) error {
	if !c.keyframe {
		return nil
	}
	buf, end := make([]byte, blockHeaderSize+vp8.PrefixSize), c.end()-checksumSize
	for offset := c.offset + clusterHeaderSize; offset+blockHeaderSize <= end && c.video.frames < maxSampledFrames; {
		b := buf[:min(int64(len(buf)), end-offset)]
		if err := readAt(r, b, offset); err != nil {
			return err
		}
		frame := b[blockHeaderSize:]
		if c.video.frames == 0 {
			width, height := vp8.Size(frame)
			if width == 0 || vp8.IsCard(frame) {
				return nil
			}
			c.video.width = uint16(width)
			c.video.height = uint16(height)
		}
		if b[5] == 0x80|videoTrack && !vp8.IsRepeat(frame) {
			c.video.frames++
			c.video.spanMillis = binary.BigEndian.Uint16(b[6:])
		}
		offset += max(blockHeaderSize, int64(binary.BigEndian.Uint32(b[1:])^size4)+5)
	}
	return nil
}

// clusterReader reads whole clusters into buffers that it reuses.
type clusterReader struct {
	r      io.ReaderAt
	buf    []byte
	blocks []block
}

// read returns the blocks of c, or none if it is damaged.
func (r *clusterReader) read(c cluster) ([]block, error) {
	r.buf = slices.Grow(r.buf[:0], int(c.size))[:c.size]
	if err := readAt(r.r, r.buf, c.offset); err != nil {
		return nil, err
	}
	b, checksum := r.buf[:c.size-checksumSize], r.buf[c.size-4:]
	if crc32.ChecksumIEEE(b) != binary.BigEndian.Uint32(checksum) {
		return nil, nil
	}
	r.blocks = r.blocks[:0]
	for b = b[clusterHeaderSize:]; len(b) > 0; {
		if len(b) < blockHeaderSize {
			return nil, nil
		}
		n := int64(binary.BigEndian.Uint32(b[1:])^size4) + 5
		at := c.at + time.Duration(int16(binary.BigEndian.Uint16(b[6:])))*time.Millisecond
		validSize := n >= blockHeaderSize && n <= int64(len(b))
		validTime := at >= 0 && at <= c.at+clusterDuration
		if b[0] != idSimpleBlock || !validSize || !validTime {
			return nil, nil
		}
		r.blocks = append(r.blocks, block{track: b[5] &^ 0x80, at: at, keyframe: b[8] == keyframeFlag, data: b[blockHeaderSize:n]})
		b = b[n:]
	}
	return r.blocks, nil
}
