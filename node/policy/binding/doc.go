// Package binding decides which nodes may carry a room that is bound to regions. It is an engine.
//
// # Rules
//
// A node's settings hold a list of [Rules]. The first rule whose pattern matches a room names the room's regions; a room that no rule
// matches is unbound. Patterns are those of the log-in rules. Patterns and room names are compared in one canonical spelling: percent-decoded,
// NFKC, lower case, without the punctuation that clients drop from a link, and with "_" for a dot in a tenant.
//
// # The cluster
//
// Every node enforces the cluster's rules as it has them, and the own rules of every node that gossip lists ([Registry]).
// Gossip carries a digest of a node's rules, and a link carries the rules themselves. Where
// several lists bind a room, the room may use only the regions that all of them name, which may be none. A node that is no member
// may carry no bound room.
//
// A [Policy] is an immutable snapshot of all this, which any goroutine may read.
package binding
