package bench

import (
	"bytes"
	"runtime/pprof"
	"strings"
	"testing"
)

// A goroutine profile has the format of a CPU profile, and its content is known.
func TestCountSamples(t *testing.T) {
	var profile bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&profile, 0); err != nil {
		t.Fatal(err)
	}
	matched, total, err := countSamples(profile.Bytes(), func(f string) bool { return strings.HasSuffix(f, "bench.TestCountSamples") })
	if err != nil || matched != 1 || total < 2 {
		t.Errorf("%d of %d goroutines run this test: %v", matched, total, err)
	}
	if _, _, err := countSamples(profile.Bytes()[:profile.Len()/2], isStandbyCode); err == nil {
		t.Error("half a profile was accepted")
	}
}

func TestStandbyVerdict(t *testing.T) {
	for _, c := range []struct {
		standby uint64
		records int
		want    string
	}{{64, 450, ""}, {66, 450, "MISSED"}, {0, 450, "INCONCLUSIVE"}, {10, 300, "INCONCLUSIVE"}} {
		cost := &StandbyCost{Scenario: standbyScenario(), Samples: 1000, StandbySamples: c.standby, Records: c.records}
		got := ""
		if err := cost.verdict().Err(); err != nil {
			got, _, _ = strings.Cut(err.Error(), " ")
		}
		if got != c.want {
			t.Errorf("%d samples of 1000 with %d records: %q, want %q", c.standby, c.records, got, c.want)
		}
	}
}
