package settings

import (
	"errors"
	"testing"
)

func TestVerdict(t *testing.T) {
	silence := errors.New("no answer")
	bare, configured := censusNode{Name: "m"}, censusNode{Name: "m", Rank: 2, HasLogin: true}
	waiting := func(name string, keys int, seedsAnswer bool) []censusNode {
		return []censusNode{{Name: name, IsMember: true, Synced: true, Waits: true, SeedsAnswer: seedsAnswer, Rank: keys}}
	}
	for name, c := range map[string]struct {
		census
		want verdict
	}{
		"a peer has sent them":           {census{Peers: []censusNode{{Synced: true}}, HasVersion: true, SeedErr: silence}, followCluster},
		"half of the table has come":     {census{Peers: []censusNode{{IsMember: true}}, HasVersion: true}, keepWaiting},
		"half of it, and nobody answers": {census{Self: configured, IsSeed: true, HasVersion: true}, keepWaiting},
		"silence":                        {census{Self: configured, SeedErr: silence}, keepWaiting},
		"only itself":                    {census{Self: bare, IsSeed: true}, foundCluster},
		"itself and silence":             {census{Self: censusNode{Rank: 1}, IsSeed: true, SeedErr: silence}, keepWaiting},
		"itself with login, and silence": {census{Self: configured, IsSeed: true, SeedErr: silence}, foundCluster},
		"a better one of the same":       {census{Self: configured, IsSeed: true, Peers: waiting("a", 2, true)}, keepWaiting},
		"a peer fails to send them":      {census{Self: configured, IsSeed: true, Peers: []censusNode{{IsMember: true}}}, keepWaiting},
		"a peer waits for its own seed":  {census{Self: configured, Peers: waiting("z", 0, false)}, keepWaiting},
		"the lowest name":                {census{Self: bare, Peers: waiting("z", 0, true)}, foundCluster},
		"not the lowest name":            {census{Self: bare, Peers: waiting("a", 0, true)}, keepWaiting},
		"more settings":                  {census{Self: configured, Peers: waiting("a", 1, true)}, foundCluster},
		"fewer settings":                 {census{Self: bare, Peers: waiting("z", 1, true)}, keepWaiting},
	} {
		if got, reason := c.Verdict(); got != c.want || (got == keepWaiting) != (reason != nil) {
			t.Errorf("%s: got %d (%v), want %d", name, got, reason, c.want)
		}
	}
}
