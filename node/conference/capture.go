package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/media/stage"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	cameraHeight = 720
	screenHeight = 2160
)

// capture is a recorder's place in the SFU: a receiver that gets the stage and the microphones.
type capture struct {
	room     *recordings
	id       string
	endpoint room.EndpointID // no participant can have it
	recorder *record.Recorder
	receiver *sfu.Participant

	stage    stage.Stage
	received []room.SourceName
	excluded []room.SourceName
	names    map[room.EndpointID]string // of those who are recorded
	speaker  room.EndpointID

	version  room.ShardVersion // of the local occupants at the last update
	outdated bool
}

func (rs *recordings) startCapture(now time.Time, r *recording) {
	c := &capture{room: rs, id: r.ID, endpoint: room.EndpointID("recorder-" + r.mode), outdated: true}
	c.recorder = rs.cfg.Recorder.Start(record.Job{ID: r.ID, Room: rs.jid, StreamID: r.StreamID})
	c.receiver = rs.sfu.JoinLocal(now, c.endpoint, c.recorder)
	c.recorder.OnKeyframeRequest(func(ssrc uint32) {
		defer rs.supervisor.contain()
		c.receiver.RTCP(packet.AppendPLI(nil, 0, ssrc), time.Now())
	})
	r.capture = c
	rs.log.Info("recording the room", "recording", r.ID, "mode", r.mode)
}

// stopCapture ends this node's part. With ended, the recording is over at all nodes.
func (rs *recordings) stopCapture(now time.Time, r *recording, ended bool) {
	c := r.capture
	r.capture = nil
	c.recorder.Stop(ended)
	rs.effects.applySFU(now, rs.sfu.Leave(now, c.endpoint))
}

func (c *capture) tick(now time.Time) {
	if version := c.room.replica.Version(); c.outdated || version != c.version || isDue(c.stage.Next(), now) {
		c.outdated, c.version = false, version
		c.update(now)
	}
	c.receiver.Tick(now)
}

// update follows the occupants and the speaker.
func (c *capture) update(now time.Time) {
	rs := c.room
	recorded, excluded := splitOccupants(rs.replica, rs.roster, rs.peers, wire.RecordingVersion)
	if !slices.Equal(excluded, c.excluded) || c.names == nil {
		c.excluded = excluded
		rs.effects.applySFU(now, rs.sfu.SetAudioSubscription(now, c.endpoint, sfu.AudioSubscription{Exclude: excluded}))
	}
	c.noteChanges(recorded)

	before := c.stage.Current()
	c.stage.Update(now, recorded, rs.speaker)
	if c.stage.Current() != before {
		c.recorder.SetStage(c.stage.Current())
	}
	if received := c.stage.Received(); !slices.Equal(received, c.received) {
		c.received = received
		rs.effects.applySFU(now, rs.sfu.SetConstraints(now, c.endpoint, stageConstraints(received, recorded)))
	}
}

// splitOccupants leaves out whose node is too old to tell them of a recording or broadcast, and whose media is
// encrypted end to end, which would be loud noise.
func splitOccupants(replica *room.Replica, roster *roster, peers *peers, minVersion int) (recorded []room.Occupant, excluded []room.SourceName) {
	for _, m := range replica.Occupants() {
		switch isTold := roster.local[m.Endpoint] != nil || peers.version(m.Node) >= minVersion; {
		case !isTold || muc.Encrypts(m.Presence):
			for _, s := range m.Sources {
				excluded = append(excluded, s.Name)
			}
		case !roster.isAway(m.Endpoint):
			recorded = append(recorded, m.Occupant)
		}
	}
	return recorded, excluded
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
	if name, isRecorded := names[c.room.speaker]; isRecorded && c.room.speaker != c.speaker {
		c.speaker = c.room.speaker
		note(timeline.Spoke, c.speaker, name)
	}
}

func stageConstraints(received []room.SourceName, occupants []room.Occupant) sfu.Constraints {
	heights := make(map[room.SourceName]int, len(received))
	for _, o := range occupants {
		for _, s := range o.Sources {
			if !slices.Contains(received, s.Name) {
				continue
			}
			heights[s.Name] = cameraHeight
			if s.VideoType == room.Desktop {
				heights[s.Name] = screenHeight
			}
		}
	}
	return sfu.Constraints{LastN: 2, OnStage: received, Heights: heights}
}

func (c *capture) mapped(slots []sfu.Mapping) {
	for _, s := range slots {
		c.recorder.SetSource(s.SSRC, s.Source, s.VideoType == room.Desktop)
	}
}
