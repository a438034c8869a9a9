package operations

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// reader is a participant who follows the captions.
type reader struct {
	producer
	status   struct{ Key string }
	ids      []string
	lines    map[string]string // by ID; an interim one ends with "…"
	refusals []string
}

func (w *cluster) joinAsReader(at *server, room string) *reader {
	w.T.Helper()
	r := &reader{producer: producer{w: w}, lines: map[string]string{}}
	var err error
	r.Participant, err = participant.Join(w.T.Context(), participant.Config{
		URL: at.WebSocket(), Domain: "localhost", Room: room, Name: "Ann", Network: w.sockets(), OnStanza: r.onStatus, OnBridge: r.onCaption,
	})
	w.must(err)
	w.clients = append(w.clients, &client{Participant: r.Participant})
	time.Sleep(2 * time.Second)
	return r
}

func (r *reader) onStatus(_ []byte, st *stanza.Element) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := st.Child("*", "json-message"); e != nil && st.Attr("from") == "captions.localhost" {
		_ = json.Unmarshal([]byte(e.Text), &r.status)
	}
}

func (r *reader) onCaption(raw []byte) {
	var m struct {
		From       string
		MsgPayload struct {
			ID         string `json:"message_id"`
			Interim    bool   `json:"is_interim"`
			Transcript []struct{ Text string }
			Reason     string
		}
	}
	if json.Unmarshal(raw, &m) != nil || m.From != "transcriber" {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	c := m.MsgPayload
	if c.Reason != "" {
		r.refusals = append(r.refusals, c.Reason)
		return
	}
	if !slices.Contains(r.ids, c.ID) {
		r.ids = append(r.ids, c.ID)
	}
	if r.lines[c.ID] = c.Transcript[0].Text; c.Interim {
		r.lines[c.ID] += "…"
	}
}

// command makes a request about captions, and returns the key afterwards.
func (r *reader) command(action, id string) string {
	r.w.T.Helper()
	r.w.must(r.request("captions.localhost", `<captions xmlns="urn:atoll:captions" action="`+action+`" id="`+id+`"/>`))
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.status.Key
}

// wantLines checks the lines and then the refusals since the last call.
func (r *reader) wantLines(want ...string) {
	r.w.T.Helper()
	time.Sleep(500 * time.Millisecond)
	r.mu.Lock()
	defer r.mu.Unlock()
	var got []string
	for _, id := range r.ids {
		got = append(got, r.lines[id])
	}
	if got = append(got, slices.Compact(r.refusals)...); !slices.Equal(got, want) {
		r.w.T.Errorf("got %q, want %q", got, want)
	}
	r.ids, r.refusals = nil, nil
}

func (r *reader) typeLine(id, text string, more ...any) {
	payload := map[string]any{"type": "typed-caption", "id": id, "text": text}
	for pair := range slices.Chunk(more, 2) {
		payload[pair[0].(string)] = pair[1]
	}
	r.w.must(r.Bridge(map[string]any{"colibriClass": "EndpointMessage", "to": "transcriber", "msgPayload": payload}))
}

func captionerURL(at *server, room, key string, seq int) string {
	return at.URL(fmt.Sprintf("/closedcaption?id=%s&signature=%s&seq=%d&lang=en-US", room, key, seq))
}

func (w *cluster) wantPost(url, text string, status int, answer string) {
	w.T.Helper()
	if response, body := w.Fetch(http.MethodPost, url, text, "Content-Type", "text/plain"); response.StatusCode != status || !strings.Contains(body, answer) {
		w.T.Errorf("%s: got %d %s, want %d %s", url, response.StatusCode, body, status, answer)
	}
}

func (w *cluster) wantSeq(at *server, room, key, want string) {
	w.T.Helper()
	if _, got := w.Fetch(http.MethodGet, at.URL("/closedcaption/seq?id="+room+"&signature="+key), ""); got != want {
		w.T.Errorf("the last seq is %q, want %s", got, want)
	}
}

func TestCaptionerPostsAtAnyNodeAndOutlivesTheSequencer(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host, guest := w.joinAsReader(w.a, "demo"), w.joinAsReader(w.b, "demo")
		w.joinAsReader(w.b, "demo")
		key := host.command("create-key", "")
		post := func(at *server, seq int, text string) {
			t.Helper()
			w.wantPost(captionerURL(at, "Demo", key, seq), text, http.StatusOK, "2000-01-01T00:")
		}
		w.wantSeq(w.c, "demo", key, "0")
		post(w.c, 1, "Good ")
		post(w.b, 2, "<b>morning")
		post(w.c, 2, "<b>morning")
		post(w.a, 1, "Good ")
		host.wantLines("Good <b>morning…")
		w.wantSeq(w.b, "demo", key, "2")
		w.wantAdmin(w.c, "GET /metrics", http.StatusOK, "atoll_rooms 0")
		time.Sleep(3 * time.Second)
		guest.wantLines("Good <b>morning")

		post(w.c, 3, "We go")
		w.a.PowerOff()
		post(w.c, 3, "We go")
		time.Sleep(3 * time.Second) // B succeeds A before or after the line's timeout, depending on whether C is a standby of A
		guest.wantLines("We go")
		post(w.b, 4, "on.")
		post(w.c, 1, "The program was restarted.")
		guest.wantLines("on.", "The program was restarted.")
	})
}

