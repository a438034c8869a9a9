// Package tickets tests that room tickets carry a meeting's state and roles through reloads, partitions, lost nodes and
// restarts of the whole cluster, and that seat tokens, stored rooms and logouts outlast them. Whole nodes run on
// tools/testcluster in virtual time. It contains only tests.
package tickets
