// Package tier tells a test whether it was built for make long.
//
// A test that belongs to that tier as a whole has the build tag long. This package is for a test that runs in every tier and also
// has a bar on wall-clock speed, which only a quiet machine can meet.
package tier

var long bool

// Long reports whether the build tag long is set.
func Long() bool { return long }
