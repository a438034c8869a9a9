package tier

import (
	"math"
	"testing"
)

func TestOnlyTheLimitFails(t *testing.T) {
	for _, c := range []struct {
		check Check
		ok    bool
		text  string
	}{
		{AtMost("ms", 2, 5, 2), true, "ms: 2, limit 5, goal 2 reached"},
		{AtMost("ms", 5, 5, 2), true, "ms: 5, limit 5, goal 2 not reached"},
		{AtMost("ms", 5.1, 5, 2), false, "ms: 5.1, limit 5"},
		{AtMost("ms", 1, 5, 5), true, "ms: 1, limit 5"},
		{AtMost("ms", math.NaN(), 5, 2), false, "ms: NaN, limit 5"},
		{AtLeast("fps", 18, 16, 20), true, "fps: 18, limit 16, goal 20 not reached"},
		{AtLeast("fps", 15, 16, 20), false, "fps: 15, limit 16"},
	} {
		if c.check.OK() != c.ok || c.check.String() != c.text {
			t.Errorf("got %v, %q; want %v, %q", c.check.OK(), c.check, c.ok, c.text)
		}
	}
}
