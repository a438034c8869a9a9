package archive

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/record/render"
)

const otherID = "20000101T010000Z-000000000001"

func TestLinks(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(func(cfg *Config) { cfg.LinkLifetime = time.Hour }), c.add()
		link := a.Link(time.Now(), testID)
		if link.URL != "https://example.org/static/recording.html#"+link.Token || !link.Expires.Equal(time.Now().Add(time.Hour)) {
			t.Errorf("link %+v", link)
		}
		get := func(path string) *httptest.ResponseRecorder { return getFrom(b.Archive, routePrefix+path) }
		r := a.record(testID)
		pass(time.Minute)
		r.close(true)
		pass(time.Second)

		video := a.wantVideo(testID, time.Minute)
		want := map[string]any{
			"id": testID, "room": "", "state": "ready", "started": "2000-01-01T00:00:00Z", "seconds": 60.0, "bytes": float64(len(video)),
			"expires": "2000-01-01T01:01:01Z", "mp4": false, "play": "video.webm",
		}
		if diff := cmp.Diff(want, a.info(testID)); diff != "" {
			t.Error(diff)
		}
		for path, status := range map[string]int{
			link.Token + "/video.webm":   http.StatusOK,
			link.Token + "/video.mp4":    http.StatusNotImplemented,
			link.Token + "/../video.mp4": http.StatusNotFound,
			link.Token:                   http.StatusNotFound,
			testID + "/video.webm":       http.StatusForbidden,
			"peer":                       http.StatusForbidden,
			strings.Replace(link.Token, testID, otherID, 1) + "/info.json": http.StatusForbidden,
			a.Link(time.Now(), otherID).Token + "/info.json":               http.StatusNotFound,
		} {
			if w := get(path); w.Code != status {
				t.Errorf("%s: status %d, want %d", path, w.Code, status)
			}
		}
		w := httptest.NewRecorder()
		a.ServeHTTP(w, httptest.NewRequest(http.MethodPost, routePrefix+"peer", strings.NewReader(`{"op":"read","id":"`+testID+`"}`)))
		wantStatus(t, w, http.StatusMethodNotAllowed)

		a.kill()
		wantStatus(t, get(link.Token+"/video.webm"), http.StatusServiceUnavailable)
		pass(time.Hour)
		wantStatus(t, get(link.Token+"/video.webm"), http.StatusGone)
	})
}

func TestInfoWhileRecording(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add()
		r := a.record(testID)
		pass(time.Minute)
		if info := b.info(testID); info["state"] != "recording" || info["seconds"].(float64) < 60 {
			t.Errorf("info %v", info)
		}
		if _, err := b.Delete(t.Context(), testID); !errors.Is(err, ErrRecording) {
			t.Errorf("delete: %v", err)
		}
		r.close(false)
		pass(0)
		if info, listed := b.info(testID), b.listing().Recordings[0]; info["state"] != "ready" || listed.State != Storing {
			t.Errorf("info %v and entry %+v for a file in the spool", info, listed)
		}
	})
}

func TestRanges(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add()
		recordFor(5*time.Minute, testID, a)
		pass(time.Second)
		video := a.wantVideo(testID, 5*time.Minute)
		for _, n := range []*node{a, b} {
			for header, want := range map[string][]byte{"bytes=0-0": video[:1], "bytes=1000-99999": video[1000:100000], "bytes=-10": video[len(video)-10:]} {
				if w := n.get(testID, fileWebM, "Range", header); w.Code != http.StatusPartialContent || !bytes.Equal(w.Body.Bytes(), want) {
					t.Errorf("%s at %s: status %d with %d bytes", header, n.self, w.Code, w.Body.Len())
				}
			}
			wantStatus(t, n.get(testID, fileWebM, "Range", "bytes=99999999-"), http.StatusRequestedRangeNotSatisfiable)
			wantStatus(t, n.get(testID, fileWebM, "Range", "bytes=0-1,5-6"), http.StatusOK)
			wantStatus(t, n.get(testID, fileWebM, "Range", "bytes=0-1", "If-Range", `"another"`), http.StatusOK)
		}
	})
}

