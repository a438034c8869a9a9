package rtmp

import (
	"bytes"
	"encoding/binary"
	"errors"
	"time"
)

// The types of FLV tags, which are also those of the RTMP messages that carry them.
const (
	typeAudio    = 8
	typeVideo    = 9
	typeMetadata = 18
)

const (
	fileHeaderSize = 9 + tagTrailerSize
	tagHeaderSize  = 11
	tagTrailerSize = 4
)

var errNotFLV = errors.New("the encoder's output is not FLV")

type tag struct {
	kind byte
	time time.Duration
	body []byte
}

// isConfig reports whether the tag is the metadata, or the configuration of H.264 or AAC.
func (t tag) isConfig() bool { return t.kind == typeMetadata || t.body[1] == 0 }

func (t tag) isKeyframe() bool { return t.kind == typeVideo && t.body[0]>>4 == 1 && t.body[1] == 1 }

// demuxer splits FLV into tags. It holds less than one tag, which has at most 16 MiB.
type demuxer struct {
	pending bytes.Buffer
	begun   bool
}

func (d *demuxer) write(flv []byte, emit func(tag) error) error {
	d.pending.Write(flv)
	if !d.begun {
		if d.pending.Len() < fileHeaderSize {
			return nil
		}
		if !bytes.HasPrefix(d.pending.Next(fileHeaderSize), []byte("FLV")) {
			return errNotFLV
		}
		d.begun = true
	}
	for d.pending.Len() >= tagHeaderSize {
		b := d.pending.Bytes()
		kind, size := b[0], int(binary.BigEndian.Uint32(b)&0xffffff)
		isKnown := kind == typeAudio || kind == typeVideo || kind == typeMetadata
		if !isKnown || size < 2 {
			return errNotFLV
		}
		if len(b) < tagHeaderSize+size+tagTrailerSize {
			break
		}
		milliseconds := binary.BigEndian.Uint32([]byte{b[7], b[4], b[5], b[6]})
		t := tag{kind: kind, time: time.Duration(milliseconds) * time.Millisecond, body: bytes.Clone(b[tagHeaderSize:][:size])}
		d.pending.Next(tagHeaderSize + size + tagTrailerSize)
		if err := emit(t); err != nil {
			return err
		}
	}
	return nil
}
