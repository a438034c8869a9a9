//go:build long

package scale

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// Hosts end their meetings, each of which spans two regions.
func TestScaleCheckpoints(t *testing.T) {
	const meetings = 100
	runGlobe(t, 50, func(g *globe) {
		var hosts []*participant.Participant
		for i := range meetings {
			cfg := participant.Config{Room: fmt.Sprint("room", i), SignallingOnly: true, Ticket: new(string)}
			hosts = append(hosts, g.join(i, cfg))
			g.join(i+1, cfg)
		}
		time.Sleep(5 * time.Second)

		const metric = "atoll_mesh_checkpoint_frames_total"
		before := g.total(metric)
		for _, host := range hosts {
			time.Sleep(10 * time.Second / meetings)
			host.Stream().Send(`<message to="endconference.localhost" xmlns="jabber:client"><end_conference/></message>`)
		}
		time.Sleep(3 * time.Second)
		fewest := meetings
		for _, m := range g.Machines {
			fewest = min(fewest, endsOnDisk(g.T, m.Data))
		}
		tier.AtLeast("50 nodes: ends that every node has saved after 3 s", float64(fewest), meetings, meetings).Report(g.T)
		tier.AtMost("50 nodes: frames for 100 ends", g.total(metric)-before, 7500, 7500).Report(g.T)
	})
}

func endsOnDisk(t *testing.T, folder string) (ends int) {
	t.Helper()
	body, _, err := wire.Split(testfile.Read(t, filepath.Join(folder, "checkpoints")))
	if err != nil {
		t.Fatal(err)
	}
	frame, err := wire.Parse(body, wire.Version)
	if err != nil {
		t.Fatal(err)
	}
	saved, _ := frame.(wire.Checkpoints)
	for _, c := range saved.List {
		if c.Phase == wire.Ended {
			ends++
		}
	}
	return ends
}
