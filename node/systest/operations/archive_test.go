package operations

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/record/archive/spool"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	lessonID = "20000101T000000Z-00000000000a"
	boardID  = "20000101T000000Z-00000000000b"
	noSuchID = "20000101T000000Z-00000000000c"

	lessonJID = "[school]b%c3%bcro@conference.localhost"
	lesson    = " /api/v1/recordings/" + lessonID
)

// startArchivist adds a node in eu, the only one with a store. Its last process has left 3 s of each recording in the spool.
func (w *cluster) startArchivist(rooms map[string]string, flags ...string) (s *server, store string) {
	data, store := filepath.Join(w.T.TempDir(), "data"), filepath.Join(w.T.TempDir(), "store")
	parts, err := spool.Open(filepath.Join(data, "recordings-spool"), "", slog.New(slog.DiscardHandler))
	if err != nil {
		w.T.Fatal(err)
	}
	for id, room := range rooms {
		file := webm.NewWriter(time.Now().Add(-3 * time.Second))
		file.Video(0, []byte("\x10\x00\x00\x9d\x01\x2a\x40\x01\xb4\x00"), true)
		for file.Duration() < 3*time.Second {
			file.Audio([]byte(webm.Silence))
		}
		file.Flush()
		part, err := parts.Create(id, room)
		if err != nil {
			w.T.Fatal(err)
		}
		if err := errors.Join(part.Write(file.Take(), nil), part.Close(true)); err != nil {
			w.T.Fatal(err)
		}
	}
	return w.start("eu", append(flags, "--data", data, "--recordings", store)...), store
}

func (w *cluster) decode(at *server, request string, result any) {
	w.T.Helper()
	if status, body := w.admin(at, request); status != http.StatusOK || json.Unmarshal([]byte(body), result) != nil {
		w.T.Errorf("%s: %d %s", request, status, body)
	}
}

// download returns the status and the length of a recording's video at a node's public port.
func (w *cluster) download(at *server, token string) string {
	response, video, err := testcluster.Fetch(w.Outside, http.MethodGet, at.URL("/api/v1/recordings/"+token+"/video.webm"), "")
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(response.StatusCode, len(video))
}

func TestRecordingsAreManagedAtAnyNode(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		w.wantAdmin(w.a, "GET /api/v1/recordings", http.StatusOK, `{ "recordings": [], "complete": true, "withheld": 0, "unreachable": [] }`)
		d, store := w.startArchivist(map[string]string{lessonID: lessonJID, boardID: "board@conference.localhost"}, "--recordings-link-lifetime", "1h")
		defer d.PowerOff()
		time.Sleep(30 * time.Second)
		w.receiver.want("recording.stored", "recording.stored")
		w.wantAdmin(d, "GET /metrics", http.StatusOK, "atoll_recordings_stored_total 2")

		var all, one, outside admin.Recordings
		w.decode(w.a, "GET /api/v1/recordings", &all)
		w.decode(w.b, "GET /api/v1/recordings?room=School/B%C3%BCro", &one)
		w.decode(w.c, "GET /api/v1/recordings", &outside)
		if len(all.Recordings) != 2 || !all.Complete || len(one.Recordings) != 1 || len(outside.Recordings) != 1 || outside.Withheld != 1 || outside.Complete {
			t.Fatalf("all: %+v\nof a room: %+v\noutside the region: %+v", all, one, outside)
		}
		r := one.Recordings[0]
		if r.ID != lessonID || r.Room != lessonJID || r.State != "ready" || r.Seconds != 3 || r.Node != w.name(d) {
			t.Errorf("got %+v", r)
		}

		var link admin.RecordingLink
		w.decode(w.c, "POST"+lesson+"/link", &link)
		hook := w.receiver.recording(lessonID)
		if link.URL != "http://127.0.1.3:8080/static/recording.html#"+link.Token || !strings.HasSuffix(hook.URL, "#"+hook.Token) ||
			hook.Room != lessonJID || hook.Seconds != 3 || hook.Bytes != r.Bytes || time.Until(hook.Expires).Round(time.Minute*5) != time.Hour {
			t.Errorf("link %+v, webhook %+v", link, hook)
		}
		for _, token := range []string{link.Token, hook.Token} {
			if got := w.download(w.c, token); got != fmt.Sprint(http.StatusOK, r.Bytes) {
				t.Errorf("status and size of a download: %s, want %d bytes", got, r.Bytes)
			}
		}
		w.wantAdmin(w.c, "GET"+lesson+"/video.webm", http.StatusOK, "V_VP8")
		w.wantAdmin(w.c, "GET /api/v1/recordings/"+boardID+"/video.webm", http.StatusMisdirectedRequest, "ask node")
		w.wantAdmin(w.c, "POST /api/v1/recordings/"+boardID+"/link", http.StatusNotFound, "bound to regions")
		w.wantAdmin(d, "POST"+lesson+"/link?lifetime_seconds=3601", http.StatusBadRequest, "1 to 3600 seconds")
		w.wantAdmin(w.a, "POST /api/v1/recordings/"+noSuchID+"/link", http.StatusNotFound, "no such recording")
		w.wantAdmin(w.a, "DELETE /api/v1/recordings/..%2f"+lessonID, http.StatusBadRequest, "want the ID")
		w.wantAdmin(w.a, "GET /api/v1/recordings?room=", http.StatusBadRequest, "room:")
		w.wantAdmin(w.a, "GET /api/v1/recordings?room=a@other.example", http.StatusBadRequest, "room:")

		w.wantAdmin(w.c, "DELETE"+lesson, http.StatusOK, `"unreachable": []`)
		time.Sleep(5 * time.Second)
		w.receiver.want("recording.deleted")
		if files, _ := filepath.Glob(filepath.Join(store, lessonID, "*")); files != nil || !strings.HasPrefix(w.download(w.a, link.Token), "404") {
			t.Errorf("after the deletion: %q", files)
		}
		w.wantAdmin(w.a, "DELETE"+lesson, http.StatusNotFound, "no such recording")

		name := w.name(d)
		d.PowerOff()
		time.Sleep(30 * time.Second)
		w.wantAdmin(w.a, "GET /api/v1/recordings", http.StatusOK, `"complete": false, "withheld": 0, "unreachable": [ "`+name)
		w.wantAdmin(w.a, "POST /api/v1/recordings/"+boardID+"/link", http.StatusServiceUnavailable, name)
		w.wantAdmin(w.a, "DELETE /api/v1/recordings/"+boardID, http.StatusServiceUnavailable, name)
	})
}

