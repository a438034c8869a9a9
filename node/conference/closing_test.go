package conference

import (
	"testing"
	"time"
)

// Three of six nodes hold a meeting. Its end takes one broadcast, and two repeats by each receiver.
func TestOneHolderReportsTheEnd(t *testing.T) {
	for name, end := range map[string]func([]*client){
		"ended": func(all []*client) { all[0].tell("endconference", `<end_conference/>`) },
		"left": func(all []*client) {
			for _, one := range all {
				wait(300 * time.Millisecond)
				one.leave()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 1, 6, func(t *testing.T, c *cluster) {
				check := func(after time.Duration, want uint64) {
					t.Helper()
					wait(after)
					var frames uint64
					for _, n := range c.nodes {
						frames += n.mesh.CheckpointFrames()
					}
					if frames != want {
						t.Errorf("%d frames after %v, want %d", frames, after, want)
					}
				}
				all := []*client{c.at(0), c.at(1), c.at(2)}
				check(5*time.Second, 0)
				end(all)
				check(200*time.Millisecond, 5)
				check(5*time.Second, 15)
			})
		})
	}
}
