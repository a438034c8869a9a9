package stage

import (
	"cmp"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// maxSpeakers is how many recent speakers are remembered.
const maxSpeakers = 16

// Video is a camera or a screen that is turned on.
type Video struct {
	room.Source
	// Encoder is the name of the encoder that sends it, "" for a participant.
	Encoder string
}

// ranking orders the videos of a room by how much they belong on stage.
type ranking struct {
	screens  []room.SourceName // the latest first
	speakers []room.EndpointID // the latest first
}

// rank sorts videos that are in the order of joining, the best first.
func (r *ranking) rank(videos []Video, speaker room.EndpointID, choice module.StageChoice) {
	r.remember(videos, speaker)
	chosen := findChosen(videos, choice)
	place := func(v Video) (group, index int) {
		switch spoke := slices.Index(r.speakers, v.Name.Endpoint()); {
		case v.Name == chosen:
			return 0, 0
		case v.VideoType == room.Desktop:
			return 1, slices.Index(r.screens, v.Name)
		case spoke >= 0:
			return 2, spoke
		case v.Encoder != "":
			return 3, 0
		}
		return 4, 0
	}
	slices.SortStableFunc(videos, func(a, b Video) int {
		groupA, indexA := place(a)
		groupB, indexB := place(b)
		return cmp.Or(groupA-groupB, indexA-indexB)
	})
}

func (r *ranking) remember(videos []Video, speaker room.EndpointID) {
	var shared []room.SourceName
	for _, v := range videos {
		if v.VideoType != room.Desktop {
			continue
		}
		shared = append(shared, v.Name)
		if !slices.Contains(r.screens, v.Name) {
			r.screens = slices.Insert(r.screens, 0, v.Name)
		}
	}
	r.screens = slices.DeleteFunc(r.screens, func(name room.SourceName) bool { return !slices.Contains(shared, name) })
	if speaker != "" {
		others := slices.DeleteFunc(r.speakers, func(id room.EndpointID) bool { return id == speaker })
		r.speakers = slices.Insert(others[:min(len(others), maxSpeakers-1)], 0, speaker)
	}
}

// findChosen falls back on the name of an encoder, which gets another source whenever it connects.
func findChosen(videos []Video, choice module.StageChoice) (chosen room.SourceName) {
	for _, v := range videos {
		if v.Name == choice.Source {
			return v.Name
		}
		if v.Encoder != "" && v.Encoder == choice.Encoder {
			chosen = v.Name
		}
	}
	return chosen
}
