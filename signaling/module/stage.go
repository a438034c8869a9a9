package module

import "github.com/atoll-mesh/atoll/cascade/room"

// StageChoice is the video that a moderator has chosen for recordings, live streams and the broadcast. It is the member
// stage of the metadata, and any text may be in it. The zero value leaves the choice to the nodes.
type StageChoice struct {
	Source room.SourceName `json:"source"`
	// Encoder is the name of the encoder that sends Source, if one does.
	Encoder string `json:"encoder"`
}

// ChosenStage returns the moderators' choice.
func ChosenStage(state room.Reader) StageChoice { return ReadMetadata[StageChoice](state, "stage") }
