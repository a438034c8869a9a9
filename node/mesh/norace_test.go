//go:build !race

package mesh

// underRace is set when the race detector slows everything down.
const underRace = false