// Without C, B is the standby of A and notices its death before the line's timeout.
func TestNextSequencerContinuesTheCaptionersLine(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		w.c.Stop()
		host, guest := w.joinAsReader(w.a, "demo"), w.joinAsReader(w.b, "demo")
		key := host.command("create-key", "")
		w.wantPost(captionerURL(w.b, "demo", key, 1), "We go", http.StatusOK, "")
		w.a.PowerOff()
		w.wantPost(captionerURL(w.b, "demo", key, 2), "on.", http.StatusOK, "")
		guest.wantLines("We go on.")
	})
}

func TestCaptionerIsRefusedClearly(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host := w.joinAsReader(w.a, "board")
		w.joinAsReader(w.a, "board")
		old := host.command("create-key", "")
		w.wantPost(captionerURL(w.b, "board", old, 7), "One.", http.StatusOK, "")
		key := host.command("replace-key", "")
		w.wantSeq(w.b, "board", key, "0")
		url := captionerURL(w.b, "board", key, 8)
		for _, wrong := range []string{captionerURL(w.b, "board", old, 8), captionerURL(w.b, "other", key, 8), captionerURL(w.b, "board", "", 8), w.b.URL("/closedcaption")} {
			w.wantPost(wrong, "Two.", http.StatusForbidden, "of a running meeting")
		}
		w.wantPost(url+"&seq=-1", "Two.", http.StatusBadRequest, "seq:")
		w.wantPost(url+"&lang=%3Cb%3E", "Two.", http.StatusBadRequest, "lang:")
		w.wantPost(url, strings.Repeat("x", 1001), http.StatusRequestEntityTooLarge, "1000 characters")
		w.wantPost(url, strings.Repeat("x", 100_000), http.StatusRequestEntityTooLarge, "1000 characters")
		response, _ := w.Fetch(http.MethodPost, captionerURL(w.c, "board", key, 8), "Two.")
		if to := response.Header.Get("Location"); !slices.Contains([]string{url, captionerURL(w.a, "board", key, 8)}, to) {
			t.Errorf("another region answers %d, to %s", response.StatusCode, to)
		}
		host.wantLines("One.")
		if response, _ := w.Fetch(http.MethodGet, url, ""); response.StatusCode != http.StatusMethodNotAllowed {
			t.Errorf("GET has the status %d", response.StatusCode)
		}
		if response, _ := w.Fetch(http.MethodGet, w.b.URL("/closedcaption"), ""); !strings.Contains(response.Header.Get("Content-Type"), "html") {
			t.Error("the room closedcaption has no page")
		}

		var all sync.WaitGroup
		statuses := make([]int, 80)
		for i := range statuses {
			all.Go(func() {
				if response, _, err := testcluster.Fetch(w.Outside, http.MethodPost, captionerURL(w.a, "board", key, 10+i), " "); err == nil {
					statuses[i] = response.StatusCode
				}
			})
		}
		all.Wait()
		if slices.Sort(statuses); statuses[0] != http.StatusOK || statuses[59] != http.StatusOK || statuses[79] != http.StatusTooManyRequests {
			t.Errorf("a flood gets %v", statuses)
		}
		host.command("revoke-key", "")
		w.wantPost(url, "Two.", http.StatusForbidden, "")

		key = w.joinAsReader(w.a, "[team]b%c3%bcro").command("create-key", "")
		w.wantPost(w.c.URL("/Team/closedcaption?id=B%C3%BCro&seq=5&signature="+key), "One.", http.StatusOK, "")
		w.wantSeq(w.c, "team%2Fb%C3%BCro", key, "5")
	})
}

