package main

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/record/recordfeature"
	"github.com/atoll-mesh/atoll/tools/freeport"
)

const someRecording = "20260304T100000Z-3fa94c01be27"

// fakeArchive returns the address of an admin API with one recording, whose MP4 takes two requests and whose chapters break off.
func fakeArchive(t *testing.T) string {
	t.Helper()
	const path = " /api/v1/recordings/" + someRecording
	var exported atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.Method + " " + r.URL.RequestURI() {
		case "GET /api/v1/recordings":
			_, _ = fmt.Fprintf(w, `{"recordings": [{"id": %q, "room": "a\u001b[2J", "state": "ready", "started": "2026-03-04T11:00:00+01:00", "seconds": 3725.6, "bytes": 1500000}],
				"withheld": 2, "unreachable": ["far"]}`, someRecording)
		case "GET /api/v1/recordings?room=a%26b":
			_, _ = fmt.Fprint(w, `{"recordings": [], "complete": true}`)
		case "POST" + path + "/link":
			_, _ = fmt.Fprint(w, `{"url": "https://a.example/#t", "token": "t"}`)
		case "DELETE" + path:
			_, _ = fmt.Fprint(w, `{"unreachable": ["far"]}`)
		case "GET" + path + "/video.webm":
			_, _ = fmt.Fprint(w, "webm")
		case "GET" + path + "/video.mp4":
			if !exported.Swap(true) {
				w.Header().Set("Retry-After", "0")
				http.Error(w, "wait", http.StatusAccepted)
				return
			}
			_, _ = fmt.Fprint(w, "mp4")
		case "GET" + path + "/video.mp4?layout=grid":
			_, _ = fmt.Fprint(w, "tiles")
		case "GET" + path + "/speakers.vtt":
			w.Header().Set("Content-Length", "100")
			_, _ = fmt.Fprint(w, "WEBVTT")
		default:
			http.Error(w, "there is no such thing", http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	return strings.TrimPrefix(server.URL, "http://")
}

func TestRecordingsCommands(t *testing.T) {
	at, folder := fakeArchive(t), t.TempDir()
	for _, c := range []struct {
		args string
		code int
		want string // parts of the output, between |, with single spaces
	}{
		{"list", 0, "ID a?[2J ready 2026-03-04 10:00 1:02:06 1.5 MB|no answer from far|2 recordings of rooms in other regions"},
		{"list --room a&b --json", 0, `"recordings": [], "complete": true`},
		{"list --room=", exitFailure, "404"},
		{"link ID", 0, "https://a.example/#t"},
		{"link ID --lifetime 3m", 1, "minutes or months"},
		{"link ID --json", 0, `"token": "t"`},
		{"link ../drain", exitUsage, "want the ID"},
		{"delete ID", exitFailure, "deleted ID|no answer from far"},
		{"get ID -o -", 0, "webm"},
		{"get ID --file video.mp4 -o DIR/a --json", 0, `"bytes": 3|waiting`},
		{"get ID --file video.mp4 --layout grid -o -", 0, "tiles"},
		{"get ID --layout grid -o -", exitUsage, "needs --file video.mp4"},
		{"get ID -o DIR/a", exitFailure, "file exists"},
		{"get ID --file speakers.vtt -o DIR/b", exitFailure, "unexpected EOF"},
		{"get ID --file timeline.jsonl -o DIR/c", exitFailure, "no such thing"},
	} {
		expand := strings.NewReplacer("the ID", "the ID", "ID", someRecording, "DIR", folder).Replace
		code, out, errs := atoll(t, append(strings.Fields("recordings "+expand(c.args)), "--admin", at)...)
		for part := range strings.SplitSeq(expand(c.want), "|") {
			if code != c.code || !strings.Contains(strings.Join(strings.Fields(out+errs), " "), part) {
				t.Errorf("%s: code %d, %q, %q; want %d, %q", c.args, code, out, errs, c.code, part)
			}
		}
	}
	files, _ := os.ReadDir(folder)
	if mp4, _ := os.ReadFile(filepath.Join(folder, "a")); len(files) != 1 || string(mp4) != "mp4" {
		t.Errorf("the folder has %v, and the first file %q", files, mp4)
	}
}

func TestUnfitFFmpegPreventsTheStart(t *testing.T) {
	failing, err := exec.LookPath("false") // the bare word would turn the setting off
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"check", "run"} {
		code, _, errs := atoll(t, name, "--ffmpeg", failing, "--data", filepath.Join(t.TempDir(), "data"),
			"--http", freeport.Get(t), "--admin", "off", "--mesh", "off", "--turn", "off", "--media", "127.0.0.1:0")
		if code != exitFailure || !strings.Contains(errs, "--ffmpeg: encode H.264 and AAC") {
			t.Errorf("%s: code %d, %q", name, code, errs)
		}
	}
}

func TestSlowFFmpegDoesNotPreventTheStart(t *testing.T) {
	slow := filepath.Join(t.TempDir(), "ffmpeg")
	if err := os.WriteFile(slow, []byte("#!/bin/sh\nexec sleep 600\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if err := recordfeature.CheckFFmpeg(t.Context(), config.Config{FFmpeg: slow}, slog.New(slog.DiscardHandler)); err != nil || time.Since(began) > 20*time.Second {
		t.Errorf("%v after %v", err, time.Since(began))
	}
}
