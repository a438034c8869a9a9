package ffmpeg

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %#v, want %#v", what, got, want)
	}
}

func wantErr(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// wantOptions checks the file args, also for the options that confine every input.
func wantOptions(t *testing.T, folder string, options ...string) {
	t.Helper()
	args := contents(t, folder, "args")
	for _, option := range append(options, "error -protocol_whitelist pipe -f", "-max_pixels 16777216 ") {
		if !strings.Contains(args, option) {
			t.Errorf("got %s, want %q in it", args, option)
		}
	}
}

// wantPipesClosed fails a test that ends with a new pipe open.
func wantPipesClosed(t *testing.T) {
	pipes := func() (names []string) {
		paths, _ := filepath.Glob("/proc/self/fd/*")
		for _, path := range paths {
			if name, _ := os.Readlink(path); strings.HasPrefix(name, "pipe:") {
				names = append(names, name)
			}
		}
		return names
	}
	before := pipes()
	t.Cleanup(func() {
		equal(t, "open pipes", len(slices.DeleteFunc(pipes(), func(name string) bool { return slices.Contains(before, name) })), 0)
	})
}

func TestDefaultLimits(t *testing.T) {
	tool := New(Config{})
	equal(t, "streams", cap(tool.streams), runtime.GOMAXPROCS(0))
	equal(t, "timeouts of a stream", tool.stream, timeouts{read: 20 * time.Second, exit: 5 * time.Second})
	equal(t, "timeouts of an export", tool.export, timeouts{read: 10 * time.Minute, exit: 10 * time.Minute})
	equal(t, "can stream without hosts", tool.CanStream(), false)
	tool.SetHosts([]string{"live.example"})
	equal(t, "can stream", tool.CanStream(), true)
}

func TestCheckKeepsThePriorityAndThePaths(t *testing.T) {
	t.Setenv("LD_LIBRARY_PATH", "/libraries")
	tool, _ := fake(t, `read go; [ "$(nice) $LD_LIBRARY_PATH" = "$(cut -d' ' -f19 /proc/$PPID/stat) /libraries" ]`)
	wantErr(t, tool.Check(t.Context()), nil)
	wantErr(t, os.Remove(tool.path), nil)
	wantErr(t, tool.Check(t.Context()), os.ErrNotExist)
}

func TestKillReachesTheChildrenOfAWrapper(t *testing.T) {
	d, _ := decode(t, bitstream.VP8, "sleep 60 2>&- & printf a; wait")
	wantErr(t, d.ReadRaw(make([]byte, 1)), nil)
	d.process.kill(context.Canceled)
	wantErr(t, d.framesFile.SetReadDeadline(time.Now().Add(30*time.Second)), nil)
	_, err := d.frames.ReadByte()
	wantErr(t, err, io.EOF)
}

func TestMessagesAreTheWholeLinesOfTheLastTwoKiB(t *testing.T) {
	for first, want := range map[string]string{"a": "a; b?", "aa": "b?"} {
		var messages tail
		_, _ = io.WriteString(&messages, first+strings.Repeat("\n", 2045)+"b\xff")
		equal(t, "text", messages.text(), want)
	}
}

func TestExportsGetTheirSubtitlesAndOptions(t *testing.T) {
	wantPipesClosed(t)
	tool, folder := fake(t, `echo "$@" >args; cat <&3 >subtitles`)
	for video, export := range map[string]func(context.Context, io.Reader, []byte, string) error{"-c:v libx264": tool.MP4, "-c:v copy": tool.CopyToMP4} {
		for _, subtitles := range [][]byte{nil, []byte("text")} {
			wantErr(t, export(t.Context(), strings.NewReader(""), subtitles, filepath.Join(folder, "out")), nil)
			wantOptions(t, folder, video, "+faststart -protocol_whitelist file -y file:")
			equal(t, "subtitles", contents(t, folder, "subtitles"), string(subtitles))
			equal(t, "they are an input", strings.Contains(contents(t, folder, "args"), "-i pipe:3"), subtitles != nil)
		}
	}
}

func TestExportWhoseInputBreaksEndsItsProgram(t *testing.T) {
	wantPipesClosed(t)
	tool, folder := fake(t, "cat <&3; cat")
	input := io.MultiReader(strings.NewReader(strings.Repeat("x", 2<<20)), iotest.ErrReader(io.ErrUnexpectedEOF))
	wantErr(t, tool.MP4(context.WithoutCancel(t.Context()), input, nil, filepath.Join(folder, "out")), io.ErrUnexpectedEOF)
}

// streamToSilence starts a stream whose only keyframe comes when its input ends, to a server that never answers.
func streamToSilence(t *testing.T) (tool *Tool, s *liveStream, folder string) {
	t.Helper()
	address := testconn.Listen(t).Addr().String()
	tool, folder = fake(t, `echo "$@" >args; read go; printf 'FLV123456789a\11\0\0\2\0\0\0\0\0\0\0\27\1abcd'`)
	tool.SetHosts([]string{address})
	return tool, stream(t.Context(), t, tool, "rtmp://"+address+"/app/key").(*liveStream), folder
}

func TestHostIsCheckedAgainBeforeConnecting(t *testing.T) {
	tool, s, folder := streamToSilence(t)
	tool.SetHosts(nil)
	if err := s.Close(); err == nil || !strings.Contains(err.Error(), "not allowed") {
		t.Errorf("got %v, want a host that is not allowed", err)
	}
	wantOptions(t, folder, "fps=30:", "-g 60 ", "-b:v 3000k -maxrate 3000k", "nal-hrd=cbr", "-protocol_whitelist pipe -af")
}

func TestCloseGivesUpOnASilentServer(t *testing.T) {
	_, s, _ := streamToSilence(t)
	wantErr(t, s.process.Close(), nil)
	s.timeouts.exit = time.Nanosecond
	wantErr(t, s.Close(), errUnsent)
}
