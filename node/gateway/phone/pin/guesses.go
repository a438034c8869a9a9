package pin

import (
	"maps"
	"time"
)

// Wrong PINs in a row, and the time after which one more may be tried. At the rate of a trunk, somebody who forges numbers needs half a year to
// hit one of 1,000 running meetings.
var (
	perTrunk  = limit{100, 2 * time.Second}
	perNumber = limit{10, time.Minute}
	withheld  = limit{50, 4 * time.Second} // for all such calls together
)

type limit struct {
	burst    int
	interval time.Duration
}

// Guesses limits the PINs that are tried in vain, for each trunk and for each number, so that one caller cannot use up a trunk's allowance.
// The zero value is ready for use. The limit of the trunks bounds its size.
type Guesses struct {
	paidUntil map[guesser]time.Time
}

type guesser struct {
	trunk, number string
	isTrunk       bool
}

func limits(trunk, number string) map[guesser]limit {
	own := perNumber
	if number == "" {
		own = withheld
	}
	return map[guesser]limit{{trunk: trunk, number: number}: own, {trunk: trunk, isTrunk: true}: perTrunk}
}

// Take reports whether a PIN may be tried, and counts it as wrong if so.
func (g *Guesses) Take(now time.Time, trunk, number string) bool {
	if g.paidUntil == nil {
		g.paidUntil = make(map[guesser]time.Time)
	}
	maps.DeleteFunc(g.paidUntil, func(_ guesser, until time.Time) bool { return !until.After(now) })
	all := limits(trunk, number)
	for who, l := range all {
		if g.paidUntil[who].Sub(now) > time.Duration(l.burst-1)*l.interval {
			return false
		}
	}
	for who, l := range all {
		if _, owes := g.paidUntil[who]; !owes {
			g.paidUntil[who] = now
		}
		g.paidUntil[who] = g.paidUntil[who].Add(l.interval)
	}
	return true
}

// Return takes back a PIN that has turned out to be right.
func (g *Guesses) Return(trunk, number string) {
	for who, l := range limits(trunk, number) {
		if until, owes := g.paidUntil[who]; owes {
			g.paidUntil[who] = until.Add(-l.interval)
		}
	}
}