func TestDownloadOutlastsTheServersTimeouts(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add()
		r := a.record(testID)
		r.frame = make([]byte, 100<<10)
		pass(20 * time.Second)
		r.close(true)
		pass(time.Second)
		client := http.Client{Transport: &http.Transport{DialContext: c.network.Host("10.0.1.1").DialContext, DisableKeepAlives: true}}
		response, err := client.Get("http://10.0.0.2:8080/team" + routePrefix + b.Link(time.Now(), testID).Token + "/video.webm")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = response.Body.Close() }()
		var got bytes.Buffer
		for err == nil {
			time.Sleep(45 * time.Second)
			_, err = io.CopyN(&got, response.Body, 200<<10)
		}
		if !bytes.Equal(got.Bytes(), a.wantVideo(testID, 20*time.Second)) {
			t.Errorf("got %d of %d bytes: %v", got.Len(), response.ContentLength, err)
		}
	})
}

func TestRoomNamesStayText(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a := c.add()
		r := a.recordRoom(testID, `[..]..%2f..%2fb%c3%bcro%22%0d%0aset-cookie;x@conference.example.org`)
		pass(time.Second)
		r.close(true)
		pass(time.Second)
		download := httptest.NewRecorder()
		a.ServeFile(download, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/?download", nil), testID, fileWebM)
		header := download.Header().Get("Content-Disposition")
		if _, params, err := mime.ParseMediaType(header); err != nil || params["filename"] != "büro-set-cookie-x-2000-01-01-0000.webm" {
			t.Errorf("%s: %v", header, err)
		}
		if name := files(t, ".webm", a.cfg.Store.Folder)[0]; filepath.Dir(name) != filepath.Join(a.cfg.Store.Folder, testID) {
			t.Errorf("stored as %s", name)
		}
		if _, err := a.Create("../"+testID, testRoom); err == nil {
			t.Error("a path is accepted as an ID")
		}
		w := httptest.NewRecorder()
		a.ServeFile(w, httptest.NewRequest(http.MethodGet, "/", nil), "", fileWebM)
		wantStatus(t, w, http.StatusNotFound)
	})
}

func TestRegionBinding(t *testing.T) {
	withEachFolder(t, func(t *testing.T, c *cluster, a, b, outside *node) {
		registry := binding.NewRegistry(a.cfg.Self, "eu", binding.Rules{{Pattern: "team/*", Regions: []string{"eu"}}})
		registry.SetPeers(map[identity.Name]binding.Peer{b.cfg.Self: {Region: "eu", Member: true}, outside.cfg.Self: {Region: "us", Member: true}})
		b.update(func() { c.policy, b.member.URL = registry.Policy(), "https://b.example.org" })
		recordFor(time.Minute, testID, a)
		pass(time.Second)
		b.wantVideo(testID, time.Minute)

		for _, name := range []string{fileInfo, fileWebM + "?download", fileChapters, fileTimeline, fileMP4} {
			token := a.Link(time.Now(), testID).Token
			w := getFrom(outside.Archive, routePrefix+token+"/"+name)
			if want := "https://b.example.org" + routePrefix + token + "/" + name; w.Code != http.StatusTemporaryRedirect || w.Header().Get("Location") != want {
				t.Errorf("%s: status %d to %q", name, w.Code, w.Header().Get("Location"))
			}
		}
		w := httptest.NewRecorder()
		outside.ServeFile(w, httptest.NewRequest(http.MethodGet, "/", nil), testID, fileWebM)
		wantStatus(t, w, http.StatusMisdirectedRequest)
		if listing := outside.listing(); listing.Recordings != nil || listing.Withheld != 1 {
			t.Errorf("listing %+v", listing)
		}
		for _, op := range []string{opFind, opList} {
			response, _ := json.Marshal(outside.ask(t.Context(), outside.Members()[0], task{Op: op, ID: testID}))
			if !bytes.Contains(response, []byte(testID)) || bytes.Contains(response, []byte("standup")) {
				t.Errorf("a node outside is told %s", response)
			}
		}
		tag := strings.TrimSuffix(filepath.Base(files(t, ".webm", a.cfg.Store.Folder)[0]), ".webm")
		if _, err := outside.stream(t.Context(), outside.Members()[0], task{Op: opRead, ID: testID, Tag: tag, Kind: ".webm"}); err == nil {
			t.Error("a node outside reads the video")
		}

		if deletion, err := outside.Delete(t.Context(), testID); err != nil || !deletion.Found {
			t.Fatal(deletion, err)
		}
		c.wantFiles(0, 0)
		if _, deleted := c.events(); len(deleted) != 1 || !reflect.DeepEqual(deleted[0], Entry{ID: testID}) {
			t.Errorf("announced %+v", deleted)
		}
	})
}

