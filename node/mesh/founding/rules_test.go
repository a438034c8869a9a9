package founding

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/member"
)

func TestWhoGivesWay(t *testing.T) {
	type other = member.Response
	early, late := of("0000000000000001-A"), of("0000000000000002-A")
	earlyTwin, lateTwin := of("0000000000000001-A-elected"), of("0000000000000002-A-elected")
	for name, c := range map[string]struct {
		own          standing
		other        other
		seed, caller outcome
	}{
		"a member":            {standing{Founding: late, Blank: true, New: true}, other{Founding: early, Misses: true}, stay, stay},
		"a single server":     {standing{Founding: early, Solitary: true}, other{Founding: late}, bring, stay},
		"a blank one":         {standing{Solitary: true, Blank: true}, other{Founding: late}, bring, yield},
		"a missed one":        {standing{Solitary: true}, other{Founding: late, Misses: true}, bring, yield},
		"missed and used":     {standing{Solitary: true, Used: true}, other{Founding: late, Misses: true}, bring, suspend},
		"it would lose login": {standing{Solitary: true, Login: true}, other{Founding: late, Misses: true}, stay, stay},
		"an earlier release":  {standing{Solitary: true}, other{Login: true}, bring, yield},
		"the older of two":    {standing{Founding: early, Solitary: true}, other{Founding: late, Joining: true}, stay, stay},
		"the younger of two":  {standing{Founding: late, Solitary: true}, other{Founding: early, Joining: true}, bring, stay},
		"the older twin":      {standing{Founding: earlyTwin, New: true}, other{Founding: lateTwin}, stay, stay},
		"the younger twin":    {standing{Founding: lateTwin, New: true}, other{Founding: earlyTwin}, yield, stay},
		"a used twin":         {standing{Founding: lateTwin, New: true, Used: true}, other{Founding: earlyTwin}, stay, stay},
		"a restarted twin":    {standing{Founding: lateTwin}, other{Founding: earlyTwin}, stay, stay},
	} {
		if seed, caller := c.own.towardsSeed(c.other), c.own.towardsCaller(c.other); seed != c.seed || caller != c.caller {
			t.Errorf("%s: got %d and %d, want %d and %d", name, seed, caller, c.seed, c.caller)
		}
	}
}
