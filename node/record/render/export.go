package render

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
	"github.com/atoll-mesh/atoll/node/record/tx3g"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

const (
	// maxLeadIn is how late H.264 may begin and still be copied. It is just above the longest usual distance of keyframes.
	maxLeadIn = 11 * time.Second
	maxGap    = 2 * time.Second
	// Before AV1 begins, its first keyframe is written at the pace of the stored file's repetitions, but not without end.
	stillInterval, maxStills = 250 * time.Millisecond, 44
)

// Kind is a kind of file.
type Kind string

// The kinds.
const (
	MP4  Kind = "mp4"
	Grid Kind = "grid"
	WebM Kind = "webm"
)

// Exporter makes files with an ffmpeg. A track that does not decode is logged and left out, so that no sender can deny the others their file.
type Exporter struct {
	Tool *ffmpeg.Tool
	Log  *slog.Logger
}

// Export writes the file dst, which is removed if that fails.
func (e Exporter) Export(ctx context.Context, kind Kind, src Source, dst string) error {
	return e.export(ctx, ffmpegConverter{e.Tool}, kind, src, dst)
}

func (e Exporter) export(ctx context.Context, tool converter, kind Kind, src Source, dst string) error {
	r, err := open(src)
	if err != nil {
		return err
	}
	defer func() {
		if r.undecodable != nil {
			e.Log.Warn("an export lacks video that ffmpeg cannot decode", "started", r.webm.Info().Start, "error", r.undecodable)
		}
	}()
	var subtitles []byte
	if len(src.Captions) > 0 {
		subtitles = tx3g.File(src.Captions, r.duration())
	}
	switch {
	case kind == WebM:
		format := bitstream.Format{Codec: bitstream.VP8, Size: r.encoder.census.Size(), Rate: r.encoder.census.Rate()}
		return r.writeWebM(ctx, format, r.asVP8(ctx, tool, format), dst)
	case kind == Grid:
		return pipe(ctx, tool.MP4, subtitles, dst, func(w io.Writer) error { return r.paint(ctx, tool, r.gridScenes(), w) })
	case r.fitsMP4():
		return pipe(ctx, tool.CopyToMP4, subtitles, dst, func(w io.Writer) error {
			format := r.encoder.format
			format.Rate = r.encoder.census.Rate()
			m := webm.NewMuxer(w, r.webm.Info().Start, format)
			return cmp.Or(r.mux(ctx, m, r.copied(time.Second/time.Duration(format.Rate))), m.Flush())
		})
	}
	return pipe(ctx, tool.MP4, subtitles, dst, func(w io.Writer) error { return r.paint(ctx, tool, r.stageScenes(), w) })
}

// CopyAV1 writes the WebM file of a recording that had only AV1 on stage. It needs no ffmpeg.
func CopyAV1(ctx context.Context, src Source, dst string) error {
	r, err := open(src)
	if err != nil {
		return err
	}
	format := bitstream.Format{Codec: bitstream.AV1, Size: r.encoder.census.Size(), Rate: r.encoder.census.Rate(), Private: r.encoder.format.Private}
	if !r.encoder.varies && r.encoder.format.Width > 0 {
		format.Size = r.encoder.format.Size
	}
	return r.writeWebM(ctx, format, r.copied(max(stillInterval, r.encoder.first/maxStills)), dst)
}

func (r *recording) fitsMP4() bool {
	v := &r.encoder
	isSteadyH264 := v.format.Codec == bitstream.H264 && v.format.Width > 0 && !v.varies
	isGapless := v.first <= maxLeadIn && max(v.longestGap, r.duration()-v.last) <= maxGap
	showsOtherVideo := func(l layout) bool { return l.InWebM() != 0 || l.Presenter != 0 }
	return isSteadyH264 && isGapless && !slices.ContainsFunc(r.layouts, showsOtherVideo)
}

// pipe passes what produce writes to an encoder.
func pipe(ctx context.Context, encode func(context.Context, io.Reader, []byte, string) error, subtitles []byte, dst string, produce func(io.Writer) error) error {
	in, out := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		out.CloseWithError(produce(out))
	}()
	err := encode(ctx, in, subtitles, dst)
	_ = in.Close()
	<-done
	return err
}

