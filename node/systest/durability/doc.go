// Package durability is a seeded model test of stored data. It treats the real program as a black box, so it runs
// against any release. It needs root on linux/amd64, and stays in network and mount namespaces of its own.
//
// A seed plays a few episodes on one node, and on three. An episode mixes writes with one kind of fault, and ends when
// all nodes serve and agree. The seed fixes the choices, but not the timing.
//
// # The model
//
// A fact is something that a client can read, such as a room's title or whether a link works. Each write adds a
// version, and a confirmed write rules out the earlier ones:
//
//   - A node never answers with a version before one that it has confirmed, or had at the end of an episode.
//   - At the end of an episode, all nodes have one version, which is not before the last confirmed one.
//   - A node refuses only during a fault. After damage, its doctor or its last words say so.
//
// Earlier versions count again only when the operator has restored a backup, or has accepted a loss that was reported
// after every copy was damaged. What the backup has, or any table before its damage, must still be there. An audit
// entry has one copy, so it may go with its folder, or after a fault of that disk which the search reports.
//
// A peer may settle damage without the operator. A write that no peer had is then excused if the doctor warns, unless
// it has withdrawn a right.
//
// A new kind of stored data gets a function in writes_test.go.
package durability
