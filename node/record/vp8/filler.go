package vp8

import (
	"encoding/binary"
	"slices"
)

// SizeOffset is where a keyframe has its width and its height, each in two little-endian bytes.
const SizeOffset = 6

// PrefixSize is how much of a frame [Size], [IsCard] and [IsRepeat] need.
const PrefixSize = 16

const (
	// The headers of both fillers begin with 13 bits that no encoder chooses: the sharpest setting of a loop filter that is off.
	markBits   = 13
	cardMark   = 0b0_1_0_0_000000_111 // color space, no clamping, no segments; filter type, level, sharpness
	repeatMark = 0b1_0_0_0_000000_111 // segments without updates, which keeps the sender's map; the same filter

	rarely, mostly = 1, 255
	maxQuantizer   = 127
	tokenNodes     = 11

	// maxRepeatedSize bounds a frame that serves as its own repetition.
	maxRepeatedSize = 8 << 10
)

// likely has the probabilities with which a 0 and a 1 cost next to nothing.
var likely = [2]uint8{mostly, rarely}

// Size returns the size of a keyframe, and zeros for anything else.
func Size(frame []byte) (width, height int) {
	if len(frame) < 10 || frame[0]&1 != 0 || string(frame[3:6]) != startCode {
		return 0, 0
	}
	return int(binary.LittleEndian.Uint16(frame[SizeOffset:]) & 0x3fff), int(binary.LittleEndian.Uint16(frame[SizeOffset+2:]) & 0x3fff)
}

// AppendSize appends the bytes that a keyframe has at [SizeOffset].
func AppendSize(b []byte, width, height int) []byte {
	return binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(b, uint16(width)), uint16(height))
}

// IsCard reports whether [Card] has made a frame.
func IsCard(frame []byte) bool {
	width, _ := Size(frame)
	return width > 0 && newBoolDecoder(frame[10:]).literal(markBits) == cardMark
}

// IsRepeat reports whether [Repeat] has made a frame.
func IsRepeat(frame []byte) bool {
	return len(frame) > 3 && frame[0]&1 != 0 && newBoolDecoder(frame[3:]).literal(markBits) == repeatMark
}

func macroblocks(pixels int) int { return (pixels + 15) / 16 }

// Card returns a plain dark keyframe. It stays valid if its size is replaced by one with no more macroblocks: the first of them has the only
// coefficient, and all others take the color of their neighbors.
func Card(width, height int) []byte {
	const luma, y2, chroma = 0, 1, 2 // block types
	h := newBoolEncoder()
	h.literal(markBits, cardMark)
	h.literal(3, 0) // no filter adjustments, one token partition
	h.literal(7, maxQuantizer)
	h.literal(6, 1) // no quantizer deltas; keep the probabilities
	h.tokenProbabilities([3]int{y2, 0, 0}, [3]int{y2, 1, 2}, [3]int{luma, 1, 0}, [3]int{chroma, 0, 0})
	for i := range macroblocks(width) * macroblocks(height) {
		h.bit(rarely, min(i, 1)) // has no coefficients
		h.bit(145, 1)            // DC_PRED for luma (RFC 6386 11.2)
		h.bit(156, 0)
		h.bit(163, 0)
		h.bit(142, 0) // and for chroma
	}
	tokens := newBoolEncoder()
	tokens.literal(7, 0b1111101) // dct_cat4 (RFC 6386 13.2), whose least value of 19 gives a luma of 35
	for _, zeros := range []uint8{176, 155, 140, 135} {
		tokens.bit(zeros, 0)
	}
	tokens.literal(1, 1)      // negative
	tokens.literal(1+16+8, 0) // the end of each block
	first := h.bytes()
	return slices.Concat(AppendSize(append(frameTag(0, first), startCode...), width, height), first, tokens.bytes())
}

// Repeat returns a frame that shows the frame before it again, and that changes nothing for those after it. It returns nil if no small frame can.
func Repeat(previous []byte, width, height int) []byte {
	from := storedIn(previous)
	if from == nowhere {
		if len(previous) > maxRepeatedSize {
			return nil
		}
		return previous
	}
	h := newBoolEncoder()
	h.literal(markBits, repeatMark)
	h.literal(3+7+5, 0) // no filter adjustments, one token partition, any quantizer
	h.literal(10, 0b10) // refresh no reference; keep the probabilities
	h.tokenProbabilities()
	h.literal(8, rarely) // an intra macroblock
	notLast, notGolden := min(int(from), 1), max(int(from)-1, 0)
	h.literal(8, int(likely[notLast]))
	h.literal(8, int(likely[notGolden]))
	h.literal(2, 0) // the same probabilities of intra modes
	for _, component := range motionUpdates {
		for _, zeros := range component {
			h.bit(zeros, 0)
		}
	}
	for y := range macroblocks(height) {
		for x := range macroblocks(width) {
			h.bit(rarely, 1) // has no coefficients
			h.bit(rarely, 1) // is inter-predicted
			h.bit(likely[notLast], notLast)
			if from != last {
				h.bit(likely[notGolden], notGolden)
			}
			h.bit([3]uint8{7, 135, 234}[min(x, 1)+min(y, 1)], 0) // without motion, like its neighbors (RFC 6386 16.3)
		}
	}
	first := h.bytes()
	return slices.Concat(frameTag(1|int(previous[0]&0x0e), first), first, newBoolEncoder().bytes())
}

func frameTag(typeAndVersion int, firstPartition []byte) []byte {
	const shown = 0x10
	tag := typeAndVersion | shown | len(firstPartition)<<5
	return []byte{byte(tag), byte(tag >> 8), byte(tag >> 16)}
}

// tokenProbabilities makes all tokens of some contexts even, and lets macroblocks do without coefficients.
func (e *boolEncoder) tokenProbabilities(even ...[3]int) {
	for blockType, bands := range coefficientUpdates {
		for band, contexts := range bands {
			for context, nodes := range contexts {
				for node := range tokenNodes {
					zeros := uint8(mostly)
					if node < len(nodes) {
						zeros = nodes[node]
					}
					if !slices.Contains(even, [3]int{blockType, band, context}) {
						e.bit(zeros, 0)
						continue
					}
					e.bit(zeros, 1)
					e.literal(8, 128)
				}
			}
		}
	}
	e.literal(1, 1)
	e.literal(8, rarely)
}
