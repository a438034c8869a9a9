//go:build !race

package conference

// underRace is true with the race detector, which slows everything down.
const underRace = false