// slowExporter takes a minute to put the kind before the video.
type slowExporter struct {
	calls atomic.Int32
	fail  atomic.Bool
}

func (e *slowExporter) Export(ctx context.Context, kind render.Kind, src render.Source, dst string) error {
	e.calls.Add(1)
	video, err := io.ReadAll(src.Video)
	err = errors.Join(err, os.WriteFile(dst, append([]byte(kind), video...), 0o600))
	if sleep(ctx, time.Minute, nil); e.fail.Load() {
		return errors.New("no encoder")
	}
	return errors.Join(err, ctx.Err())
}

func TestMP4(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		exporter := new(slowExporter)
		a, b := c.add(), c.add(func(cfg *Config) { cfg.Export = exporter })
		wantCached := func(want int) {
			t.Helper()
			if pass(0); len(files(t, ".mp4", b.cfg.Spool)) != want {
				t.Fatalf("cached %q, want %d", files(t, ".mp4", b.cfg.Spool), want)
			}
		}
		recordFor(time.Minute, testID, a)
		recordFor(time.Minute, otherID, a)
		pass(time.Second)
		for _, id := range []string{testID, otherID, testID} {
			if w := b.get(id, fileMP4); w.Code != http.StatusAccepted || w.Header().Get("Retry-After") == "" {
				t.Fatalf("status %d, header %v", w.Code, w.Header())
			}
		}
		pass(61 * time.Second)
		if w := b.get(testID, fileMP4, "Range", "bytes=3-"); !bytes.Equal(w.Body.Bytes(), a.wantVideo(testID, time.Minute)) || exporter.calls.Load() != 1 {
			t.Errorf("status %d with %d bytes after %d exports", w.Code, w.Body.Len(), exporter.calls.Load())
		}

		exporter.fail.Store(true)
		wantStatus(t, b.get(otherID, fileMP4), http.StatusAccepted)
		pass(61 * time.Second)
		wantStatus(t, b.get(otherID, fileMP4), http.StatusInternalServerError)
		wantCached(1)
		exporter.fail.Store(false)
		pass(failureLifetime)
		wantStatus(t, b.get(otherID, fileMP4), http.StatusAccepted)
		pass(time.Second)
		wantCached(2)

		if _, err := a.Delete(t.Context(), otherID); err != nil {
			t.Fatal(err)
		}
		wantCached(1)
		pass(exportLifetime)
		wantCached(0)
	})
}

func TestLinkTellsTheTitleAndNoName(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		var title atomic.Value
		title.Store("")
		a := c.add(func(cfg *Config) { cfg.Title = func(string) string { return fmt.Sprint(title.Load()) } })
		r := a.record(testID)
		pass(time.Minute)
		r.close(true)
		pass(time.Second)
		for given, want := range map[string]string{"": "=recording-", "kdtx-mbqr-wzhn": "=recording-", "7\u202eb": "=7b-"} {
			title.Store(given)
			var told strings.Builder
			for _, file := range []string{fileInfo, fileWebM, fileMP4, fileChapters, fileCaptions, fileTimeline} {
				w := getFrom(a.Archive, routePrefix+a.Link(time.Now(), testID).Token+"/"+file+"?download")
				fmt.Fprint(&told, w.Header(), w.Body)
			}
			for text, isTold := range map[string]bool{want: true, "standup": false, "kdtx": false} {
				equal(t, given+": "+text, strings.Contains(told.String(), text), isTold)
			}
		}
	})
}
