package node

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/webhook/event"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestApplyRoomRulesToARunningMeeting(t *testing.T) {
	inLiveCluster(t, "eu eu", func(_ *testing.T, c *liveCluster) {
		host, _, last := c.join(0, "talk", ""), c.join(0, "talk", ""), c.join(1, "talk", "")
		c.set("--max-room-size 2")
		c.join(1, "talk", "service-unavailable")
		c.set("--max-room-size 4")
		c.join(1, "talk", "")
		c.join(0, "talk", "service-unavailable")
		c.set("--lobby talk,later")
		c.join(0, "talk", "registration-required")
		c.join(1, "talk", "registration-required")
		c.join(1, "later", "")
		c.join(1, "later", "registration-required")
		c.set("")
		c.join(1, "talk", "registration-required") // until a moderator opens it
		c.wantTogether(host, last)
	})
}

func TestApplyGoesOnAfterAFailure(t *testing.T) {
	inLiveCluster(t, "eu", func(t *testing.T, c *liveCluster) {
		n, key := c.nodes[0], filepath.Join(t.TempDir(), "key")
		testfile.Write(t, key, "")
		next := c.load(`--login {"tokens":{"issuer":"app","secret-file":"` + key + `"}} --embed https://lms.example --stream-hosts live.example ` +
			`--client {"title":"School","bridgeChannel":{"preferSctp":true}}`)
		if err := n.apply(next); validate(next) == nil || err == nil || !strings.Contains(err.Error(), "login") {
			t.Errorf("an empty key: validate says %v, apply %v", validate(next), err)
		}
		c.shows("/talk", "<title>School</title>", true)
		c.shows("/talk", "https://lms.example", true)
		c.shows("/config.js", `"preferSctp": true`, true)
		c.shows("/config.js", `"liveStreaming": { "enabled": true`, false)
		c.join(0, "talk", "")

		if err := os.WriteFile(key, []byte(strings.Repeat("k", 32)), 0o600); err != nil || validate(next) != nil {
			t.Fatal(err, validate(next))
		}
		c.apply(next, n)
		c.join(0, "talk", "not-authorized")
	})
}

func TestApplyStreamHosts(t *testing.T) {
	inLiveCluster(t, "eu", func(t *testing.T, c *liveCluster) {
		c.set("--stream-hosts old.example")
		c.shows("/config.js", `"liveStreaming": { "enabled": true`, true)
		c.set("--stream-hosts new.example")
		check := c.nodes[0].recordings().Recorder.Offer().CheckStream
		if check("rtmp://old.example/live/key") == nil || check("rtmp://new.example/live/key") != nil {
			t.Error("the hosts have not changed")
		}
		c.set("")
		c.shows("/config.js", `"liveStreaming": { "enabled": true`, false)
	}, "--ffmpeg", "/usr/bin/true")
}

func TestApplyWebhooks(t *testing.T) {
	inLiveCluster(t, "eu eu", func(t *testing.T, c *liveCluster) {
		key := func(path string) []byte { return []byte(strings.Repeat(path, 8)) }
		to := func(path string) string {
			return "--webhook-url http://127.0.9.1" + path + " --webhook-secret whsec_" + base64.StdEncoding.EncodeToString(key(path))
		}
		events := make(chan string, 100)
		listener, err := simnet.Sockets{Host: c.Outside}.Listen("tcp", "127.0.9.1:80")
		if err != nil {
			t.Fatal(err)
		}
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			at, _ := strconv.ParseInt(r.Header.Get("Webhook-Timestamp"), 10, 64)
			var e struct{ Type string }
			if r.URL.Path == "/down" || json.Unmarshal(body, &e) != nil || r.Header.Get("Webhook-Signature") != event.Sign(key(r.URL.Path), r.Header.Get("Webhook-Id"), at, body) {
				w.Header().Set("Retry-After", "600")
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			events <- e.Type
		})}
		go func() { _ = server.Serve(listener) }()
		defer func() { _ = server.Close() }()
		expect := func(within time.Duration, want ...string) {
			t.Helper()
			var got []string
			for time.Sleep(within); len(events) > 0; {
				got = append(got, <-events)
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}

		early := c.join(0, "early", "")
		c.shows("/metrics", "atoll_webhooks", false)
		c.set(to("/down"))
		early.Leave()
		expect(10 * time.Second)
		c.shows("/metrics", "atoll_webhooks_queued 2", true)
		c.set(to("/up"))
		expect(time.Second, "participant.left", "room.closed")

		c.apply(c.load(to("/down")), c.nodes[0])
		c.join(0, "late", "")
		expect(20 * time.Second)
		c.apply(c.load(""), c.nodes[0])
		expect(100 * time.Second) // the witness does not take the participant for lost
		c.set(to("/up"))
		expect(time.Second) // the queue was dropped
	})
}

