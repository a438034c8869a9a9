package standby

import (
	"testing"
	"time"
)

func TestMayHaveUnseenSuccessor(t *testing.T) {
	for name, c := range map[string]struct {
		holder, third time.Duration // of silence
		want          bool
	}{
		"only the holder is lost":       {time.Second, 0, false},
		"another member is lost too":    {time.Second, time.Second, true},
		"the holder has just been lost": {maxPause - 1, time.Minute, false},
	} {
		members := []Member{{Name: nodeA, Since: c.holder}, {Name: nodeB, Alive: true}, {Name: nodeC, Alive: c.third == 0, Since: c.third}}
		if got := MayHaveUnseenSuccessor(nodeA, members); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
