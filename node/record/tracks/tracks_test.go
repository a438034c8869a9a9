package tracks

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

func section(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

func lines(t *testing.T, b []byte) (all []string) {
	t.Helper()
	for r, err := range Read(section(b), 0) {
		switch {
		case err != nil:
			t.Fatal(err)
		case r.Track == 0:
			all = append(all, fmt.Sprint(r.At, " ", r.Layout))
		default:
			all = append(all, fmt.Sprintf("%v %d %v %t %s", r.At, r.Track, r.Codec, r.Keyframe, r.Data))
		}
	}
	return all
}

// encoder returns a file with one frame a second on stage, of which every third is a keyframe.
func encoder(name string, seconds int) []byte {
	var w Writer
	w.Layout(0, Layout{Stage: 7, StageCodec: bitstream.H264, Grid: []Track{7}})
	for n := range seconds {
		w.Frame(7, bitstream.Frame{At: time.Duration(n) * time.Second, Codec: bitstream.H264, Keyframe: n%3 == 0, Data: fmt.Append(nil, name, n)})
	}
	return w.Take()
}

// TestKeptFormat holds bytes that must not be regenerated.
func TestKeptFormat(t *testing.T) {
	const kept = "0000000d36810c4900000000000003000000070300000000000000070000000756309210000000000000020000000703613000000007c5613d950000000003e80100000007036131"
	if got := hex.EncodeToString(encoder("a", 2)); got != kept {
		t.Errorf("got %s", got)
	}
	b, _ := hex.DecodeString(kept)
	if diff := cmp.Diff([]string{"0s {7 h264 0 [7]}", "0s 7 h264 true a0", "1s 7 h264 false a1"}, lines(t, b)); diff != "" {
		t.Error(diff)
	}
}

func TestFileEndsAtDamage(t *testing.T) {
	b := encoder("a", 3)
	whole := lines(t, b)
	for i := range b {
		flipped := bytes.Clone(b)
		flipped[i] ^= 0x40
		for _, damaged := range [][]byte{b[:i], append(b[:i:i], make([]byte, 4096)...), flipped} {
			if got := lines(t, damaged); len(got) == len(whole) || len(got) > 0 && !cmp.Equal(got, whole[:len(got)]) {
				t.Fatalf("damage at byte %d gives %q", i, got)
			}
		}
	}
}

func TestSummary(t *testing.T) {
	var w Writer
	w.Layout(0, Layout{Stage: 1, StageCodec: bitstream.VP8, Grid: []Track{1, 2}})
	var followed Summary
	first, second := w.Take(), encoder("a", 2)
	if followed.Add(first); followed.Foreign() || !followed.Only(bitstream.VP8) {
		t.Errorf("only VP8: %v", followed)
	}
	followed.Add(second)
	read, err := Summarize(section(append(first, second...)))
	if want := (Summary{Stage: []string{"h264", "vp8"}, Grid: true}); err != nil || !cmp.Equal(read, want) || !cmp.Equal(followed, want) || !read.Foreign() {
		t.Errorf("read %v, followed %v: %v", read, followed, err)
	}
}

func TestJoinBringsTheKeyframeAlong(t *testing.T) {
	const s = time.Second
	var joined bytes.Buffer
	err := Join(&joined, []*io.SectionReader{section(encoder("a", 9)), nil, section(encoder("b", 9))},
		[]webm.Span{{Part: 0, From: 0, To: 2 * s}, {Part: 2, From: 5 * s, To: 6 * s, At: 2 * s}, {Part: 1, To: s, At: 3 * s}, {Part: 0, From: 7 * s, To: 8 * s, At: 4 * s}})
	want := []string{
		"0s {0 none 0 []}", "0s {1 h264 0 [1]}", "0s 1 h264 true a0", "1s 1 h264 false a1",
		"2s 2 h264 true b3", "2s 2 h264 false b4", "2s {2 h264 0 [2]}", "2s 2 h264 false b5",
		"3s {0 none 0 []}",
		"4s 3 h264 true a6", "4s {3 h264 0 [3]}", "4s 3 h264 false a7",
	}
	if diff := cmp.Diff(want, lines(t, joined.Bytes())); diff != "" || err != nil {
		t.Error(diff, err)
	}
}
