// Package ffmpeg converts recordings to MP4, and sends live streams by RTMP, with an ffmpeg program that the operator
// names. The program needs libx264.
//
// Both read Matroska from a pipe, and encode H.264 of 1280x720 at a constant 30 frames per second, and AAC. Frames that fill a pause
// are encoded when the pause ends. Package render makes that input, with a [Decoder] for each video.
//
// # Limits
//
// The node runs one export at a time, and one stream per processor. A process has a low priority, so meetings
// come first. An encoder is killed when it stops reading, a decoder when it stops writing, and both when the node dies.
// A process gets none of the node's settings in its environment, and may open nothing but its input and output.
//
// # Destinations
//
// A stream ID is what a participant typed. [Tool.Destination] accepts only rtmp and rtmps URLs whose host and port the
// operator has allowed, and rebuilds the URL from the checked parts. The path holds the stream key. ffmpeg never gets
// it, because every user of the machine can read a program's arguments: it writes FLV to a pipe, and node/record/rtmp
// sends that.
package ffmpeg

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// Config configures a [Tool].
type Config struct {
	Path string
	// Hosts are the allowed RTMP servers as host or host:port, in lower case. Without a port, the scheme's default
	// is allowed.
	Hosts []string
	// MaxStreams is the number of processors if it is 0.
	MaxStreams int
}

// Tool runs ffmpeg. Its methods are safe for concurrent use.
type Tool struct {
	path             string
	hosts            atomic.Pointer[[]string]
	streams, exports chan struct{} // semaphores
	stream, export   timeouts

	passthroughOption atomic.Pointer[string]
}

// New returns a Tool. It starts nothing.
func New(cfg Config) *Tool {
	if cfg.MaxStreams == 0 {
		cfg.MaxStreams = runtime.GOMAXPROCS(0)
	}
	t := &Tool{
		path:    cfg.Path,
		streams: make(chan struct{}, cfg.MaxStreams), exports: make(chan struct{}, 1),
		stream: timeouts{read: 20 * time.Second, exit: 5 * time.Second},
		export: timeouts{read: 10 * time.Minute, exit: 10 * time.Minute}, // filling a long pause, or moving the index, on a busy machine
	}
	t.SetHosts(cfg.Hosts)
	return t
}

const (
	// The filters follow a change of size themselves. Rebuilding them would make fps forget the last frame. The limit
	// on pixels is there because a participant chooses the size.
	inputOptions = "-protocol_whitelist pipe -f matroska -probesize 32 -analyzeduration 1 -reinit_filter 0 -max_pixels 16777216 -threads 1 -i pipe:0"

	fit         = "min(1280/iw,720/ih)"
	videoFilter = "scale=w='max(2,2*round(iw*" + fit + "/2))':h='max(2,2*round(ih*" + fit + "/2))':eval=frame," +
		"pad=1280:720:-1:-1:eval=frame,setsar=1,fps=30:start_time=0,setparams=colorspace=smpte170m:range=tv"

	codecOptions  = "-c:v libx264 -preset veryfast -pix_fmt yuv420p -threads 2 -c:a aac -ar 48000"
	exportOptions = "-b:a 96k -f mp4 -movflags +faststart -protocol_whitelist file -y"

	copyInput       = "-protocol_whitelist pipe -f matroska -max_pixels 16777216 -i pipe:0"
	copyOptions     = " -c:v copy -c:a aac -ar 48000 -af aresample=async=1:first_pts=0 "
	subtitleOptions = " -protocol_whitelist pipe -f mp4 -i pipe:3 -map 0:v -map 0:a -map 1:s -c:s copy"
)

func convert(inputs, outputOptions string, last ...string) []string {
	filters := []string{"-vf", videoFilter, "-af", "aresample=async=1:first_pts=0"}
	return slices.Concat(strings.Fields(inputs), filters, strings.Fields(codecOptions), strings.Fields(outputOptions), last)
}

// MP4 encodes Matroska and writes it to the file dst, which is removed if that fails. It waits for earlier exports.
// subtitles is nil, or an MP4 file whose track of text is added.
func (t *Tool) MP4(ctx context.Context, matroska io.Reader, subtitles []byte, dst string) error {
	return t.writeMP4(ctx, convert(withSubtitles(inputOptions, subtitles), "-g 150 "+exportOptions), matroska, subtitles, dst)
}

// CopyToMP4 is MP4 for H.264 that stays as it is.
func (t *Tool) CopyToMP4(ctx context.Context, matroska io.Reader, subtitles []byte, dst string) error {
	return t.writeMP4(ctx, strings.Fields(withSubtitles(copyInput, subtitles)+copyOptions+exportOptions), matroska, subtitles, dst)
}

func withSubtitles(input string, subtitles []byte) string {
	if subtitles == nil {
		return input
	}
	return input + subtitleOptions
}

func (t *Tool) writeMP4(ctx context.Context, args []string, matroska io.Reader, subtitles []byte, dst string) error {
	select {
	case t.exports <- struct{}{}:
		defer func() { <-t.exports }()
	case <-ctx.Done():
		return fmt.Errorf("wait for other exports: %w", ctx.Err())
	}
	if err := t.exportTo(ctx, args, matroska, subtitles, dst); err != nil {
		_ = os.Remove(dst)
		return fmt.Errorf("export MP4: %w", err)
	}
	return nil
}

func (t *Tool) exportTo(ctx context.Context, args []string, matroska io.Reader, subtitles []byte, dst string) error {
	if err := os.WriteFile(dst, nil, 0o600); err != nil { // ffmpeg would let everybody read it
		return err
	}
	text, feed, err := os.Pipe()
	if err != nil {
		return err
	}
	go func() {
		_, _ = feed.Write(subtitles) // fails when ffmpeg has ended, which reports why
		_ = feed.Close()
	}()
	p, err := start(ctx, job{path: t.path, args: append(args, "file:"+dst), timeouts: t.export, extra: text})
	_ = text.Close()
	if err != nil {
		return err
	}
	// ffmpeg may be content before it has read the index at the end of the file.
	if _, err := io.Copy(p, matroska); err != nil && !errors.Is(err, errExited) {
		p.kill(err)
		return err
	}
	return p.Close()
}
