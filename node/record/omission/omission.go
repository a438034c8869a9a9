// Package omission is the part of a conference that finds what recordings leave out, so that the node can tell those who
// may record, also before a recording starts (signaling/module). It is an engine.
//
// Left out are the occupants who encrypt, and those in breakout rooms.
// An encoder's H.264, and its AV1 beside other video, is kept, but needs ffmpeg to appear in the file.
// Any node may serve that file, so each node judges by whether it has ffmpeg itself.
package omission

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/stage"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// surveyInterval keeps a wave of joins from costing a survey each.
const surveyInterval = time.Second

// Omissions follows one room.
type Omissions struct {
	*part.Room
	part.Base
	canConvert bool

	inputs     inputs
	isOutdated bool
	nextSurvey time.Time

	recording string            // the ID of the last file
	videos    []room.SourceName // two different ones that it has had, or fewer
}

type inputs struct {
	occupants     part.OccupantsVersion
	state         uint64
	mayBeRecorded bool
}

// New returns the part for a room. canConvert says that the node has ffmpeg.
func New(r *part.Room, canConvert bool) *Omissions {
	return &Omissions{Room: r, canConvert: canConvert}
}

func (om *Omissions) Next(time.Time) time.Time {
	if om.isOutdated {
		return om.nextSurvey
	}
	return time.Time{}
}

func (om *Omissions) Tick(now time.Time) {
	current := inputs{om.OccupantsVersion(), om.StateVersion, !om.IsBreakout && om.MUC.MayBeRecorded()}
	if current != om.inputs && (current.mayBeRecorded || om.inputs.mayBeRecorded) {
		om.isOutdated = true
	}
	om.inputs = current
	if !om.isOutdated || now.Before(om.nextSurvey) {
		return
	}
	om.isOutdated = false
	om.nextSurvey = now.Add(surveyInterval)
	var all []module.Omission
	if current.mayBeRecorded && !om.MUC.IsEncrypted() {
		all = om.survey()
	}
	om.Effects.ApplyMUC(now, om.MUC.Update(recording.SetOmissions(all)))
}

func (om *Omissions) survey() []module.Omission {
	encrypting := module.Omission{Reason: module.OmittedEncryption}
	var videos []stage.Video
	var breakout []module.Omission
	for _, m := range om.Replica.Occupants() {
		switch {
		case om.Roster.IsAway(m.Endpoint):
			breakout = []module.Omission{{Reason: recording.OmittedBreakout}}
		case muc.Encrypts(m.Presence):
			encrypting.Add(omitted(m))
		default:
			videos = stage.AppendVideos(videos, om.MUC, m.Occupant)
		}
	}
	named := []module.Omission{om.darkVideos(videos), encrypting}
	return append(slices.DeleteFunc(named, func(o module.Omission) bool { return len(o.Who) == 0 }), breakout...)
}

func omitted(m room.Member) module.Omitted {
	return module.Omitted{Nick: string(m.Endpoint), Name: muc.Occupant{Presence: m.Presence}.Name()}
}

func (om *Omissions) darkVideos(videos []stage.Video) module.Omission {
	dark := module.Omission{Reason: recording.OmittedCodec}
	if om.canConvert {
		return dark
	}
	isMixed := om.countVideos(videos) > 1
	for _, v := range videos {
		if v.Encoder == "" {
			continue
		}
		m, _ := om.Replica.Occupant(v.Name.Endpoint())
		switch codec := om.codecOf(m, v.Name); {
		case codec == 0:
			om.isOutdated = true
		case codec == sfu.H264, codec != sfu.VP8 && isMixed:
			dark.Add(omitted(m))
		}
	}
	return dark
}

// countVideos counts up to two of the present videos and those that the running file has had.
func (om *Omissions) countVideos(videos []stage.Video) int {
	if file := recording.Current(om.Replica, recording.File); !file.IsActive() || file.ID != om.recording {
		om.recording = file.ID
		om.videos = nil
	}
	for _, v := range videos {
		if len(om.videos) < 2 && !slices.Contains(om.videos, v.Name) {
			om.videos = append(om.videos, v.Name)
		}
	}
	return len(om.videos)
}

// codecOf returns 0 if it is not known yet.
func (om *Omissions) codecOf(encoder room.Member, name room.SourceName) sfu.Codec {
	if codec := announcedCodec(encoder.Presence); codec != 0 {
		return codec
	}
	return om.SFU.VideoStatus(name).Codec
}