func (r *recording) writeWebM(ctx context.Context, format bitstream.Format, video iter.Seq2[bitstream.Frame, error], dst string) error {
	file, err := os.OpenFile(dst, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err == nil {
		m := webm.NewMuxer(file, r.webm.Info().Start, format)
		if err = r.mux(ctx, m, video); err == nil {
			err = m.Finish(file)
		}
		err = cmp.Or(err, file.Close())
	}
	if err != nil {
		_ = os.Remove(dst)
		return fmt.Errorf("export WebM: %w", err)
	}
	return nil
}

// mux interleaves a video with the recording's audio.
func (r *recording) mux(ctx context.Context, m *webm.Muxer, video iter.Seq2[bitstream.Frame, error]) error {
	next, stop := iter.Pull2(video)
	defer stop()
	frame, videoErr, more := next()
	for audio, err := range r.webm.Frames(0, r.duration()) {
		if err == nil && audio.Codec != bitstream.Opus {
			continue
		}
		for more && err == nil && videoErr == nil {
			if m.Place(frame.At) >= audio.At+webm.AudioFrame {
				break
			}
			err = m.Write(frame)
			frame, videoErr, more = next()
		}
		if err = cmp.Or(err, videoErr, ctx.Err()); err == nil {
			err = m.Write(audio)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copied yields the encoder's video. Its first keyframe fills the time before it, at an interval, and its last one marks the end.
func (r *recording) copied(interval time.Duration) iter.Seq2[bitstream.Frame, error] {
	return func(yield func(bitstream.Frame, error) bool) {
		var keyframe bitstream.Frame
		var last time.Duration
		for _, s := range r.encoderShots() {
			for f, err := range r.frames(s) {
				for at, still := time.Duration(0), f; keyframe.Data == nil && at+halfFrame < f.At; at += interval {
					still.At = at
					if !yield(still, nil) {
						return
					}
				}
				if f.Keyframe {
					keyframe = bitstream.Frame{Codec: f.Codec, Keyframe: true, Data: append(keyframe.Data[:0], f.Data...)}
				}
				last = f.At
				if !yield(f, err) || err != nil {
					return
				}
			}
		}
		// GStreamer's videorate fills only half of the time before a last frame.
		keyframe.At = r.duration() - 4*webm.AudioFrame
		if keyframe.Data != nil && keyframe.At-last > time.Second/4 && yield(keyframe, nil) {
			keyframe.At = r.duration() - webm.AudioFrame
			yield(keyframe, nil)
		}
	}
}

// asVP8 yields the stored video, with the encoder's in place of the card.
func (r *recording) asVP8(ctx context.Context, tool converter, format bitstream.Format) iter.Seq2[bitstream.Frame, error] {
	return func(yield func(bitstream.Frame, error) bool) {
		var done time.Duration
		storedUntil := func(end time.Duration) bool {
			for f, err := range r.webm.Frames(done, end) {
				if f.Codec != bitstream.Opus && !yield(f, err) || err != nil {
					return false
				}
			}
			return true
		}
		for _, s := range r.encoderShots() {
			if !storedUntil(s.from) || !r.transcode(ctx, tool, s, format, yield) {
				return
			}
			done = s.to
		}
		storedUntil(r.duration())
	}
}

// transcode yields a shot as VP8, and reports whether to go on.
func (r *recording) transcode(ctx context.Context, tool converter, s *shot, format bitstream.Format, yield func(bitstream.Frame, error) bool) bool {
	started, err := tool.ToVP8(ctx, s.codec, format.Size, format.Rate)
	if err == nil {
		d := r.feed(started, s)
		var f bitstream.Frame
		for f, err = d.ReadVP8(); err == nil; f, err = d.ReadVP8() {
			if !yield(f, nil) {
				_ = d.end(io.EOF)
				return false
			}
		}
		err = r.ignoreUndecodable(ctx, s, d.end(err))
	}
	if err != nil {
		yield(bitstream.Frame{}, fmt.Errorf("convert %v to VP8: %w", s.codec, err))
	}
	return err == nil
}
