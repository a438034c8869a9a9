//go:build long

package render

import (
	"encoding/binary"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
	"github.com/atoll-mesh/atoll/node/record/timeline"
)

func TestCaptionsAreATrackOfTheMP4(t *testing.T) {
	const markup = `<b>{\an8}a\Nb &amp; --> 日本語`
	want := []string{"0.00 ", "0.50 Ada: " + markup, "1.50 Ada: " + markup + "\nBo: Grüße", "2.00 Bo: Grüße", "2.50 ", "3.00 Ende", "3.50 "}
	for _, id := range []bitstream.Codec{bitstream.H264, bitstream.VP8} { // copied, and encoded
		src, _ := alone(t, id)
		src.Captions = []timeline.Cue{
			{From: 500 * milli, To: 2 * second, Name: "Ada", NewSpeaker: true, Text: markup, Language: "de-DE"},
			{From: 1500 * milli, To: 2500 * milli, Name: "Bo", NewSpeaker: true, Text: "Grüße", Language: "fr"},
			{From: 3 * second, To: 3500 * milli, Name: "Bo", Text: "Ende"},
		}
		withEachFFmpeg(t, func(t *testing.T, tool *ffmpeg.Tool) {
			file := export(t, tool, MP4, src)
			streams := strings.Fields(string(run(t, "ffprobe", "-show_entries stream=codec_name:stream_tags=language -of csv=p=0 "+file)))
			if len(streams) != 3 || streams[2] != "mov_text,deu" {
				t.Errorf("the streams are %q", streams)
			}
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, packet := range strings.Fields(string(run(t, "ffprobe", "-select_streams s -show_entries packet=pts_time,duration,pos -of csv=p=0 "+file))) {
				var seconds float64
				var duration, at int
				if _, err := fmt.Sscanf(packet, "%f,%d,%d", &seconds, &duration, &at); err == nil { // ffmpeg adds empty samples without a duration
					got = append(got, fmt.Sprintf("%.2f %s", seconds, content[at+2:][:binary.BigEndian.Uint16(content[at:])]))
				}
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Error(diff)
			}
			if text := string(run(t, "ffmpeg", "-i "+file+" -f srt -")); !strings.Contains(text, "00:00:03,000 --> 00:00:03,500\nEnde") {
				t.Errorf("ffmpeg decodes %s", text)
			}
		})
	}
}
