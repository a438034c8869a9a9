package ffmpeg

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/atoll-mesh/atoll/node/record/rtmp"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const streamURL = "rtmp://live.example/app/hidden-key?token=hidden-token"

// fake returns a tool whose program is a shell script. It runs in the returned folder, with the last argument in $last.
func fake(t *testing.T, script string) (*Tool, string) {
	t.Helper()
	folder := t.TempDir()
	path := filepath.Join(folder, "ffmpeg")
	if err := os.WriteFile(path, []byte("#!/bin/sh\ncd \"${0%/*}\"\nfor last; do :; done\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	tool := New(Config{Path: path, Hosts: []string{"live.example"}, MaxStreams: 1})
	tool.stream = tool.export // for a starved machine
	return tool, folder
}

func contents(t *testing.T, path ...string) string {
	t.Helper()
	return testfile.Text(t, filepath.Join(path...))
}

func stream(ctx context.Context, t *testing.T, tool *Tool, url string) io.WriteCloser {
	t.Helper()
	w, err := tool.Stream(ctx, url, rtmp.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.Close() })
	return w
}

// flood writes more than a pipe holds.
func flood(w io.Writer) error {
	_, err := w.Write(make([]byte, 2<<20))
	return err
}

func TestStreamRunsAtLowPriorityWithoutTheNodesSecrets(t *testing.T) {
	t.Setenv("ATOLL_SECRET", "hidden")
	tool, folder := fake(t, `cat >input; echo "$(echo "$@" "$(env)" | grep -c hidden) $(($(nice) >= 10))" >facts`)
	w := stream(t.Context(), t, tool, streamURL)
	if _, err := io.WriteString(w, "webm"); err != nil {
		t.Fatal(err)
	}
	if _, err := tool.Stream(t.Context(), streamURL, rtmp.Options{}); !errors.Is(err, ErrBusy) || !tool.Busy() {
		t.Errorf("a stream beyond the limit: %v", err)
	}
	if err := w.Close(); err != nil || tool.Streams() != 0 || tool.Busy() {
		t.Errorf("close: %v, with %d streams left", err, tool.Streams())
	}
	if got := contents(t, folder, "input") + " " + contents(t, folder, "facts"); got != "webm 0 1\n" {
		t.Errorf("the program saw %q", got)
	}
	if err := flood(w); err == nil {
		t.Error("a closed stream takes input")
	}
}

func TestStreamChecksItsURL(t *testing.T) {
	tool, _ := fake(t, "")
	if _, err := tool.Stream(t.Context(), "file:/out.flv", rtmp.Options{}); err == nil {
		t.Error("a stream goes to a file")
	}
}

func TestFailureIsReportedWithTheLastMessages(t *testing.T) {
	tool, _ := fake(t, `yes "$last" | head -c 100003 >&2; printf '\nout of memory\n%s: I/O error\n' "$last" >&2; exit 3`)
	err := flood(stream(t.Context(), t, tool, streamURL))
	if err == nil || !strings.HasSuffix(err.Error(), "out of memory; pipe:1: I/O error") || !strings.Contains(err.Error(), "status 3") || len(err.Error()) > 2*maxStderrBytes {
		t.Errorf("got %v", err)
	}
}

func TestEncoderEndsWhenThePublisherGivesUp(t *testing.T) {
	closed := freeport.Get(t)
	tool, _ := fake(t, `printf 'FLV123456789a\11\0\0\2\0\0\0\0\0\0\0\27\1abcd'; exec sleep 600`) // one keyframe
	tool.SetHosts([]string{closed})
	err := flood(stream(t.Context(), t, tool, "rtmp://"+closed+"/app/hidden"))
	if !errors.Is(err, syscall.ECONNREFUSED) || strings.Contains(err.Error(), "hidden") || tool.Streams() != 0 {
		t.Errorf("%v, with %d streams", err, tool.Streams())
	}
}

func TestStuckProgramIsKilled(t *testing.T) {
	tool, _ := fake(t, "sleep 600")
	tool.stream = timeouts{read: time.Millisecond, exit: time.Millisecond}
	if err := flood(stream(t.Context(), t, tool, streamURL)); !errors.Is(err, errStalled) {
		t.Errorf("write: %v", err)
	}
	if err := stream(t.Context(), t, tool, streamURL).Close(); !errors.Is(err, errHung) {
		t.Errorf("close: %v", err)
	}
	tool.stream = timeouts{read: time.Hour, exit: time.Hour}
	ctx, cancel := context.WithCancel(t.Context())
	w := stream(ctx, t, tool, streamURL)
	cancel()
	if err := flood(w); !errors.Is(err, context.Canceled) {
		t.Errorf("write after the context has ended: %v", err)
	}
}

func TestMissingProgram(t *testing.T) {
	tool := New(Config{Path: filepath.Join(t.TempDir(), "none"), Hosts: []string{"live.example"}})
	if w, err := tool.Stream(t.Context(), streamURL, rtmp.Options{}); w != nil || !errors.Is(err, os.ErrNotExist) || tool.Streams() != 0 {
		t.Errorf("%v, with %d streams", err, tool.Streams())
	}
}

func TestCheckReportsAMissingEncoder(t *testing.T) {
	tool, _ := fake(t, `echo "Unknown encoder 'libx264'" >&2; exit 1`)
	if err := tool.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "Unknown encoder") {
		t.Errorf("got %v", err)
	}
}

