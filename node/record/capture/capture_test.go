package capture

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

func (r *rig) join(id room.EndpointID, name string, videos ...room.VideoType) *sfu.Remote {
	o := room.Occupant{Endpoint: id, Presence: []byte(`<nick xmlns="http://jabber.org/protocol/nick">` + name + "</nick>")}
	for i, kind := range videos {
		source := room.SourceName(fmt.Sprintf("%s-v%d", id, i))
		o.Sources = append(o.Sources, room.Source{Name: source, VideoType: kind, Encodings: []room.Encoding{{SSRC: uint32(i + 1)}}})
	}
	r.Replica.Put(r.now, o)
	media := r.SFU.JoinRemote(r.now, id, r)
	r.ApplySFU(r.now, r.SFU.SetSources(r.now, id, o.Sources))
	r.tick(0)
	return media
}

func (r *rig) written(kinds ...timeline.Kind) []timeline.Event {
	events, err := timeline.Parse(bytes.NewReader(r.timeline))
	r.equal("error", err, nil)
	return slices.DeleteFunc(events, func(e timeline.Event) bool { return !slices.Contains(kinds, e.Kind) })
}

func TestOnlyAFileGetsCamerasBesideTheStage(t *testing.T) {
	for mode, tile := range map[recording.Mode][]int{recording.File: {180}, recording.Stream: nil} {
		run(t, nodeB, func(r *rig) {
			r.service.Cameras = func() int { return 2 }
			r.assign(mode, "1", self)
			r.join(ada, "Ada", room.Camera)
			r.join(bob, "Bob", room.Camera)
			r.join("00000003", "Cy", room.Camera)
			r.equal("cameras", [][]int{r.heights[ada+"-v0"], r.heights[bob+"-v0"], r.heights["00000003-v0"]}, [][]int{{720}, tile, nil})
			r.join("00000004", "Di", room.Desktop, room.Camera)
			r.equal("the presenter's videos", [][]int{r.heights["00000004-v0"], r.heights["00000004-v1"]}, [][]int{{2160}, tile})
			r.join("00000005", "Ed", room.Desktop, room.Camera)
			r.equal("the former presenter's camera", r.heights["00000004-v1"], tile)
		})
	}
}

func TestTimelineSaysWhoCameSpokeAndLeft(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.assign(recording.File, "1", self)
		r.Speaker = bob
		r.join(ada, "Ada")
		r.join(bob, "Bob")
		r.join(ada, "Lovelace")
		r.Replica.Remove(r.now, room.Removal{Endpoint: ada})
		r.tick(0)
		r.Stop(r.now)
		r.wantOutputs("close 1, open 1")
		r.equal("timeline", r.written(timeline.Joined, timeline.Spoke, timeline.Renamed, timeline.Left), []timeline.Event{
			{Kind: timeline.Joined, Participant: ada, Name: "Ada"},
			{Kind: timeline.Joined, Participant: bob, Name: "Bob"},
			{Kind: timeline.Spoke, Participant: bob, Name: "Bob"},
			{Kind: timeline.Renamed, Participant: ada, Name: "Lovelace"},
			{Kind: timeline.Left, Participant: ada, Name: "Lovelace"},
		})
	})
}

func TestFileShowsTheStage(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.assign(recording.File, "1", self)
		media := r.join(ada, "Ada", room.Desktop)
		for n := range byte(5) {
			keyframe := append([]byte{0x80, 0x80 | 100, 0, n, 0, 0, 35 * n, 0, 0, 0, 0, 1, 0x10}, vp8.Card(320, 180)...)
			media.RTP(nodeB, ada+"-v0", 0, keyframe, r.now)
			time.Sleep(100 * ms)
			r.tick(100 * ms)
			r.ApplySFU(r.now, r.SFU.Tick(r.now))
		}
		r.Stop(r.now)
		r.wantOutputs("close 1, open 1")
		shown := r.written(timeline.Shown)
		last := shown[len(shown)-1]
		r.equal("participant and screen", []any{last.Participant, last.Screen}, []any{ada, true})
	})
}

func (r *rig) startWithCaptions() {
	r.set(captions.Field.Set(captions.Switch{On: true, Since: 1}))
	r.assign(recording.File, "1", self)
	r.wantOutputs("open 1")
}

func TestFileWaitsFifteenSecondsForItsLastWords(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.startWithCaptions()
		start := time.Now()
		say := func(id string, at time.Time) {
			r.Caption(r.now, caption.Caption{ID: id, Text: "draft", Start: at, End: at, Interim: true})
			r.Caption(r.now, caption.Caption{ID: id, Speaker: ada, Name: "Ada", Language: "en", Text: id, Start: at, End: at.Add(10 * ms)})
		}
		say("first", start)
		r.Caption(r.now, caption.Caption{ID: "sealed", Text: "sealed", Start: start, End: start, Sealed: true})
		r.stopFile()
		r.tick(time.Second)
		r.equal("capturing, receivers and holding", []any{r.IsCapturing(), len(r.Receivers), r.IsHolding()}, []any{false, 0, true})
		r.tick(14999 * ms)
		say("last", start)
		say("off the record", start.Add(10*time.Second))
		r.wantOutputs("")
		r.tick(ms)
		r.wantOutputs("end 1")
		var got []string
		for _, e := range r.written(timeline.Said) {
			got = append(got, fmt.Sprintf("%s %s %s %v: %s", e.Participant, e.Name, e.Speech.Language, e.Speech.Length, e.Speech.Text))
		}
		r.equal("captions", got, []string{ada + " Ada en 10ms: first", ada + " Ada en 10ms: last"})
		r.equal("holding", r.IsHolding(), false)
	})
}

func TestWhichPartsWaitForCaptions(t *testing.T) {
	for name, c := range map[string]struct {
		paused       bool
		change       func(*rig)
		first, later string
	}{
		"pause":               {true, func(*rig) {}, "open 1", "close 1"},
		"pause, other region": {true, func(r *rig) { r.forbidden = true }, "close 1, close 1, open 1", ""},
		"pause, empty room":   {true, (*rig).empty, "end 1, end 1, open 1", ""},
		"empty room":          {false, (*rig).empty, "end 1", ""},
		"isolated":            {false, func(r *rig) { r.isolatedFor = time.Hour }, "close 1", ""},
		"next recording":      {false, func(r *rig) { r.assign(recording.File, "2", nodeB) }, "", "end 1"},
		"stream": {false, func(r *rig) {
			r.assign(recording.Stream, "2", self)
			r.assign(recording.Stream, "3", nodeB)
		}, "close stream, stream to key", ""},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, nodeB, func(r *rig) {
				r.startWithCaptions()
				r.pause(c.paused)
				r.tick(0)
				c.change(r)
				r.tick(0)
				r.wantOutputs(c.first)
				r.tick(15 * time.Second)
				r.wantOutputs(c.later)
			})
		})
	}
}
