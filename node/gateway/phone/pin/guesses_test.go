package pin

import (
	"strconv"
	"testing"
	"time"
)

func TestGuessesAreLimitedByNumberAndByTrunk(t *testing.T) {
	var g Guesses
	now := time.Unix(1_800_000_000, 0)
	allowed := func(trunk string, number func(int) string) (n int) {
		for i := range 1000 {
			if g.Take(now, trunk, number(i)) {
				n++
			}
		}
		return n
	}
	same := func(number string) func(int) string { return func(int) string { return number } }
	for range 1000 {
		if !g.Take(now, "a", "1") {
			t.Fatal("right PINs count as guesses")
		}
		g.Return("a", "1")
	}
	one, forged, withheld := allowed("a", same("+49")), allowed("a", strconv.Itoa), allowed("b", same(""))
	if one != 10 || forged != 90 || withheld != 50 {
		t.Errorf("one number has %d guesses, forged numbers %d more, and withheld ones at another trunk %d", one, forged, withheld)
	}
	for range 60 {
		now = now.Add(time.Second)
		allowed("b", same(""))
	}
	if others := allowed("b", strconv.Itoa); others < 50 {
		t.Errorf("a withheld number leaves %d guesses to the other callers of its trunk", others)
	}
	if one, forged := allowed("a", same("+49")), allowed("a", strconv.Itoa); one != 1 || forged != 29 {
		t.Errorf("a minute later: %d and %d", one, forged)
	}
	if g.Take(now.Add(time.Hour), "a", ""); len(g.paidUntil) != 2 {
		t.Errorf("%d guessers are remembered", len(g.paidUntil))
	}
}
