//go:build load && linux

package players

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"
	"github.com/pion/webrtc/v4/pkg/media/ivfreader"
	"github.com/pion/webrtc/v4/pkg/media/oggreader"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/record/compose"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/record/tracks"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/tools/load/actor"
)

// scene is a stretch in which one source is on stage, or nobody. Scenes of one role are one source, which changes its layer.
type scene struct {
	role                int
	width, height, rate int
	length              time.Duration
	still               time.Duration // the last part of the length, in which nothing is sent
	codec               *codec
}

// codec says how ffmpeg encodes video, and how the SFU sends it.
type codec struct {
	options     string
	payloadType uint8
	payloader   func() rtp.Payloader
}

var (
	vp8  = &codec{"-c:v libvpx -deadline realtime -cpu-used 8 -lag-in-frames 0 -g 9999 -f ivf", 100, func() rtp.Payloader { return &codecs.VP8Payloader{EnablePictureID: true} }}
	h264 = &codec{"-c:v libx264 -preset superfast -bf 0 -aud 1 -g 50 -f h264", 107, func() rtp.Payloader { return new(codecs.H264Payloader) }}
	av1  = &codec{"-c:v libaom-av1 -usage realtime -cpu-used 8 -lag-in-frames 0 -g 50 -f ivf", 41, func() rtp.Payloader { return new(codecs.AV1Payloader) }}
)

// part is what one node has recorded.
type part []scene

var start = time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)

func (s scene) encode(t *testing.T) (frames [][]byte) {
	if s.role == actor.Nobody {
		return nil
	}
	count := max(1, int((s.length-s.still).Seconds()*float64(s.rate)))
	raw := run(t, strings.Fields(fmt.Sprintf("ffmpeg -v error -filter_complex %s -frames:v %d -b:v 500k %s -", s.graph(), count, s.codec.options))...)
	if s.codec == h264 {
		for _, unit := range bytes.Split(raw, []byte{0, 0, 0, 1, 9})[1:] { // at the access unit delimiters
			frames = append(frames, unit[1:])
		}
		return frames
	}
	reader, _, err := ivfreader.NewWith(bytes.NewReader(raw))
	check(t, err)
	for {
		frame, _, err := reader.ParseNextFrame()
		if errors.Is(err, io.EOF) {
			return frames
		}
		check(t, err)
		frames = append(frames, frame)
	}
}

// tone returns one second of Opus packets.
func tone(t *testing.T) (packets [][]byte) {
	reader, _, err := oggreader.NewWith(bytes.NewReader(run(t, strings.Fields("ffmpeg -v error -f lavfi -i sine=400:r=48000:d=1.1 -c:a libopus -page_duration 20000 -f ogg -")...)))
	check(t, err)
	for range 51 {
		page, _, err := reader.ParseNextPage()
		check(t, err)
		packets = append(packets, page)
	}
	return packets[1:] // after the tags
}

// source sends to one slot of a composer.
type source struct {
	ssrc        uint32
	payloadType uint8
	clock       time.Duration // in Hz
	payloader   rtp.Payloader
	sequence    uint16
}

func (s *source) send(t *testing.T, to *compose.Composer, now time.Time, frame []byte) {
	payloads := s.payloader.Payload(1100, frame)
	for i, payload := range payloads {
		s.sequence++
		raw, err := (&rtp.Packet{Payload: payload, Header: rtp.Header{
			Version: 2, SSRC: s.ssrc, PayloadType: s.payloadType, SequenceNumber: s.sequence, Marker: i == len(payloads)-1,
			Timestamp: uint32(now.Sub(start) * s.clock / time.Second),
		}}).Marshal()
		check(t, err)
		to.RTP(now, raw)
	}
}

// record returns the growing files of a part that begins at a time, and the time of its end.
func (p part) record(t *testing.T, began time.Time) (video, others []byte, now time.Time) {
	write := func(out compose.Output) { video, others = append(video, out.WebM...), append(others, out.Tracks...) }
	c, err := compose.New(compose.Config{Start: began})
	check(t, err)
	now = began
	voice, sound := &source{ssrc: 1, payloadType: 111, clock: 48000, payloader: &codecs.OpusPayloader{}}, tone(t)
	c.SetSource(now, voice.ssrc, compose.Source{Name: "0000000a-a0"})
	videos := map[int]*source{}
	for _, s := range p {
		var name room.SourceName
		if s.role != actor.Nobody {
			name = room.SourceName(fmt.Sprintf("%08d-v0", s.role))
			if videos[s.role] == nil {
				videos[s.role] = &source{ssrc: uint32(10 + s.role), payloadType: s.codec.payloadType, clock: 90000, payloader: s.codec.payloader()}
			}
			c.SetSource(now, videos[s.role].ssrc, compose.Source{Name: name, Screen: s.role == actor.Screen})
		}
		c.SetStage(now, name)
		frames, sent := s.encode(t), 0
		for at := time.Duration(0); at < s.length; at, now = at+time.Millisecond, now.Add(time.Millisecond) {
			if sent < len(frames) && at >= time.Duration(sent)*time.Second/time.Duration(s.rate) {
				videos[s.role].send(t, c, now, frames[sent])
				sent++
			}
			if at%webm.AudioFrame == 0 {
				voice.send(t, c, now, sound[int(at/webm.AudioFrame)%len(sound)])
			}
			if at%(100*time.Millisecond) == 0 {
				write(c.Tick(now))
			}
		}
	}
	write(c.Close(now))
	return video, others, now
}

func section(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

// store records the parts, a minute apart, and makes one finished copy of them.
func store(t *testing.T, parts []part) (video, others []byte) {
	var videos, allOthers []*io.SectionReader
	ended := start
	for _, p := range parts {
		video, others, ended = p.record(t, ended.Add(time.Minute))
		videos, allOthers = append(videos, section(video)), append(allOthers, section(others))
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "stored.webm"))
	check(t, err)
	defer func() { check(t, file.Close()) }()
	if len(parts) == 1 {
		_, err = file.Write(video)
		check(t, err)
		_, err = webm.Finish(file, int64(len(video)))
		check(t, err)
	} else {
		_, spans, err := webm.Join(file, videos)
		check(t, err)
		var joined bytes.Buffer
		check(t, tracks.Join(&joined, allOthers, spans))
		others = joined.Bytes()
	}
	video, err = os.ReadFile(file.Name())
	check(t, err)
	return video, others
}

// make returns the path of the file that a node with ffmpeg would serve, which it makes in a folder unless it is there.
func (m meeting) make(t *testing.T, folder string, kind render.Kind) string {
	path := filepath.Join(folder, m.name+"."+string(kind))
	if _, err := os.Stat(path); err == nil {
		return path
	}
	video, others := store(t, m.parts)
	src := render.Source{Video: section(video), Tracks: section(others)}
	summary, err := tracks.Summarize(src.Tracks)
	check(t, err)
	switch {
	case kind == render.WebM && !summary.Foreign():
		check(t, os.WriteFile(path, video, 0o600))
	case kind == render.WebM && m.copied == kind:
		check(t, render.CopyAV1(t.Context(), src, path))
	default:
		check(t, render.Exporter{Tool: ffmpeg.New(ffmpeg.Config{Path: need(t, "ffmpeg")})}.Export(t.Context(), kind, src, path))
	}
	return path
}
