package transcription

import (
	"bytes"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/tools/tier"
)

var (
	recordingID = regexp.MustCompile(`\d{8}T\d{6}Z-\w+`)
	cuePattern  = regexp.MustCompile(`00:(\d\d):(\S+) --> 00:(\d\d):(\S+)\n(?:.*>)?(.*)`)
)

// audible returns when each sentence of a recording begins and ends.
func audible(t *testing.T, file string) (sentences [][2]time.Duration) {
	reader, err := webm.NewReader(io.NewSectionReader(strings.NewReader(file), 0, int64(len(file))))
	if err != nil {
		t.Fatal(err)
	}
	var decoder opus.Decoder
	pcm := make([]float32, frameSamples)
	for f, err := range reader.Frames(0, reader.Info().Duration) {
		if err != nil {
			t.Fatal(err)
		}
		if f.Codec != bitstream.Opus {
			continue
		}
		if n, _ := decoder.Decode(f.Data, pcm); n == 0 || slices.Max(pcm[:n]) < 0.05 {
			continue
		}
		if len(sentences) == 0 || f.At-sentences[len(sentences)-1][1] > time.Second {
			sentences = append(sentences, [2]time.Duration{f.At})
		}
		sentences[len(sentences)-1][1] = f.At + frame
	}
	return sentences
}

// Each text takes 3 s, so it arrives after the death, the pause and the stop that follow its speech.
func TestRecordedCaptionsAreAtTheirSpeech(t *testing.T) {
	tier.Sim(t)
	withServer(t, 3, func(t *testing.T, w *cluster) {
		var recogniser stub
		w.server.answerWith(func(rw http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			time.Sleep(3 * time.Second)
			r.Body = io.NopCloser(bytes.NewReader(body))
			recogniser.ServeHTTP(rw, r)
		})
		host, ada := w.join(0, "Host"), w.join(1, "Ada")
		host.request(host.RoomJID(), `<query xmlns="http://jabber.org/protocol/muc#admin"><item nick="`+ada.Endpoint()+`" role="moderator"/></query>`)
		host.do("start")
		record := func(action string) {
			if refusal := ada.request(ada.RoomJID()+"/focus", `<jibri xmlns="http://jitsi.org/protocol/jibri" action="`+action+`" recording_mode="file"/>`); refusal != "" {
				t.Fatal(action, refusal)
			}
		}
		ada.say("0 0")
		time.Sleep(3 * frame) // the last packet would race with the request
		record("start")
		time.Sleep(4 * time.Second)
		ada.say("1 2")
		w.Machines[0].PowerOff()
		time.Sleep(4 * time.Second)
		ada.say("3 4")
		record("pause")
		ada.say("0 0")
		time.Sleep(8 * time.Second)
		w.Machines[0].Start()
		record("resume")
		time.Sleep(2 * time.Second)
		ada.say("5 6")
		time.Sleep(4 * time.Second)
		ada.say("7 8")
		record("stop")
		ada.say("0 0")
		time.Sleep(30 * time.Second)

		get := func(path string) string {
			_, body := w.Fetch(http.MethodGet, w.Machines[2].AdminURL("/api/v1/recordings"+path), "")
			return body
		}
		id := recordingID.FindString(get(""))
		vtt, heard := get("/"+id+"/captions.vtt"), audible(t, get("/"+id+"/video.webm"))
		cues, want := cuePattern.FindAllStringSubmatch(vtt, -1), []string{"1 2", "3 4", "5 6", "7 8"}
		if len(cues) != len(want) || len(heard) != len(want) || strings.Contains(get("/"+id+"/timeline.jsonl"), `"text":"0`) {
			t.Fatalf("the audio has %v, and the captions are %s", heard, vtt)
		}
		for i, cue := range cues {
			from, _ := time.ParseDuration(cue[1] + "m" + cue[2] + "s")
			to, _ := time.ParseDuration(cue[3] + "m" + cue[4] + "s")
			t.Logf("%q begins %v and ends %v after its audio", cue[5], from-heard[i][0], to-heard[i][1])
			if cue[5] != want[i] || max((from-heard[i][0]).Abs(), (to-heard[i][1]).Abs()) > 500*time.Millisecond {
				t.Errorf("%q lasts from %v to %v, want %q at %v", cue[5], from, to, want[i], heard[i])
			}
		}
	}, "--recordings", filepath.Join(t.TempDir(), "store"))
}
