// Package vp8 finds the VP8 frames (RFC 6386) at which a player would stop, and makes the two kinds of frame that fill a recording's pauses: a
// dark card, and a repetition of the frame before. It is an engine.
//
// Firefox and ffmpeg skip a bad frame, but Chromium ends the playback when libvpx rejects one. libvpx does that for a bad
// header or partition size, and for a keyframe whose data runs out if it is the first after a seek or a change of size.
// So every header is checked and every keyframe is decoded. Other damage only spoils the picture.
//
// Two faults, which take a forged stream, are missed and can stop Chromium at that place: a keyframe that runs out within
// its very last symbol, and an interframe that runs out in one of several token partitions. Finding the second would mean
// parsing every frame, so the node's player skips such a place instead. libwebrtc's software encoder sends one partition;
// more are allowed for the sake of other encoders.
package vp8

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/image/vp8"
)

const (
	startCode = "\x9d\x01\x2a"

	maxSide = 8192
	maxArea = 5120 * 2880

	// What a keyframe takes to decode, roughly. A stream may use a twentieth of its time for that, and save up maxSaved.
	costPerFrame = 100 * time.Microsecond
	costPerPixel = 12 * time.Nanosecond
	costPerByte  = 100 * time.Nanosecond
	costShare    = 20
	maxSaved     = 500 * time.Millisecond
)

var (
	errHeader    = errors.New("vp8 frame: malformed header")
	errSize      = errors.New("vp8 frame: unsupported picture size")
	errPartition = errors.New("vp8 frame: truncated partition")
	errBudget    = errors.New("vp8 frame: too many keyframes")
)

// Checker checks the frames of one stream. The zero value is ready for use.
type Checker struct {
	paidAt time.Duration // when the keyframes so far are paid for
}

// Check returns an error for a frame that must not be played, and for a keyframe beyond the stream's budget, which is
// about four per second at 720 lines.
func (c *Checker) Check(now time.Duration, frame []byte) error {
	area, err := checkHeader(frame)
	if err != nil || area == 0 {
		return err
	}
	cost := costPerFrame + time.Duration(area)*costPerPixel + time.Duration(len(frame))*costPerByte
	paidAt := max(c.paidAt, now) + cost*costShare
	if paidAt-now > maxSaved*costShare {
		return errBudget
	}
	c.paidAt = paidAt
	return decodeKeyframe(frame)
}

func decodeKeyframe(frame []byte) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("decode vp8 keyframe: %v", p)
		}
	}()
	d := vp8.NewDecoder()
	d.Init(bytes.NewReader(frame), len(frame))
	if _, err = d.DecodeFrameHeader(); err == nil {
		_, err = d.DecodeFrame()
	}
	if err != nil {
		return fmt.Errorf("decode vp8 keyframe: %w", err)
	}
	return nil
}

// checkHeader returns the number of pixels of a keyframe, and 0 for an interframe (RFC 6386 9.1, 9.5).
func checkHeader(frame []byte) (area int, err error) {
	if len(frame) < 3 {
		return 0, errHeader
	}
	tag := uint24(frame)
	key, version, first := tag&1 == 0, tag>>1&7, tag>>5
	frame = frame[3:]
	if version > 3 {
		return 0, errHeader
	}
	if key {
		if len(frame) < 7 || string(frame[:3]) != startCode {
			return 0, errHeader
		}
		w, h := int(binary.LittleEndian.Uint16(frame[3:])&0x3fff), int(binary.LittleEndian.Uint16(frame[5:])&0x3fff)
		area = w * h
		if area == 0 || area > maxArea || max(w, h) > maxSide {
			return 0, errSize
		}
		frame = frame[7:]
	}
	if first == 0 || first > len(frame) {
		return 0, errPartition
	}
	// libvpx reads on beyond the first partition, so the count is the one that it finds.
	table := 3 * (tokenPartitions(newBoolDecoder(frame), key) - 1)
	frame = frame[first:]
	if table > len(frame) {
		return 0, errPartition
	}
	for left, i := len(frame)-table, 0; i < table; i += 3 {
		size := uint24(frame[i:])
		left -= size
		if size == 0 || left <= 0 {
			return 0, errPartition
		}
	}
	return area, nil
}

// tokenPartitions reads the first partition up to the number of the others (RFC 6386 19.2).
func tokenPartitions(d *boolDecoder, key bool) int {
	if key {
		d.literal(2) // color space, clamping
	}
	if segmentation := d.flag(); segmentation {
		updateMap, updateData := d.flag(), d.flag()
		if updateData {
			d.flag()             // mode
			d.skipOptional(4, 8) // quantizers
			d.skipOptional(4, 7) // loop filter levels
		}
		if updateMap {
			d.skipOptional(3, 8)
		}
	}
	d.literal(10) // loop filter type, level and sharpness
	if adjustments := d.flag(); adjustments && d.flag() {
		d.skipOptional(8, 7)
	}
	return 1 << d.literal(2)
}

func uint24(b []byte) int { return int(b[0]) | int(b[1])<<8 | int(b[2])<<16 }

// reference is one of a decoder's three reference frames.
type reference int

const (
	last reference = iota
	golden
	alternate
	nowhere
)

// storedIn returns a reference that a frame with a valid header replaces (RFC 6386 9.7, 19.2).
func storedIn(frame []byte) reference {
	if frame[0]&1 == 0 {
		return last
	}
	d := newBoolDecoder(frame[3:])
	tokenPartitions(d, false)
	d.literal(7) // quantizer
	d.skipOptional(5, 5)
	replaces := [nowhere]bool{golden: d.flag(), alternate: d.flag()}
	for _, replaced := range replaces[golden:] {
		if !replaced {
			d.literal(2) // what is copied to it instead
		}
	}
	d.literal(3) // sign biases; whether the probabilities are kept
	replaces[last] = d.flag()
	if i := slices.Index(replaces[:], true); i >= 0 {
		return reference(i)
	}
	return nowhere
}
