//go:build load && linux

package transcription

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// forwardTo passes a stub's requests to a real server. Virtual time stands still meanwhile, so the result does not depend on
// the machine's speed.
func forwardTo(t *testing.T, url string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		request, _ := http.NewRequest(http.MethodPost, url, r.Body)
		request.Header, request.ContentLength = r.Header, r.ContentLength
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			t.Error(err)
			return
		}
		defer func() { _ = response.Body.Close() }()
		w.WriteHeader(response.StatusCode)
		_, _ = io.Copy(w, response.Body)
	}
}

// TestWordErrors compares what pocketsphinx makes of the corpus through a node with what it makes of the files.
func TestWordErrors(t *testing.T) {
	clips, url := corpus(t), startPocketsphinx(t)
	var said, read []string
	var sounds []sound
	for _, c := range clips {
		said, read, sounds = append(said, c.text), append(read, transcribe(t, url, c.convert(t, "-ar", "16000", "-f", "wav"))), append(sounds, c.sounds(t)...)
	}
	direct := wordErrors(strings.Join(said, " "), strings.Join(read, " "))
	tier.AtMost("word errors of the files (%)", direct, 35, 35).Report(t)
	for loss, limit := range map[float64]float64{0: 6, 0.05: 12} {
		t.Run(fmt.Sprint("loss ", loss), func(t *testing.T) {
			withServer(t, 2, func(t *testing.T, w *cluster) {
				w.server.answerWith(forwardTo(t, url))
				ann, bob := w.join(0, "Ann"), w.join(1, "Bob")
				ann.do("start")
				w.Network.SetLink(w.Outside, w.Machines[0].Host, simnet.Link{Delay: delay, Jitter: 20 * time.Millisecond, Loss: loss})
				time.Sleep(time.Until(ann.utter(slices.Clone(sounds))) + settle)
				got := wordErrors(strings.Join(said, " "), transcript(bob.take(), "Ann"))
				t.Logf("%.1f %% in %d requests for %v", got, len(w.server.got()), time.Duration(len(sounds))*frame)
				tier.AtMost("more word errors than the files (points)", got-direct, limit, limit).Report(t)
			}, "--speech-interim", "off")
		})
	}
}

// transcribe has no timeout, unlike a node: a whole file takes long.
func transcribe(t *testing.T, url string, wav []byte) string {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	file, _ := form.CreateFormFile("file", "clip.wav")
	_, _ = file.Write(wav)
	check(t, form.Close())
	response, err := http.Post(url, form.FormDataContentType(), &body)
	check(t, err)
	defer func() { _ = response.Body.Close() }()
	var result struct{ Text string }
	check(t, json.NewDecoder(response.Body).Decode(&result))
	return result.Text
}
