// Package release describes the released versions of Atoll for tests: the last one, beside which a node must run, and
// the data that each has written, which a node must open.
package release

// Last is the commit of the last release, the Makefile's RELEASE.
const Last = "8234c7bc"

// Program is where make builds the last release, relative to the repository's root.
const Program = "bin/atoll-" + Last
