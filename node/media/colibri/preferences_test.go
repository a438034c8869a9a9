package colibri

import (
	"math"
	"testing"

	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// TestAssumedBandwidth: the value persists until the client sends another or -1, and survives a hand-over.
func TestAssumedBandwidth(t *testing.T) {
	merge := func(w *Preferences, text []byte) int {
		m, err := bridge.Decode(text)
		if err != nil {
			t.Fatal(err)
		}
		w.Merge(m.(bridge.ReceiverVideoConstraints))
		return w.Constraints().MaxBitrate
	}
	var w Preferences
	for _, step := range []struct {
		field string
		want  int
	}{
		{`"lastN":1`, 0},
		{`"assumedBandwidthBps":500000`, 500_000},
		{`"lastN":2`, 500_000},
		{`"assumedBandwidthBps":0`, 1},
		{`"assumedBandwidthBps":1e12`, math.MaxInt32},
		{`"assumedBandwidthBps":-1`, 0},
	} {
		here := merge(&w, []byte(`{"colibriClass":"ReceiverVideoConstraints",`+step.field+`}`))
		if moved := merge(new(Preferences), w.Constraints().Raw); here != step.want || moved != step.want {
			t.Errorf("%s: %d, after a hand-over %d, want %d", step.field, here, moved, step.want)
		}
	}
}