func TestOnlyAnAppointedTypistReachesParticipantsAndViewers(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host, typist := w.joinAsReader(w.a, "demo"), w.joinAsReader(w.b, "demo")
		typist.typeLine("1", "Not yet")
		typist.wantLines("not-appointed")
		host.command("appoint", typist.Endpoint())
		typist.typeLine("2", "Backstage")
		host.streamKey("start")
		viewer := w.watchWithData(whepURL(w.c, "demo") + "?channel=1")
		typist.typeLine("3", "Hel", "is_interim", true)
		host.wantLines("Backstage", "Hel…")
		typist.typeLine("3", "Hello <i>")
		typist.typeLine("3", "Too late")
		typist.typeLine("4", strings.Repeat("ä", 501))
		typist.typeLine("5", "AAAA", "sealed", true)
		typist.wantLines("Backstage", "Hello <i>", "too-long", "malformed")
		host.wantLines("Hello <i>")
		if !viewer.got(`"captions":true`) || !viewer.got(`"interim":false,"language":"","name":"","text":"Hello <i>"`) || viewer.got("Backstage") {
			t.Errorf("the viewer got %s", &viewer.received)
		}
		time.Sleep(20 * time.Second)
		if late := w.watchWithData(whepURL(w.c, "demo") + "?channel=1"); !late.got(`"stage"`) || late.got("Hello") {
			t.Errorf("a late viewer got %s", &late.received)
		}
		for range 40 {
			typist.typeLine("6", "Fast", "is_interim", true)
		}
		typist.wantLines("Fast…", "too-fast")
		host.command("dismiss", typist.Endpoint())
		typist.typeLine("7", "No more")
		typist.wantLines("not-appointed")
		host.wantLines("Fast…")
	})
}

var cuePattern = regexp.MustCompile(`00:(\d\d):(\d\d\.\d+) --> .*\n(.*)`)

// Each of the first two recorders dies in turn, and the second one returns with its part.
func TestRecordedCaptionsOutliveTheRecordersAndAPause(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		store := filepath.Join(t.TempDir(), "store")
		first, second := w.start("eu", "--recordings", store), w.start("eu", "--recordings", store)
		time.Sleep(5 * time.Second)
		host := w.joinAsReader(first, "demo")
		key, seq := host.command("create-key", ""), 0
		var began time.Time
		want := map[string]float64{}
		say := func(text string, isKept bool) {
			seq++
			if w.wantPost(captionerURL(w.a, "demo", key, seq), text+"\n", http.StatusOK, ""); isKept {
				want[text] = time.Since(began).Seconds()
			}
			time.Sleep(4 * time.Second)
		}
		ask := func(action string) time.Time {
			w.must(host.request(host.RoomJID()+"/focus", `<jibri xmlns="http://jitsi.org/protocol/jibri" action="`+action+`" recording_mode="file"/>`))
			return time.Now().Add(-time.Second)
		}
		say("before", false)
		began = ask("start")
		say("at two nodes", true)
		third := w.start("eu", "--recordings", store)
		time.Sleep(5 * time.Second)
		heir := w.joinAsReader(third, "demo")
		w.must(host.administer(`nick="` + heir.Endpoint() + `" role="moderator"`))
		host = heir
		first.PowerOff()
		say("at one node", true)
		time.Sleep(10 * time.Second)
		say("at the successor", true)
		second.PowerOff()
		say("only at the successor", true)
		second.Start("--recordings", store)
		paused := ask("pause")
		say("secret", false)
		began = began.Add(ask("resume").Sub(paused))
		say("resumed", true)
		ask("stop")
		say("afterwards", false)
		time.Sleep(time.Minute)

		var all admin.Recordings
		if w.decode(w.c, "GET /api/v1/recordings", &all); len(all.Recordings) != 1 {
			t.Fatalf("%+v", all)
		}
		_, vtt := w.Fetch(http.MethodGet, w.c.AdminURL("/api/v1/recordings/"+all.Recordings[0].ID+"/captions.vtt"), "")
		cues := cuePattern.FindAllStringSubmatch(vtt, -1)
		for _, cue := range cues {
			at, _ := time.ParseDuration(cue[1] + "m" + cue[2] + "s")
			if t.Logf("%q is off by %.2f s", cue[3], at.Seconds()-want[cue[3]]); math.Abs(at.Seconds()-want[cue[3]]) > 0.5 {
				t.Errorf("%q is at %v, want %.2f s", cue[3], at, want[cue[3]])
			}
		}
		if len(cues) != len(want) {
			t.Errorf("want %v in %s", want, vtt)
		}
	})
}
