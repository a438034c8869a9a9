// Package tx3g writes captions as an MP4 file with one track of timed text (3GPP TS 26.245), which ffmpeg copies into an export. It is an engine.
//
// ffmpeg can make such a track of WebVTT, but only by way of ASS, where braces and backslashes in a caption are commands.
package tx3g

import (
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/language"

	"github.com/atoll-mesh/atoll/node/record/timeline"
)

const (
	timescale = 1000
	// maxLines of simultaneous speakers are shown, the latest ones.
	maxLines = 4
	font     = "Arial" // ffmpeg marks any other up when it extracts the text
	fontSize = 16
)

// sample is the text until the next one. The format knows no overlaps and no gaps.
type sample struct {
	text         string
	milliseconds uint32
}

func flatten(cues []timeline.Cue, length time.Duration) (samples []sample) {
	edges := []int64{0, length.Milliseconds()}
	for _, c := range cues {
		edges = append(edges, c.From.Milliseconds(), c.To.Milliseconds())
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	var shown []timeline.Cue
	for i, at := range edges[:len(edges)-1] {
		for ; len(cues) > 0 && cues[0].From.Milliseconds() <= at; cues = cues[1:] {
			shown = append(shown, cues[0])
		}
		shown = slices.DeleteFunc(shown, func(c timeline.Cue) bool { return c.To.Milliseconds() <= at })
		var lines []string
		for _, c := range shown[max(0, len(shown)-maxLines):] {
			if c.NewSpeaker {
				c.Text = c.Name + ": " + c.Text
			}
			lines = append(lines, c.Text)
		}
		samples = append(samples, sample{strings.Join(lines, "\n"), uint32(edges[i+1] - at)})
	}
	return samples
}

// prevailingLanguage returns the language of most text, as the three letters of ISO 639-2 in five bits each.
func prevailingLanguage(cues []timeline.Cue) (packed uint16) {
	code, sizes := "und", map[string]int{}
	for _, c := range cues {
		if base, confidence := language.Make(c.Language).Base(); confidence == language.Exact {
			sizes[base.ISO3()] += len(c.Text)
			if sizes[base.ISO3()] > sizes[code] {
				code = base.ISO3()
			}
		}
	}
	for _, letter := range []byte(code) {
		packed = packed<<5 | uint16(letter-'a'+1)
	}
	return packed
}

// box returns a box (ISO/IEC 14496-12) of values with fixed sizes, and of slices of such.
func box(kind string, fields ...any) []byte {
	b := append(make([]byte, 4), kind...)
	for _, field := range fields {
		b, _ = binary.Append(b, binary.BigEndian, field) // this file passes only what it can encode
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)))
	return b
}

// File returns the file for the [timeline.Cues] of a video. Its index comes first, so it can be read from a pipe.
func File(cues []timeline.Cue, length time.Duration) []byte {
	var data []byte
	var durations, sizes []uint32
	for _, s := range flatten(cues, length) {
		data = append(binary.BigEndian.AppendUint16(data, uint16(len(s.text))), s.text...)
		durations, sizes = append(durations, 1, s.milliseconds), append(sizes, uint32(2+len(s.text)))
	}
	count, duration, code := uint32(len(sizes)), uint32(length.Milliseconds()), prevailingLanguage(cues)
	const one, enabled, centre, bottom, black, white = 1 << 16, 3, 1, -1, 0x000000ff, 0xffffffff
	identity := []uint32{one, 0, 0, 0, one, 0, 0, 0, 1 << 30}
	description := box("tx3g",
		[]uint16{0, 0, 0, 1}, uint32(0), []int8{centre, bottom}, uint32(black), [4]uint16{},
		[]uint16{0, 0, 1, fontSize}, uint32(white), box("ftab", []uint16{1, 1}, uint8(len(font)), []byte(font)))
	head := func(dataOffset int) []byte {
		table := box("stbl",
			box("stsd", []uint32{0, 1}, description),
			box("stts", []uint32{0, count}, durations),
			box("stsc", []uint32{0, 1, 1, count, 1}),
			box("stsz", []uint32{0, 0, count}, sizes),
			box("stco", []uint32{0, 1, uint32(dataOffset)}))
		media := box("mdia",
			box("mdhd", []uint32{0, 0, 0, timescale, duration}, []uint16{code, 0}),
			box("hdlr", [2]uint32{}, []byte("sbtl"), [3]uint32{}, []byte("Captions\x00")),
			box("minf", box("nmhd", uint32(0)), box("dinf", box("dref", []uint32{0, 1}, box("url ", uint32(1)))), table))
		return slices.Concat(box("ftyp", []byte("isom"), uint32(0), []byte("isom")), box("moov",
			box("mvhd", []uint32{0, 0, 0, timescale, duration, one, 1 << 24, 0, 0}, identity, [6]uint32{}, uint32(2)),
			box("trak", box("tkhd", []uint32{enabled, 0, 0, 1, 0, duration, 0, 0, 0, 0}, identity, [2]uint32{}), media)))
	}
	return append(head(len(head(0))+len(box("mdat"))), box("mdat", data)...)
}
