// Package vp8 checks VP8 frames (RFC 6386) without decoding their pictures. It is an engine.
package vp8

import (
	"encoding/binary"
	"errors"
)

const (
	maxSide = 8192
	maxArea = 5120 * 2880
)

var (
	errHeader    = errors.New("vp8 frame: malformed header")
	errSize      = errors.New("vp8 frame: unsupported picture size")
	errPartition = errors.New("vp8 frame: truncated partition")
)

// Checker checks the frames of one stream. The zero value is ready for use.
type Checker struct{}

// Check returns an error for a frame at which a player would stop.
func (c *Checker) Check(frame []byte) error {
	if len(frame) < 3 {
		return errHeader
	}
	tag := uint24(frame)
	key, version, first := tag&1 == 0, tag>>1&7, tag>>5
	frame = frame[3:]
	if version > 3 || key && (len(frame) < 7 || string(frame[:3]) != "\x9d\x01\x2a") {
		return errHeader
	}
	if key {
		w, h := int(binary.LittleEndian.Uint16(frame[3:])&0x3fff), int(binary.LittleEndian.Uint16(frame[5:])&0x3fff)
		if w*h == 0 || max(w, h) > maxSide || w*h > maxArea {
			return errSize
		}
		frame = frame[7:]
	}
	if first == 0 || first > len(frame) {
		return errPartition
	}
	d := newBoolDecoder(frame[:first])
	if key {
		d.literal(2)
	}
	if d.flag() {
		updateMap, updateData := d.flag(), d.flag()
		if updateData {
			d.flag()
			d.skipOptional(4, 8)
			d.skipOptional(4, 7)
		}
		if updateMap {
			d.skipOptional(3, 8)
		}
	}
	d.literal(10)
	if d.flag() {
		if d.flag() {
			d.skipOptional(8, 7)
		}
	}
	sizes := 3 * (1<<d.literal(2) - 1)
	if frame = frame[first:]; sizes > len(frame) {
		return errPartition
	}
	left := len(frame) - sizes
	for i := 0; i < sizes; i += 3 {
		left -= uint24(frame[i:])
	}
	if left <= 0 {
		return errPartition
	}
	return nil
}

func uint24(b []byte) int { return int(b[0]) | int(b[1])<<8 | int(b[2])<<16 }
