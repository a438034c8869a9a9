package bench

import (
	"context"
	"fmt"

	"github.com/atoll-mesh/atoll/tools/load/actor"
	"github.com/atoll-mesh/atoll/tools/load/recording"
)

func recordingScenario() Scenario {
	return Scenario{Name: "recordings-20", Senders: actor.People, Encodings: 1, Nodes: 1, Recordings: 20}
}

// RecordingCost is the outcome of a scenario with [Scenario.Recordings].
type RecordingCost struct {
	Name string `json:"name"`
	recording.Cost
}

func (b Bench) measureRecording(ctx context.Context, s Scenario) (RecordingCost, error) {
	clips, err := actor.Encode(ctx)
	if err != nil {
		return RecordingCost{}, err
	}
	cost, err := recording.Measure(ctx, b.Node, clips, s.Recordings)
	if err == nil {
		_, _ = fmt.Fprintf(b.Out, "%-22s %v\n", s.Name, cost)
	}
	return RecordingCost{s.Name, cost}, err
}
