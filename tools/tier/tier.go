// Package tier supports the tests of make long: it tells a test whether it was built for that tier, checks measurements against
// regression limits and goals, and reports inconclusive ones.
//
// A test that belongs to that tier as a whole has the build tag long. [Long] is for a test that runs in every tier and also has a
// limit on wall-clock speed, which only an idle machine can meet.
package tier

var long bool

// Long reports whether the build tag long is set.
func Long() bool { return long }