func TestSlowCheckHasNoResult(t *testing.T) {
	tool, _ := fake(t, "sleep 600")
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := tool.Check(ctx); !errors.Is(err, ErrSlow) {
		t.Errorf("got %v", err)
	}
}

// TestProgramDiesWithTheNode runs itself as the node. The program holds a pipe open for as long as it lives.
func TestProgramDiesWithTheNode(t *testing.T) {
	if path := os.Getenv("TEST_FFMPEG"); path != "" {
		stream(t.Context(), t, New(Config{Path: path, Hosts: []string{"live.example"}}), streamURL)
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	tool, _ := fake(t, "echo >&3; exec sleep 600")
	alive, held, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = alive.Close() }()
	node := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	node.Env, node.ExtraFiles = append(os.Environ(), "TEST_FFMPEG="+tool.path), []*os.File{held}
	if _, err := node.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(node.Start(), held.Close(), alive.SetReadDeadline(time.Now().Add(time.Minute))); err != nil {
		t.Fatal(err)
	}
	if _, err := alive.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	_, _ = node.Process.Kill(), node.Wait()
	if _, err := io.ReadAll(alive); err != nil {
		t.Errorf("the program lives on: %v", err)
	}
}

func TestMP4(t *testing.T) {
	const copies = `cat >"${last#file:}"`
	large := make([]byte, 2<<20)
	for name, c := range map[string]struct {
		script string
		input  io.Reader
		want   string // "": it fails
	}{
		"whole":            {copies, strings.NewReader("webm"), "webm"},
		"end not read":     {`printf mp4 >"${last#file:}"`, bytes.NewReader(large), "mp4"},
		"ffmpeg fails":     {copies + "; exit 1", strings.NewReader("webm"), ""},
		"ffmpeg gives up":  {"exit 1", bytes.NewReader(large), ""},
		"the input breaks": {copies, io.MultiReader(strings.NewReader("we"), iotest.ErrReader(io.ErrUnexpectedEOF)), ""},
	} {
		tool, folder := fake(t, c.script)
		dst := filepath.Join(folder, "a b.mp4")
		err := tool.MP4(t.Context(), c.input, nil, dst)
		info, missing := os.Stat(dst)
		if (err != nil) != (c.want == "") || (missing != nil) != (c.want == "") {
			t.Errorf("%s: %v; the file: %v", name, err, missing)
		} else if err == nil && (contents(t, dst) != c.want || info.Mode().Perm() != 0o600) {
			t.Errorf("%s: %q with mode %s", name, contents(t, dst), info.Mode())
		}
	}
}

func TestExportsTakeTurns(t *testing.T) {
	tool, folder := fake(t, "cat >/dev/null")
	input, feed := io.Pipe()
	first := make(chan error)
	go func() { first <- tool.MP4(t.Context(), input, nil, filepath.Join(folder, "first")) }()
	_, _ = io.WriteString(feed, "webm") // returns when the first export runs
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := tool.MP4(ctx, strings.NewReader(""), nil, filepath.Join(folder, "second")); err == nil || !strings.Contains(err.Error(), "wait for other exports") {
		t.Errorf("the second export: %v", err)
	}
	if err := errors.Join(feed.Close(), <-first); err != nil {
		t.Error(err)
	}
}
