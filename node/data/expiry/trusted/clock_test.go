package trusted

import (
	"math/rand/v2"
	"testing"
	"time"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

var epoch = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func unproven() *Clock { return new(New(epoch, false)) }

func proven() *Clock {
	c := unproven()
	c.Accept()
	return c
}

func (c *Clock) run(d time.Duration) *Clock {
	c.Serve(d)
	c.Advance(c.Wall.Add(d), d)
	return c
}

func (c *Clock) step(d time.Duration) *Clock {
	c.Advance(c.Wall.Add(d), 0)
	return c
}

func TestAge(t *testing.T) {
	const minute, hour = time.Minute, time.Hour
	for name, test := range map[string]struct {
		clock       *Clock
		stamp, want time.Duration
	}{
		"a reboot":               {unproven().run(minute).step(MaxDrift), 0, MaxDrift + minute},
		"a reboot each day":      {proven().step(25 * minute).run(day).step(10 * minute), 0, day + 35*minute},
		"steps that add up":      {proven().step(20 * minute).step(20 * minute).step(20 * minute), 0, 20 * minute},
		"two days ahead":         {proven().step(2 * day).run(hour), 0, hour},
		"three wrong starts":     {proven().step(year).run(hour).step(minute).step(minute), 0, 62 * minute},
		"ahead and back":         {proven().step(year).run(hour).step(minute - year), 0, 61 * minute},
		"made since the jump":    {proven().step(year).run(hour), year, hour},
		"made in the future":     {proven().step(year).run(day).step(-year).run(hour), year, hour},
		"another clock's future": {proven(), year, -year},
		"made while behind":      {proven().step(-year).run(day).step(year).run(hour), -year, hour},
		"made before that":       {proven().step(-year).run(day).step(year), -day, 2 * day},
		"behind for weeks":       {proven().step(-year).run(30 * day).step(year).run(8 * day), -year, 8 * day},
		"no memory":              {unproven().run(hour), -year, hour},
		"no memory, a week on":   {unproven().run(Probation), -year, year + Probation},
		"born ahead, a week on":  {unproven().step(-year).run(Probation), -2 * year, year + Probation},
		"born ahead, off a day":  {unproven().step(-year).run(6 * day).step(day).run(day), -2 * year, year + Probation},
		"almost a week":          {unproven().run(day).step(year).run(Probation - 1), 0, day + Probation - 1},
		"off for a year":         {unproven().run(day).step(year).run(Probation), 0, year + day + Probation},
		"a jump on probation":    {proven().step(day).run(6 * day).step(year).run(day), 0, 8 * day},
		"another wrong clock":    {proven().step(9 * year).run(6 * day).step(-year).run(day), 0, 7 * day},
	} {
		if got := test.clock.Age(epoch.Add(test.stamp)); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestNothingLooksOlderThanItIs(t *testing.T) {
	offsets := []time.Duration{0, 0, 2 * time.Hour, -2 * time.Hour, 2 * day, -2 * day, 9 * year, -60 * year}
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(1, seed))
		c, now := proven(), epoch
		made := make(map[time.Time]time.Time)
		for range 60 {
			c.Advance(now.Add(offsets[random.IntN(len(offsets))]), 0)
			ran := time.Duration(random.Int64N(int64(day)))
			now = now.Add(ran)
			made[c.run(ran).Wall] = now
			for stamp, at := range made {
				if age := c.Age(stamp); age > now.Sub(at) || c.Now().After(now) || len(c.Behind) > maxSpans {
					t.Fatalf("seed %d: age %v, in truth %v: %+v", seed, age, now.Sub(at), c)
				}
			}
		}
	}
}

func peersOf(c *Clock, all ...*Clock) (peers []Peer) {
	for _, other := range all {
		if other != c {
			peers = append(peers, Peer{Report: other.Report(), Offset: other.Wall.Sub(c.Wall)})
		}
	}
	return peers
}

func TestOnlyTheWrongClockIsRefused(t *testing.T) {
	born := func(at time.Duration, isJoining bool) *Clock { return new(New(epoch.Add(at), isJoining)) }
	for name, all := range map[string][]*Clock{ // the first is right
		"ahead":            {proven(), proven().run(day).step(year)},
		"a little ahead":   {proven(), proven().run(time.Second).step(2 * time.Minute)},
		"behind":           {proven().step(day), proven().step(-2 * time.Minute)},
		"two against one":  {proven(), proven().step(year), proven().step(year)},
		"after an outage":  {proven().step(day), proven().step(year)},
		"a newcomer":       {proven().step(day), born(year, true).run(day)},
		"slow drift":       {proven(), proven(), proven().run(time.Hour)},
		"nothing to go by": {born(0, true).run(time.Second), born(year, true)},
	} {
		for range 2 {
			for i, c := range all {
				if got := c.Compare(peersOf(c, all...)).Agrees(); got != c.Wall.Equal(all[0].Wall) {
					t.Errorf("%s: clock %d prevails: %v", name, i, got)
				}
			}
		}
		for i, c := range all {
			c.Advance(all[0].Wall, 0)
			if !c.Compare(peersOf(c, all...)).Agrees() || c.Gap() != 0 && all[0].Gap() == 0 && i == 1 {
				t.Errorf("%s: clock %d does not recover: %+v", name, i, c)
			}
		}
	}
}

func TestOnlyAWitnessEndsTheDoubt(t *testing.T) {
	newcomer := func() *Clock { return new(New(epoch.Add(year), false)) }
	for name, test := range map[string]struct {
		clock, peer *Clock
		want        time.Duration
	}{
		"it ran meanwhile":       {proven().step(year), proven().run(year), year},
		"it has jumped too":      {proven().step(year), proven().step(year), 0},
		"it is new":              {proven().step(year), newcomer(), 0},
		"it has another time":    {proven().step(year), proven(), 0},
		"it was behind":          {proven().run(year), proven().run(year).step(-year).step(year), 0},
		"a newcomer inherits":    {newcomer(), proven().run(year), year},
		"neither has any memory": {newcomer(), newcomer(), 0},
	} {
		test.clock.Compare(peersOf(test.clock, test.peer))
		if got := test.clock.Age(epoch); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
