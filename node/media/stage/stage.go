// Package stage decides what a recording or a broadcast shows. It is an engine.
//
// The latest shared screen comes first. Otherwise the stage has the dominant speaker's camera, and nothing if that is
// off: another face would be taken for the speaker's. Until somebody has spoken, and when the speaker has left, it has
// the camera of whoever joined first.
//
// A source that leaves the stage is received for two more seconds, so that the video goes on until the keyframe of its
// successor has arrived.
package stage

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const transition = 2 * time.Second

// Stage is the stage of one recording or audience. The zero value is empty.
type Stage struct {
	current, former room.SourceName
	formerUntil     time.Time
	screens         []room.SourceName // in the order in which they were shared
}

// Update chooses among the sources of all who may be shown, which are in the order of joining.
func (s *Stage) Update(now time.Time, occupants []room.Occupant, speaker room.EndpointID) {
	var screens, cameras []room.SourceName
	speakerPresent := false
	for _, o := range occupants {
		speakerPresent = speakerPresent || o.Endpoint == speaker
		for _, source := range o.Sources {
			switch {
			case source.Name.Kind() != room.Video || source.Muted:
			case source.VideoType == room.Desktop:
				screens = append(screens, source.Name)
			default:
				cameras = append(cameras, source.Name)
			}
		}
	}
	s.screens = slices.DeleteFunc(s.screens, func(name room.SourceName) bool { return !slices.Contains(screens, name) })
	for _, name := range screens {
		if !slices.Contains(s.screens, name) {
			s.screens = append(s.screens, name)
		}
	}

	var next room.SourceName
	if n := len(s.screens); n > 0 {
		next = s.screens[n-1]
	} else if i := slices.IndexFunc(cameras, func(name room.SourceName) bool { return !speakerPresent || name.Endpoint() == speaker }); i >= 0 {
		next = cameras[i]
	}
	if next != s.current {
		s.current, s.former, s.formerUntil = next, s.current, now.Add(transition)
	}
	if !now.Before(s.formerUntil) || !slices.Contains(cameras, s.former) && !slices.Contains(screens, s.former) {
		s.former, s.formerUntil = "", time.Time{}
	}
}

// Current returns the source on stage, "" for none.
func (s *Stage) Current() room.SourceName { return s.current }

// Received returns the sources that are needed, the one on stage first.
func (s *Stage) Received() []room.SourceName {
	return slices.DeleteFunc([]room.SourceName{s.current, s.former}, func(name room.SourceName) bool { return name == "" })
}

// Next returns when Update is due although nothing has changed, or the zero time.
func (s *Stage) Next() time.Time { return s.formerUntil }
