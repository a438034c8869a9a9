package census

import (
	"errors"
	"testing"
)

func TestVerdict(t *testing.T) {
	silence := errors.New("no answer")
	bare, configured := Node{Name: "m"}, Node{Name: "m", Rank: 2, HasLogin: true}
	waiting := func(name string, keys int, seedsAnswer bool) []Node {
		return []Node{{Name: name, IsMember: true, Synced: true, Waits: true, SeedsAnswer: seedsAnswer, Rank: keys}}
	}
	for name, c := range map[string]struct {
		Census
		want Verdict
	}{
		"a peer has sent them":           {Census{Peers: []Node{{Synced: true}}, HasVersion: true, SeedErr: silence}, Follow},
		"half of the table has come":     {Census{Peers: []Node{{IsMember: true}}, HasVersion: true}, Wait},
		"half of it, and nobody answers": {Census{Self: configured, IsSeed: true, HasVersion: true}, Wait},
		"silence":                        {Census{Self: configured, SeedErr: silence}, Wait},
		"only itself":                    {Census{Self: bare, IsSeed: true}, Found},
		"itself and silence":             {Census{Self: Node{Rank: 1}, IsSeed: true, SeedErr: silence}, Wait},
		"itself with login, and silence": {Census{Self: configured, IsSeed: true, SeedErr: silence}, Found},
		"a peer fails to send them":      {Census{Self: configured, IsSeed: true, Peers: []Node{{IsMember: true}}}, Wait},
		"a peer waits for its own seed":  {Census{Self: configured, Peers: waiting("z", 0, false)}, Wait},
		"the lowest name":                {Census{Self: bare, Peers: waiting("z", 0, true)}, Found},
		"not the lowest name":            {Census{Self: bare, Peers: waiting("a", 0, true)}, Wait},
		"more settings":                  {Census{Self: configured, Peers: waiting("a", 1, true)}, Found},
		"fewer settings":                 {Census{Self: bare, Peers: waiting("z", 1, true)}, Wait},
	} {
		if got, reason := c.Verdict(); got != c.want || (got == Wait) != (reason != nil) {
			t.Errorf("%s: got %d (%v), want %d", name, got, reason, c.want)
		}
	}
}