func TestSharedStoreBehindAProxy(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		d, store := w.startArchivist(map[string]string{lessonID: lessonJID}, "--public-url", "https://example.org/meet")
		defer d.PowerOff()
		time.Sleep(30 * time.Second)
		w.receiver.want("recording.stored")
		if hook := w.receiver.recording(lessonID); !strings.HasPrefix(hook.URL, "https://example.org/meet/static/") {
			t.Errorf("the link is %s", hook.URL)
		}
		records, _ := filepath.Glob(filepath.Join(store, lessonID, "*.json"))
		record, err := os.ReadFile(records[0])
		if err != nil {
			t.Fatal(err)
		}
		record = regexp.MustCompile(`,"crc":"\w+"`).ReplaceAll(record, nil)
		other := regexp.MustCompile(`"(cluster|node)":"\w+"`).ReplaceAllString(strings.ReplaceAll(string(record), lessonID, boardID), `"$1":"0123456789ab"`)
		name := strings.ReplaceAll(records[0], lessonID, boardID)
		testfile.WriteAll(t, name, other)
		testfile.WriteAll(t, strings.TrimSuffix(name, ".json")+".webm", "video")
		w.wantAdmin(d, "DELETE /api/v1/recordings/"+boardID, http.StatusConflict, "0123456789ab@localhost")
		w.wantAdmin(w.a, "GET /api/v1/recordings", http.StatusOK, `"foreign": "0123456789ab@localhost"`)
	})
}

func TestStoppingNodeStoresAndReportsRecordings(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		d, store := w.startArchivist(map[string]string{lessonID: lessonJID})
		d.Stop()
		w.receiver.want("recording.stored")
		if files, _ := filepath.Glob(filepath.Join(store, lessonID, "*.webm")); len(files) != 1 {
			t.Errorf("the store has %q", files)
		}
	})
}

func TestBrokenStoreShowsInMetricsAndAgeLimitDeletes(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		d, store := w.startArchivist(map[string]string{lessonID: lessonJID}, "--recordings-max-age", "3min")
		defer d.PowerOff()
		if err := errors.Join(os.Remove(store), os.WriteFile(store, nil, 0o600)); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute)
		_, metrics := w.admin(d, "GET /metrics")
		if !strings.Contains(metrics, "atoll_recordings_waiting 1 ") || strings.Contains(metrics, "oldest_waiting_seconds 0 ") || strings.Contains(metrics, "recordings_failures_total 0 ") {
			t.Errorf("the metrics show nothing: %s", metrics)
		}
		if err := errors.Join(os.Remove(store), os.Mkdir(store, 0o700)); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute)
		w.receiver.want("recording.stored")
		time.Sleep(2 * time.Minute)
		w.receiver.want("recording.deleted")
	})
}
