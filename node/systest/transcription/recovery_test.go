package transcription

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestNoticeEndsWhileNobodySpeaks(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		ann := w.join(0, "Ann")
		ann.do("start")
		w.server.answerWith(answer(http.StatusServiceUnavailable, ""))
		ann.say("1 2")
		time.Sleep(20 * time.Second)
		ann.wantTold(true, "server-failing Ann")
		w.server.answerWith(nil)
		w.await("the end of the notice", 10*time.Second, func() bool { return ann.told().omitted() == "" })
		w.forgetRequests()
		time.Sleep(5 * time.Second)
		w.wantNoRequest("after the recovery")
	})
}

func TestSlowServerGetsMergedRequestsInTurn(t *testing.T) {
	tier.Sim(t)
	withServer(t, 1, func(t *testing.T, w *cluster) {
		ann, bob := w.join(0, "Ann"), w.join(0, "Bob")
		ann.do("start")
		const took = 3 * time.Second
		w.server.answerWith(func(rw http.ResponseWriter, r *http.Request) {
			time.Sleep(took)
			new(stub).ServeHTTP(rw, r)
		})
		said := lecture(ann, 24*time.Second)
		lecture(bob, 24*time.Second)
		time.Sleep(24*time.Second + 4*took)
		ann.wantRead("Ann", said, "Bob", said)
		got := w.server.got()
		for i := 1; i < len(got); i++ {
			if gap := got[i].at.Sub(got[i-1].at); gap < took {
				t.Errorf("request %d follows %v after the one before", i, gap)
			}
		}
	}, "--speech-requests", "1")
}

func TestSpeakersNodeGoes(t *testing.T) {
	tier.Sim(t)
	for _, how := range []string{"killed", "drained", "powered off"} {
		t.Run(how, func(t *testing.T) {
			withServer(t, 2, func(t *testing.T, w *cluster) {
				bob, ann := w.join(1, "Bob"), w.join(0, "Ann")
				bob.do("start")
				time.Sleep(5 * time.Second) // for the warm path
				said := lecture(ann, 22*time.Second)
				time.Sleep(5300 * time.Millisecond)
				bob.seen(func() { bob.audioGap = 0 })
				goneAt := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				defer cancel()
				switch gone := w.Machines[0]; how {
				case "drained":
					w.Fetch(http.MethodPost, gone.AdminURL("/api/v1/drain"), "")
					w.must(ann.Follow(ctx, w.Machines[1].WebSocket()))
				case "killed":
					gone.Kill()
				default:
					gone.PowerOff()
				}
				time.Sleep(time.Until(goneAt.Add(19 * time.Second))) // Ann has not even noticed a node's death
				all, audioAt := bob.take(), goneAt
				if bob.audioGap > 2*frame {
					audioAt = bob.resumedAt
				}
				i := slices.IndexFunc(all, func(r result) bool { return !r.IsInterim && r.Timestamp >= audioAt.UnixMilli() })
				if i < 0 {
					t.Fatalf("the audio is back after %v, and Bob reads %+v", audioAt.Sub(goneAt), all)
				}
				tier.AtMost("time from the audio's return to a caption of it (s)", all[i].at.Sub(audioAt).Seconds(), 8, 8).Report(t)
				got := strings.Fields(transcript(all, "Ann"))
				rest := strings.Fields(said)
				for _, word := range got {
					j := slices.Index(rest, word)
					if j < 0 {
						t.Fatalf("Bob reads %q of %q", got, said)
					}
					rest = rest[j+1:]
				}
				if lost := len(strings.Fields(said)) - len(got); lost > 4 {
					t.Errorf("Bob reads %q of %q", got, said)
				} else {
					t.Logf("%d words are lost", lost)
				}
			})
		})
	}
}
