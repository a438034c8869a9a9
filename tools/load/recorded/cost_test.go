package recorded

import "testing"

func TestCostLimits(t *testing.T) {
	const recordings, multiple = 20, 5
	for _, test := range []struct {
		name   string
		cost   Cost
		missed string
	}{
		{"fast processor", Cost{CoresWithout: 0.1, CoresWith: 0.84, Stored: 1}, ""},
		{"dearer on a fast processor", Cost{CoresWithout: 0.1, CoresWith: 0.86, Stored: 1}, "cores for recording"},
		{"slow processor", Cost{CoresWithout: 0.25, CoresWith: 1.49, Stored: 1}, ""},
		{"dearer on a slow processor", Cost{CoresWithout: 0.25, CoresWith: 1.51, Stored: 1}, "cores for recording"},
		{"cheap because it stores less", Cost{CoresWithout: 0.1, CoresWith: 0.2, Stored: 0.94}, "% of a camera's bytes in its file"},
		{"memory", Cost{MemoryWithout: 50e6, MemoryWith: 50e6 + recordings*(MaxMemory+1), Stored: 1}, "MB per recording"},
	} {
		test.cost.Recordings = recordings
		missed := ""
		for _, check := range test.cost.Checks(multiple) {
			if !check.OK() {
				missed += check.What
			}
		}
		if missed != test.missed {
			t.Errorf("%s: missed %q, want %q", test.name, missed, test.missed)
		}
	}
}
