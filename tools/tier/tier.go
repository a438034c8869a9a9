// Package tier assigns tests to tiers, checks measurements against regression limits and goals, and reports inconclusive ones.
//
// [Sim] moves a test from make test to make sim. A test that belongs to make long as a whole has the build tag long. [Long] is for a
// test that runs in every tier and also has a limit on wall-clock speed, which only an idle machine can meet. [Pick] is for one that
// repeats its check more often there.
package tier

var long bool

// Long reports whether the build tag long is set.
func Long() bool { return long }

// Pick returns a number of seeds, a size or a duration: quick in make test and make sim, and full in make long.
func Pick[T any](quick, full T) T {
	if long {
		return full
	}
	return quick
}
