package prompt

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// riff returns a WAV file whose data claims a size beyond the end.
func riff(tag, channels, rate, bits uint32, extension, data string) string {
	b := []byte("RIFF....WAVEfmt ")
	for _, field := range []uint32{uint32(16 + len(extension)), tag | channels<<16, rate, 0, bits << 16} {
		b = binary.LittleEndian.AppendUint32(b, field)
	}
	return string(b) + extension + "LIST\x00\x00\x00\x00data\xff\xff\xff\xff" + data
}

// oggOpus returns a file with a page for each segment.
func oggOpus(segments ...string) string {
	var b strings.Builder
	for _, segment := range append([]string{"OpusHead", "OpusTags"}, segments...) {
		fmt.Fprintf(&b, "%-26s\x01%s%s", "OggS", []byte{byte(len(segment))}, segment)
	}
	return b.String()
}

func TestSampleFormats(t *testing.T) {
	for file, want := range map[string][]float32{
		riff(1, 1, 48000, 8, "", "\x00\xc0"):                                          {-1, 0.5},
		riff(1, 2, 48000, 12, "", "\x00\x40\x00\x20"):                                 {0.375},
		riff(0xfffe, 1, 48000, 24, "........\x01\x00", "\x00\x00\xc0"):                {-0.5},
		"RF64" + riff(1, 1, 48000, 32, "..........", "\x00\x00\x00\x40")[4:]:          {0.5},
		riff(3, 1, 48000, 32, "", "\x00\x00\x00\x40\x00\x00\x00\xc0\xff\xff\xff\xff"): {1, -1, 0}, // 2, -2 and NaN
		riff(3, 1, 48000, 64, "", "\x00\x00\x00\x00\x00\x00\xe0\x3f"):                 {0.5},
		riff(6, 1, 48000, 8, "", "\xd5\x2a"):                                          {8.0 / 32768, -32256.0 / 32768},
		riff(7, 1, 48000, 8, "", "\xfe\x00"):                                          {8.0 / 32768, -32124.0 / 32768},
		riff(1, 1, 24000, 8, "", "\x80\xc0\x80"):                                      {0, 0.28125, 0.5, 0.28125, 0, -0.03125},
		riff(1, 1, 384000, 8, "", "\xc0......."):                                      {0.5},
	} {
		if got, err := decode([]byte(file)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: got %v, %v; want %v", file, got, err, want)
		}
	}
}

func TestRefusalNamesTheFormat(t *testing.T) {
	const unknown = "not audio in a known format"
	for file, want := range map[string]string{
		"OggS": "Vorbis", "\xff\xe0": "MP3", "fLaC": "FLAC", "FORM": "AIFF", "\x1a\x45\xdf\xa3": "WebM",
		"\xff": unknown, "\xff\xdf": unknown, "\xfe\xe0": unknown, "RIFF....AVI ": unknown, "RIFX....WAVE": unknown, "x" + oggOpus()[1:]: unknown,

		"RIFF....WAVEdata....":           "without audio",
		riff(0xfffe, 1, 8000, 8, "", ""): "format 0xfffe",
		riff(1, 0, 8000, 8, "", ""):      "0 channels",
		riff(1, 1, 3999, 8, "", ""):      "3999 Hz",
		riff(1, 1, 384001, 8, "", ""):    "384001 Hz",
		oggOpus()[:36+26]:                "cut off",
		oggOpus()[:36+27]:                "cut off",
		oggOpus("\x03\x3f"):              "damaged",
	} {
		if _, err := decode([]byte(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", file, err, want)
		}
	}
}

func TestOpusPacketsSpanPages(t *testing.T) {
	start := "\x08" + strings.Repeat("\x00", 254) // of 20 ms
	if pcm, err := decode([]byte(oggOpus(start, "\x08", "", start, ""))); err != nil || len(pcm) != 1920 {
		t.Errorf("got %d samples, %v; want 1920", len(pcm), err)
	}
}

func TestPromptLastsAtMost30Seconds(t *testing.T) {
	const silence = "\x18" // 60 ms of Opus
	for extra, want := range []error{nil, errTooLong} {
		for _, file := range []string{riff(1, 2, 4000, 16, "", strings.Repeat("....", 120000+extra)), oggOpus(slices.Repeat([]string{silence}, 500+extra)...)} {
			if _, err := decode([]byte(file)); !errors.Is(err, want) {
				t.Errorf("%.4s: got %v, want %v", file, err, want)
			}
		}
	}
}
