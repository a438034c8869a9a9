// Package releases tests that a node opens the data of every earlier release. It contains only tests.
//
// Each folder of testdata was written by the binary of that commit, and is never written again; make fixture adds that of
// the last release. Its secrets and keys protect nothing. The tests run in virtual time, a minute after the fixture's
// nodes stopped, so nothing in it ever expires. Its addresses exist only in the simulated network.
package releases