func TestApplyRecordings(t *testing.T) {
	inLiveCluster(t, "eu eu", func(t *testing.T, c *liveCluster) {
		const offered = `"recordingService": { "enabled": true`
		first, second := t.TempDir(), t.TempDir()
		wantFiles := func(folder string, want int) {
			t.Helper()
			if got, _ := filepath.Glob(filepath.Join(folder, "*", "*.webm")); len(got) != want {
				t.Errorf("got %q, want %d", got, want)
			}
		}
		a, b, stop := c.meet()
		defer stop()
		stopRecording := func() bool {
			answer, err := a.Stream().Request(t.Context(), a.RoomJID()+"/focus", "set", `<jibri xmlns="http://jitsi.org/protocol/jibri" action="stop"/>`)
			return err == nil && answer.Attr("type") == "result"
		}
		c.shows("/config.js", offered, false)
		c.set("--record-required moving --recordings " + first)
		time.Sleep(2 * time.Second)
		c.shows("/config.js", offered, true)
		c.shows("/metrics", "atoll_recordings_active 1", true)
		if stopRecording() {
			t.Error("a required recording was stopped")
		}

		broken := c.load("")
		broken.Recordings.Store.Folder = filepath.Join(os.DevNull, "store")
		err := c.nodes[0].apply(broken)
		if err == nil || !strings.Contains(fmt.Sprint(c.nodes[0].features.Checks(t.Context())), "could not open it") {
			t.Error("a store that cannot be opened is not reported")
		}
		c.shows("/config.js", offered, true)

		c.set("--recordings " + second)
		c.set("--recordings-max-age 1min")
		c.shows("/config.js", offered, false)
		c.shows("/metrics", "atoll_recordings", false)
		c.wantTogether(a.Participant, b.Participant)
		if !stopRecording() {
			t.Error("the recording has ended, or is still required")
		}
		stop()
		a.Leave()
		b.Leave()
		time.Sleep(80 * time.Second)
		wantFiles(first, 0)
		wantFiles(second, 1)

		c.set("--recordings-max-age 1min --recordings-link-lifetime 1h --recordings " + second)
		time.Sleep(time.Second)
		wantFiles(second, 0)
		if left := time.Until(c.nodes[0].recordings().Archive.Link(time.Now(), "20000101T000000Z-00000000000a").Expires); left.Round(time.Minute) != time.Hour {
			t.Errorf("a link lasts %v", left)
		}
	})
}

func TestApplyOffersRecordingToARunningMeeting(t *testing.T) {
	inLiveCluster(t, "eu", func(t *testing.T, c *liveCluster) {
		var permitted atomic.Bool
		defer join(t.Context(), t, c.nodes[0].url(), "host", 1000, func(cfg *participant.Config) {
			cfg.Network = c.sockets()
			cfg.OnStanza = func(raw []byte, st *stanza.Element) {
				if st.Child("*", "permissions") != nil {
					permitted.Store(strings.Contains(string(raw), `"recording"`))
				}
			}
		}).Abort()
		for _, store := range []string{t.TempDir(), "off"} {
			if c.set("--recordings " + store); permitted.Load() != (store != "off") {
				t.Errorf("with the store %s the permission is %v", store, permitted.Load())
			}
		}
	})
}

func TestApplyMaxViewers(t *testing.T) {
	inLiveCluster(t, "eu", func(t *testing.T, c *liveCluster) {
		offer := strings.Join([]string{
			"v=0", "o=- 1 2 IN IP4 127.0.0.1", "s=-", "t=0 0", "a=group:BUNDLE 0", "m=audio 9 UDP/TLS/RTP/SAVPF 111", "c=IN IP4 0.0.0.0",
			"a=ice-ufrag:abcd", "a=ice-pwd:0123456789012345678901", "a=fingerprint:sha-256 " + strings.Repeat("AB:", 31) + "AB",
			"a=setup:actpass", "a=mid:0", "a=recvonly", "a=rtcp-mux", "a=rtpmap:111 opus/48000/2", "",
		}, "\r\n")
		for limit, want := range []int{http.StatusServiceUnavailable, http.StatusConflict} { // there is no broadcast
			c.set("--max-viewers " + strconv.Itoa(limit))
			w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://localhost/whep/talk", strings.NewReader(offer))
			r.Header.Set("Content-Type", "application/sdp")
			if c.nodes[0].public.ServeHTTP(w, r); w.Code != want {
				t.Errorf("limit %d: got %d %s, want %d", limit, w.Code, w.Body, want)
			}
		}
	})
}

// A rule to record must not reach a room before its store is open, whatever else the edit changes.
func TestRoomsGetTheirRulesAfterAllFeatures(t *testing.T) {
	inLiveCluster(t, "eu", func(_ *testing.T, c *liveCluster) {
		c.join(0, "talk", "")
		c.join(0, "talk", "")
		n := c.nodes[0]
		settings := n.features.All[slices.IndexFunc(n.features.All, func(f feature.Feature) bool { return f.Name == "recordings" })].Settings
		openStore := settings[0].Apply
		settings[0].Apply = func(next *config.Config) error {
			c.join(0, "talk", "")
			return openStore(next)
		}
		c.set("--max-room-size 2 --speech-url http://127.0.9.1/speech --recordings " + t.TempDir())
		c.join(0, "talk", "service-unavailable")
	})
}
