package transcription

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func answer(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", otherURL)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func hang(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// lecture lets somebody say sentences for about a time, and returns their text. No two that follow each other begin alike.
func lecture(p *person, d time.Duration) string {
	var all []string
	for n := range int(d / (6 * wordTime)) {
		text := "0 1 2 3 4 5 6 7 8 9 0 1 2 3"[n%10*2:][:7]
		p.utter(slices.Concat(sentence(text), quiet(), quiet()))
		all = append(all, text)
	}
	return strings.Join(all, " ")
}

func TestServerFails(t *testing.T) {
	failures := map[string]http.HandlerFunc{
		"it hangs":          hang,
		"status 500":        answer(http.StatusInternalServerError, "it was 1 2 3"),
		"an error with 200": answer(http.StatusOK, `{"error": "it was 1 2 3"}`),
	}
	for _, name := range []string{"it hangs", "status 500", "an error with 200"}[:tier.Pick(1, 3)] {
		t.Run(name, func(t *testing.T) {
			withServer(t, 2, func(t *testing.T, w *cluster) {
				ann, bob := w.join(0, "Ann"), w.join(1, "Bob")
				ann.do("start")
				outage := tier.Pick(28*time.Second, 2*time.Minute)
				w.server.answerWith(failures[name])
				began := time.Now()
				said := lecture(ann, outage+12*time.Second)
				notice := w.await("the notice", time.Minute, func() bool { return bob.told().omitted() == "server-failing Ann" })
				tier.AtMost("time to the notice (s)", notice.Seconds(), 15, 15).Report(t)
				bob.seen(func() { bob.packets, bob.audioGap = 0, 0 })
				measured := time.Now()
				time.Sleep(time.Until(began.Add(outage)))
				bob.seen(func() {
					if want := int(time.Since(measured) / frame); bob.packets < want-1 || bob.audioGap > 2*frame {
						t.Errorf("Bob gets %d of %d packets, with a gap of %v", bob.packets, want, bob.audioGap)
					}
				})
				if all := bob.wantRead("Ann", "[…]"); len(all) != 1 || !all[0].Gap {
					t.Errorf("Bob reads %+v, want one gap", all)
				}

				w.server.answerWith(nil)
				var all []result
				recovery := w.await("captions", time.Minute, func() bool {
					all = append(all, bob.take()...)
					return transcript(all, "Ann") != "" && bob.told().omitted() == ""
				})
				tier.AtMost("time to the recovery (s)", recovery.Seconds(), 10, 10).Report(t)
				time.Sleep(time.Until(began.Add(outage + 14*time.Second)))
				// What is kept during an outage of any length is at most 15 s old.
				got := transcript(append(all, bob.take()...), "Ann")
				if spoken := time.Duration(len(strings.Fields(got))) * wordTime * 6 / 4; !strings.HasSuffix(said, got) || spoken < 15*time.Second || spoken > 30*time.Second {
					t.Errorf("Bob reads %q of %q", got, said)
				}
				if dropped := w.metric(w.Machines[0], "atoll_speech_dropped_seconds_total"); dropped < 3 {
					t.Errorf("%v s count as dropped", dropped)
				}
				if log := w.logged(); strings.Contains(log, "1 2 3") || strings.Count(log, "the speech server fails") != 1 {
					t.Errorf("the log is %s", log)
				}
			})
		})
	}
}

func TestDoctorNamesTheFault(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		slow := func(rw http.ResponseWriter, r *http.Request) {
			time.Sleep(3 * time.Second)
			answer(http.StatusOK, `{"text": ""}`)(rw, r)
		}
		for _, c := range []struct {
			answer http.HandlerFunc
			status doctor.Status
			text   string
		}{
			{nil, doctor.OK, "speech.example answers a sample"},
			{slow, doctor.Warn, "captions will lag"},
			{hang, doctor.Fail, "has not answered within 8s"},
			{func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, doctor.Fail, "cannot be reached"},
			{answer(307, ""), doctor.Fail, "redirects"},
			{answer(401, `{"error": {"message": "sk-1 is wrong"}}`), doctor.Fail, "refuses the key (status 401): (hidden) is wrong"},
			{answer(404, `{"detail": "no such model"}`), doctor.Fail, "or the model whisper-1 (status 404): no such model"},
			{answer(422, ""), doctor.Fail, "rejects the sample"},
			{answer(429, ""), doctor.Fail, "limits the requests"},
			{answer(200, `{"error": "failed to\u001b read\naudio"}`), doctor.Fail, "without a text (status 200): failed to read audio"},
			{answer(200, `<html>`), doctor.Fail, "without a text"},
			{answer(503, ""), doctor.Fail, "fails (status 503)"},
		} {
			w.server.answerWith(c.answer)
			if got := w.findings(w.Machines[0]); len(got) != 1 || got[0].Status != c.status || !strings.Contains(got[0].Text, c.text) {
				t.Errorf("the doctor finds %+v, want %q", got, c.text)
			}
		}
		if slices.ContainsFunc(w.server.got(), func(r request) bool { return r.host != "speech.example" }) {
			t.Error("the node has followed the redirect")
		}
	}, "--speech-key", "sk-1")
}

func TestRejectionIsNoFailureOfTheServer(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		ann := w.join(0, "Ann")
		ann.do("start")
		ann.announce(`<jitsi_participant_transcription_language>xx</jitsi_participant_transcription_language>`)
		w.server.answerWith(func(rw http.ResponseWriter, r *http.Request) {
			if r.FormValue("language") == "xx" {
				rw.WriteHeader(http.StatusBadRequest)
			}
			_, _ = io.WriteString(rw, `{"text": ""}`)
		})
		ann.say("1 2 3 4")
		time.Sleep(2 * settle)
		if ann.wantRead("Ann", "[…]"); strings.Contains(w.logged(), "the speech server fails") {
			t.Error("one language makes the server fail for all")
		}
		w.server.answerWith(answer(http.StatusBadRequest, "no such model"))
		ann.say("1 2")
		w.await("the notice", 15*time.Second, func() bool { return ann.told().omitted() == "server-failing Ann" })
	})
}
