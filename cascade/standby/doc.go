// Package standby lets a client resume its session at any node. It decides which node keeps a backup record of a
// session, what is stored and for how long, and which nodes to query for it. It is an engine package: time is an
// argument, and session values are opaque bytes.
//
// # Placement
//
// A resume token begins with the name of the node that issued it. The token's address, which is everything before its
// secret, stays the same for the life of the session, wherever the session moves. The node that serves the session, its
// holder, pushes a record to one standby. The standby is the first node by rendezvous hashing of the address over the
// members that are alive and not draining, excluding the holder ([Choose]). Every node can therefore compute where to
// look. When a session moves, its previous holder remembers the destination ([Redirects]).
//
// # Records
//
// A [Store] holds the records that other nodes push, in memory only. A record is stored completely or not at all, and
// a later record from the same holder replaces it. The store acknowledges with a checksum of what it has stored. As
// long as that checksum matches the value that the holder pushed last ([Replicator]), the holder sends the next value as a
// delta. If the standby does not confirm the value, because it runs an older release or has lost the record, the holder
// sends the full value.
//
// Values may begin with a shared [Prefix], which the holder hashes and compares once for all of them. The store
// rewrites and hashes a value only from its first changed byte on. Neither shows in the frames.
//
// A record is deleted
//
//   - when its holder asks for that;
//   - when the node that it was lent to confirms the adoption;
//   - when its holder is alive but has not refreshed it for twice [RefreshInterval];
//   - 90 s after its last refresh, by which time the client has given up.
//
// In every case its bytes are overwritten. Storage is limited per holder and in total. A record that exceeds a limit is
// refused, and its session then does not survive a failure of its holder.
//
// # Search
//
// A node at which a client wants to resume queries these nodes, one at a time ([Search]): itself; the node named in the
// token; each node that a response redirects to; and, when the last of those is dead or does not have the session, the
// first two standbys.
//
// Each query lists the nodes that are known to be dead or not to have the session. A node is queried again only if that
// list has grown, since its response may then differ: a standby whose record has a live holder redirects to that
// holder, unless the holder is on the list. Each query also carries the token. A node that has the session or its
// record compares the secret in constant time before it reveals anything more, and a wrong secret ends the search.
//
// A node that is slow, or has only just missed its heartbeats, is waited for, because its silence does not mean that it lacks the session.
//
// A token does not name its room. If a room is bound to regions, the standby is the highest-ranked node of its own
// region, so the search also queries the first two nodes of each such region ([View].Regions).
package standby
