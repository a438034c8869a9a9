//go:build long

package conference

import (
	"maps"
	"slices"
	"testing"
)

func TestScaleIngress(t *testing.T) {
	var regions []string
	for _, region := range []string{"eu", "us", "west", "ap", "au"} {
		regions = append(regions, slices.Repeat([]string{region}, 5)...)
	}
	inWAN(t, regions, func(t *testing.T, w *wan) {
		a := startAllHands(w)
		a.wantOneCopyPerRegion()
		for kind, layer := range map[string]int{"video": 2, "the speaker's audio": wanAudio} {
			direct, backups := a.crossings(layer)
			t.Logf("figure: copies of %s for each region: %v, and through backups: %v", kind, direct, backups)
		}
		for i, how := range slices.Sorted(maps.Keys(ingressLosses)) {
			node := 5 * (i + 1)
			t.Logf("figure: the ingress of %s %s: viewers freeze for %v", regions[node], how, a.loseIngress(how, node))
		}
	})
}
