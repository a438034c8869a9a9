// Package standby lets a client resume its session at any node. It decides which node keeps a backup record of a
// session, what is stored and for how long, and which nodes to query for it. It is an engine package: time is an
// argument, and session values are opaque bytes.
//
// # Placement
//
// A resume token begins with the name of the node that issued it. The token's address, which is everything before its
// secret, stays the same for the life of the session, wherever the session moves. The node that serves the session, its
// holder, pushes a record to one standby. When a session moves, its previous holder remembers the destination ([Redirects]).
//
// The sessions of a meeting share their standby. The holder chooses it ([Placement]) among the members that are alive,
// do not drain and may carry the room. It takes, in this order:
//
//  1. those that are not full, if there are any;
//  2. those whose round trip is at most 1.5 times the shortest plus 10 ms;
//  3. those with a load of at most 80 %, if there are any;
//  4. the first in the meeting's [Order] that has not much more than its share of the holder's meetings ([Shares]).
//
// Every change costs the client an ICE restart, so a standby stays until it drains, may no longer carry the room, or
// has counted as dead for 500 ms ([Member.Present]). It is worth replacing ([Placement.Better]) if it is full, or if
// its round trip exceeds twice that of another node plus 20 ms. That node must have been alive for 5 s, and have a load of
// at most 80 %.
//
// # Records
//
// A [Store] holds the records that other nodes push, in memory only. A record is stored completely or not at all, and
// a later record from the same holder replaces it. The store acknowledges with a checksum of what it has stored. The
// holder sends each further value as a delta against the last ([Replicator]), without waiting. It sends the full value
// if the standby refuses a delta, because it has lost or lent the record, or has confirmed nothing for 3 s.
//
// Values may begin with a shared [Prefix], which the holder hashes and compares once for all of them. The store
// rewrites and hashes a value only from its first changed byte on. Neither shows in the frames.
//
// A record is deleted
//
//   - when its holder asks for that, or empties it by a delta;
//   - when the node that it was lent to confirms the adoption, or another node has adopted the session of its dead holder;
//   - when its holder is alive but has not refreshed it for twice [RefreshInterval];
//   - 90 s after its last refresh, by which time the client has given up.
//
// In every case its bytes are overwritten. Storage is limited per holder and in total. A record that exceeds a limit is
// refused, and its session then does not survive a failure of its holder.
//
// # Off-site copies
//
// A standby in the holder's region fails with that region. The holder then also keeps a copy at a near node of another
// region ([Placement.Offsite]), by the same frames inside wire.Offsite and under limits of the same size. The copy has
// no keys and no media state, so it reserves no SRTP indices and changes only with signalling. A search asks its node
// last. That node redirects to the holder and then to the standby, and only without both treats the copy as a record
// ([OffsiteStore.Promote]). The client keeps its place in the room, and gets a new media session.
//
// # Reserved SRTP indices
//
// A node that revives a record continues with the same keys, from the record's ceilings on (session.Ceilings). The holder
// may be alive beyond a partition, so it stays below the ceilings of every record that it has sent ([Reservations]),
// until one of two things shows that the record is not in use:
//
//   - The standby acknowledges a delta that has replaced or emptied it.
//   - The record has expired, and the client's media and signalling both reach the holder more than 2 s later. A client
//     that has resumed since the record may have left a revived transport elsewhere, so the holder also waits for the
//     30 s that such a transport lasts.
//
// A record expires when its standby no longer lends its keys: 20 s after it was sent or acknowledged, when that standby
// has acknowledged a later full value, or when it has left the cluster. Time alone releases nothing.
//
// A holder cannot tell when an unacknowledged record arrived. It relies on the erasure that follows on the same link.
// A transport has at most 256 reservations; further records wait.
//
// # Search
//
// A node at which a client wants to resume queries these nodes, one at a time ([Search]): itself; the node named in the
// token; and each node that a response redirects to. A query takes the session or the record that it finds.
//
// When the last of those is dead or does not have the session, and the searching node has no record itself, it probes
// many nodes at once, which takes nothing: first those in its own region and the issuer's, and all others when those
// have no lead or 200 ms have passed. It queries the nodes that have the session or its record. A node that only
// remembers where the session went comes last.
//
// Each query lists the nodes that are known to be dead or not to have the session. A node is queried again only if that
// list has grown, since its response may then differ: a standby whose record has a live holder redirects to that
// holder, unless the holder is on the list. Each query also carries the token. A node that has the session or its
// record compares the secret in constant time before it reveals anything more, and a wrong secret ends the search.
//
// A node that is slow, or has only just missed its heartbeats, is waited for, because its silence does not mean that it lacks the session.
package standby
