package compose

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/tracks"
)

// readTracks returns the layouts without their times, and the frames of each track.
func (r *rig) readTracks() (layouts []string, frames map[tracks.Track][]bitstream.Frame) {
	frames = make(map[tracks.Track][]bitstream.Frame)
	for record, err := range tracks.Read(io.NewSectionReader(bytes.NewReader(r.tracks), 0, int64(len(r.tracks))), 0) {
		if err != nil {
			r.t.Fatal(err)
		}
		if record.Data = bytes.Clone(record.Data); record.Track == 0 {
			layouts = append(layouts, fmt.Sprint(record.Layout))
		} else {
			frames[record.Track] = append(frames[record.Track], record.Frame)
		}
	}
	return layouts, frames
}

func TestStillScreenIsRepeatedToTheEnd(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	r.at(2500*milli, func() { r.show(s, true) })
	r.at(4*second, func() { s.camera.on = false })
	rec := r.finish(20 * second)
	times := slices.Clone(rec.repeats)
	for _, f := range rec.frames {
		times = append(times, f.at)
	}
	slices.Sort(times)
	for i, at := range times[4:] { // after the three frames of the opening, whose size is not known in time for more
		if at-times[i+3] > repeatInterval+20*milli {
			t.Errorf("no frame from %v to %v", times[i+3], at)
		}
	}
	if end := times[len(times)-1]; end < 20*second-60*milli {
		t.Errorf("the video ends at %v", end)
	}
	rec.wantShown(t, map[time.Duration]int{19 * second: 1})
}

func TestCamerasBesideTheStage(t *testing.T) {
	r := newRig(t)
	a, b, screen := r.join(0), r.join(0), r.join(0)
	r.show(a, false)
	r.at(second, func() {
		b.camera.on, b.needsKeyframe = true, true
		r.SetSource(r.clock(), b.camera.ssrc, Source{Name: b.name("v")})
		r.Note(r.clock(), timeline.Event{Kind: timeline.Spoke, Participant: "00000002"})
	})
	r.at(2*second, func() {
		screen.camera.on, screen.needsKeyframe = true, true
		r.SetSource(r.clock(), screen.camera.ssrc, Source{Name: "00000001-v1", Screen: true})
		r.SetStage(r.clock(), "00000001-v1")
	})
	r.at(3*second, func() { a.camera.on = false })
	rec := r.finish(7 * second)
	layouts, frames := r.readTracks()
	want := []string{"{1 vp8 0 []}", "{1 vp8 0 [1]}", "{1 vp8 0 [1 2]}", "{3 vp8 0 [1 2]}", "{3 vp8 1 [3 1 2]}", "{3 vp8 2 [3 2]}"}
	if diff := cmp.Diff(want, layouts); diff != "" {
		t.Error(diff)
	}
	onStage := len(slices.DeleteFunc(rec.frames, func(f shownFrame) bool { return f.sender != a.id }))
	if onStage+len(frames[1]) != 75 || len(frames[2]) < 140 || len(frames[3]) > 0 {
		t.Errorf("the first camera has %d frames on stage and %d beside it, the second %d, and the screen %d", onStage, len(frames[1]), len(frames[2]), len(frames[3]))
	}
}

// encode has a sender send frames in another codec, with a keyframe every second, and returns them.
func (r *rig) encode(s *sender, id bitstream.Codec, until time.Duration) *[][]byte {
	var sent [][]byte
	var h264 codecs.H264Payloader
	var av1 codecs.AV1Payloader
	r.every(r.now, frameInterval, func(n int) {
		content := bytes.Repeat([]byte{byte(1 + n%100)}, 3000)
		frame, payloadType, payload := append([]byte("\x00\x00\x00\x01\x41"), content...), uint8(107), h264.Payload
		switch key := n%25 == 0; {
		case r.now >= until:
			return
		case id == bitstream.AV1:
			frame, payloadType, payload = append([]byte("\x32\xb8\x17"), content...), 41, av1.Payload
			if key {
				frame = append([]byte("\x0a\x03abc"), frame...)
			}
		case key:
			frame = slices.Concat([]byte("\x00\x00\x00\x01\x67sps\x00\x00\x00\x01\x68pps\x00\x00\x00\x01\x65"), content, []byte("\x00\x00\x00\x01\x65"), content)
		}
		sent = append(sent, frame)
		payloads := payload(1200, frame)
		for i, p := range payloads {
			r.send(s, &s.camera, rtp.Header{PayloadType: payloadType, Timestamp: uint32(n * 3600), Marker: i == len(payloads)-1}, p)
		}
	})
	r.SetSource(r.clock(), s.camera.ssrc, Source{Name: s.name("v")})
	r.SetStage(r.clock(), s.name("v"))
	return &sent
}

func TestEncoderIsKeptAsItWasSent(t *testing.T) {
	for _, id := range []bitstream.Codec{bitstream.H264, bitstream.AV1} {
		r := newRig(t)
		r.loss, r.jitter = 0.05, 30*milli
		s := r.join(0)
		s.unreported = true
		sent := r.encode(s, id, 4*second)
		rec := r.finish(6 * second)
		layouts, frames := r.readTracks()
		var kept [][]byte
		for n, f := range frames[1] {
			if kept = append(kept, f.Data); f.Codec != id || f.Keyframe != (n%25 == 0) {
				t.Errorf("%v: frame %d is %v, as a keyframe: %t", id, n, f.Codec, f.Keyframe)
			}
		}
		if !slices.EqualFunc(kept, *sent, bytes.Equal) || layouts[0] != fmt.Sprintf("{1 %v 0 []}", id) {
			t.Errorf("%v: %d frames differ from the %d that were sent; the layouts are %v", id, len(kept), len(*sent), layouts)
		}
		rec.wantShown(t, map[time.Duration]int{3 * second: 0})
		if rec.events[len(rec.events)-1].Participant != "00000001" {
			t.Errorf("%v: the timeline is %v", id, rec.events)
		}
	}
}

func TestBrowserThatChangesToVP8NeedsNoConversion(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	s.unreported = true
	r.encode(s, bitstream.AV1, 1500*milli)
	r.at(1500*milli, func() { r.show(s, false) })
	rec := r.finish(6 * second)
	var summary tracks.Summary
	if summary.Add(r.tracks); !summary.Only(bitstream.VP8) {
		t.Errorf("the stage had %v", summary.Stage)
	}
	rec.wantShown(t, map[time.Duration]int{2 * second: 1})
}

func TestVideoFromBeforeTheStartIsLeftOut(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	s.unreported = true
	r.tamper = func(_ *sender, p *rtp.Packet) (time.Duration, bool) { // the first keyframe is 1.2 s old
		if p.PayloadType == 107 && r.now == 0 {
			p.Timestamp -= 30 * 3600
		}
		return 0, false
	}
	sent := r.encode(s, bitstream.H264, 2*second)
	r.finish(4 * second)
	if _, frames := r.readTracks(); len(frames[1]) != 25 || !bytes.Equal(frames[1][0].Data, (*sent)[25]) {
		t.Errorf("%d frames are kept", len(frames[1]))
	}
}
