package ffmpeg

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/atoll-mesh/atoll/node/record/rtmp"
)

const (
	// YouTube and Twitch both ask for a constant bitrate and a keyframe every 2 s. 3 Mbit/s is the least that either
	// recommends, and Twitch prefers the main profile. nal-hrd=cbr fills up what a still picture leaves.
	streamOptions = "-tune zerolatency -profile:v main -g 60 -sc_threshold 0 -b:v 3000k -maxrate 3000k -bufsize 1500k -x264-params nal-hrd=cbr " +
		"-ac 2 -b:a 128k -f flv -flvflags no_duration_filesize -flush_packets 1 -protocol_whitelist pipe"
	// The AAC encoder spends 5 kbit/s on digital silence, and its whole bitrate on the dither of 16-bit samples.
	streamAudioFilter = "aresample=async=1:first_pts=0:osf=s16:dither_method=triangular"
)

// ErrBusy refuses a stream while the node sends as many as it can.
var ErrBusy = errors.New("the node sends as many live streams as it can")

var errUnsent = errors.New("the server did not take the end of the stream in time")

// SetHosts replaces [Config].Hosts. Streams that have begun go on until they have to reconnect.
func (t *Tool) SetHosts(hosts []string) { t.hosts.Store(&hosts) }

// Stream starts to encode the Matroska that is written to the result, and to send it to a URL from [Tool.Destination].
// Write and Close return in bounded time, and fail once ffmpeg has ended or the publisher has given up. Cancelling ctx ends
// both. The caller must call Close.
func (t *Tool) Stream(ctx context.Context, url string, opts rtmp.Options) (io.WriteCloser, error) {
	url, err := t.Destination(url)
	if err != nil {
		return nil, err
	}
	select {
	case t.streams <- struct{}{}:
	default:
		return nil, ErrBusy
	}
	opts.Allowed = func() error {
		_, err := t.Destination(url)
		return err
	}
	publisher := rtmp.New(url, opts)
	ctx, cancel := context.WithCancelCause(ctx)
	encoder, err := start(ctx, job{
		path: t.path, args: convert(inputOptions, streamOptions, "-af", streamAudioFilter, "pipe:1"), stdout: publisher, timeouts: t.stream,
		release: func() {
			publisher.End()
			<-t.streams
		},
	})
	if err != nil {
		cancel(err)
		return nil, err
	}
	s := &liveStream{process: encoder, abort: cancel, published: make(chan struct{})}
	go func() {
		defer close(s.published)
		s.publishErr = publisher.Run(ctx)
		if s.publishErr != nil {
			cancel(s.publishErr)
		}
	}()
	return s, nil
}

// liveStream is an encoder, and the publisher of its output.
type liveStream struct {
	*process
	abort      context.CancelCauseFunc
	published  chan struct{}
	publishErr error // valid once published is closed
}

// Close waits until the server has the rest.
func (s *liveStream) Close() error {
	defer s.abort(nil)
	err := s.process.Close()
	select {
	case <-s.published:
	case <-time.After(s.timeouts.exit):
		s.abort(errUnsent)
		<-s.published
	}
	return cmp.Or(err, s.publishErr)
}

// CanStream reports whether the operator has allowed any host.
func (t *Tool) CanStream() bool { return len(*t.hosts.Load()) > 0 }

// Busy reports whether [Tool.Stream] would fail with [ErrBusy].
func (t *Tool) Busy() bool { return len(t.streams) == cap(t.streams) }

// Streams returns the number of running streams.
func (t *Tool) Streams() int { return len(t.streams) }
