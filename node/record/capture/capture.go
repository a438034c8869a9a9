package capture

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/stage"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// capture feeds one recorder from the room's SFU.
type capture struct {
	room     *part.Room
	id       string
	endpoint room.EndpointID
	recorder *record.Recorder
	receiver *stage.Receiver

	shown      room.SourceName
	received   []room.SourceName
	cameras    []room.SourceName // beside the stage
	maxCameras int
	names      map[room.EndpointID]string // of those who are recorded
	speaker    room.EndpointID
}

func (rs *Recordings) startCapture(now time.Time, r *modeState) {
	c := &capture{room: rs.Room, id: r.ID, endpoint: room.EndpointID("recorder-" + r.mode)}
	if r.mode == recording.File && rs.service.Cameras != nil {
		c.maxCameras = rs.service.Cameras()
	}
	c.recorder = rs.service.Start(record.Job{ID: r.ID, Room: rs.JID, StreamID: r.StreamID, Stream: rs.streamOptions(now, r)})
	c.receiver = stage.Join(now, rs.Room, c.recorder, stage.ReceiverConfig{
		Endpoint: c.endpoint, Mapped: c.mapped, Changed: c.update,
	})
	c.recorder.OnKeyframeRequest(func(ssrc uint32) {
		defer rs.Contain()
		c.receiver.Media.RTCP(packet.AppendPLI(nil, 0, ssrc), time.Now())
	})
	r.capture = c
	rs.Log.Info("recording the room", "recording", r.ID, "mode", r.mode)
}

// stopCapture ends this node's part. With ended, the recording is over at all nodes.
func (r *modeState) stopCapture(now time.Time, ended bool) {
	c := r.capture
	r.capture = nil
	c.recorder.Stop(ended)
	c.receiver.Leave(now)
}

func (c *capture) update(now time.Time, recorded []room.Occupant) {
	c.noteChanges(recorded)
	if current := c.receiver.Current(); current != c.shown {
		c.shown = current
		c.recorder.SetStage(current)
	}
	received, cameras := c.receiver.Received(), chooseCameras(c.maxCameras, c.cameras, recorded, c.shown, c.room.Speaker)
	if !slices.Equal(received, c.received) || !slices.Equal(cameras, c.cameras) {
		c.received = received
		c.cameras = cameras
		c.recorder.SetReceived(received)
		c.room.Effects.ApplySFU(now, c.room.SFU.SetConstraints(now, c.endpoint, constraints(received, cameras, recorded)))
	}
}

func (c *capture) noteChanges(recorded []room.Occupant) {
	note := func(kind timeline.Kind, id room.EndpointID, name string) {
		c.recorder.Note(timeline.Event{Kind: kind, Participant: string(id), Name: name})
	}
	names := make(map[room.EndpointID]string, len(recorded))
	for _, o := range recorded {
		name := muc.Occupant{Presence: o.Presence}.Name()
		names[o.Endpoint] = name
		if former, known := c.names[o.Endpoint]; !known {
			note(timeline.Joined, o.Endpoint, name)
		} else if name != former {
			note(timeline.Renamed, o.Endpoint, name)
		}
	}
	for id, name := range c.names {
		if _, stays := names[id]; !stays {
			note(timeline.Left, id, name)
		}
	}
	c.names = names
	if name, isRecorded := names[c.room.Speaker]; isRecorded && c.room.Speaker != c.speaker {
		c.speaker = c.room.Speaker
		note(timeline.Spoke, c.speaker, name)
	}
}

func constraints(received, cameras []room.SourceName, occupants []room.Occupant) sfu.Constraints {
	heights := make(map[room.SourceName]int, len(received)+len(cameras))
	for _, name := range cameras {
		heights[name] = tileHeight
	}
	for _, o := range occupants {
		for _, s := range o.Sources {
			if !slices.Contains(received, s.Name) {
				continue
			}
			heights[s.Name] = stage.CameraHeight
			if s.VideoType == room.Desktop {
				heights[s.Name] = stage.ScreenHeight
			}
		}
	}
	return sfu.Constraints{LastN: len(heights), OnStage: received, Heights: heights}
}

func (c *capture) mapped(_ room.Kind, slots []sfu.Mapping) {
	for _, s := range slots {
		c.recorder.SetSource(s.SSRC, s.Source, s.VideoType == room.Desktop)
	}
}
