package colibri

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// TestConnectionStats: stock clients read the bandwidth estimate, and take a small one for a poor connection.
func TestConnectionStats(t *testing.T) {
	for _, c := range []struct {
		status sfu.DownlinkStatus
		want   string
	}{
		{sfu.DownlinkStatus{}, `{"colibriClass":"ConnectionStats","estimatedDownlinkBandwidth":20000000}`},
		{
			sfu.DownlinkStatus{Estimate: 300_000, Reduced: []room.SourceName{"00000001-v0"}, Suspended: []room.SourceName{"00000002-v0"}},
			`{"colibriClass":"ConnectionStats","estimatedDownlinkBandwidth":300000,"reducedSources":["00000001-v0"],"suspendedSources":["00000002-v0"]}`,
		},
	} {
		if got := string(bridge.Encode(ConnectionStats(c.status))); got != c.want {
			t.Errorf("%s, want %s", got, c.want)
		}
	}
}
