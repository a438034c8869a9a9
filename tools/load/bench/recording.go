package bench

import (
	"context"
	"fmt"

	"github.com/atoll-mesh/atoll/tools/load/actor"
	"github.com/atoll-mesh/atoll/tools/load/recorded"
)

// maxRecordingCost is the CPU time that recording may add, as a multiple of that of the unrecorded meetings.
const maxRecordingCost = 5

func recordingScenario() Scenario {
	return Scenario{Name: "recordings-20", Senders: actor.People, Encodings: 1, Nodes: 1, Recordings: 20}
}

func (b Bench) measureRecording(ctx context.Context, s Scenario) (recorded.Cost, error) {
	clips, err := actor.Encode(ctx)
	if err != nil {
		return recorded.Cost{}, err
	}
	cost, err := recorded.Measure(ctx, b.Node, clips, s.Recordings)
	if err == nil {
		_, _ = fmt.Fprintf(b.Out, "%-22s %v\n", s.Name, cost)
	}
	return cost, err
}
