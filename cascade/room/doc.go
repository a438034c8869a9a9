// Package room replicates a room among the nodes that hold it ([Replica]). It also defines the types that every part of
// a node uses for a room: its participants ([EndpointID]), their media ([Source], [SourceName], [Encoding]) and which
// node serves them ([Epoch]).
//
// It is an engine package: standard library only, no clocks, no goroutines. Every package may import it.
//
// A participant is one endpoint. Its id is eight lower-case hexadecimal digits, is unique in the cluster, and is also
// the nick of its occupant. A source is one microphone, camera or screen. Its name encodes its endpoint and its kind:
//
//	478dfae7-a0   first audio source of endpoint 478dfae7
//	478dfae7-v1   second video source of endpoint 478dfae7
//
// Only the endpoint that a name begins with may announce it. SSRCs are scoped to the endpoint that sends them: two
// endpoints may use the same number.
//
// # Shards and room state
//
// No node owns a room. Its data is split in two, by the consistency that each half needs.
//
// A shard holds the occupants that one node serves. Only that node writes it, so it has no conflicts; the other nodes
// hold copies. Each [Replica.Put], [Replica.Remove] and [Replica.Say] is one operation with the next sequence number,
// and is sent to all peers at once. A shard's version is (incarnation, sequence number). The incarnation grows with
// every start, and a lower incarnation is older whatever its sequence number.
//
// The room state holds what applies to the whole room, such as the subject, affiliations, kicks and the password. One
// node at a time writes it: the sequencer. Its period in that role is a [Term], and its writes are [Commit]s, each
// identified by a [Dot]. A [Context] records which commits a replica has seen. The room state is a CRDT of multi-value
// registers: a write replaces the values that its writer had seen, and concurrent writes are kept side by side. States
// can be merged in any order and any number of times.
//
// # Fields
//
// A [Field] declares one field of the room state: its key, encoding and merge rule, whether it is a restriction, and
// the first protocol version that acts on it. Concurrent values are resolved when the field is read, by the field's
// rank and then by its [Merge] rule, for which the highest dot is the latest write. The core fields are declared in
// corefields.go. Room modules (signaling/module) declare the others, among them the password and members-only, and a
// [Schema] collects them. A key that no field declares is replicated by [SetWins] and restricts nothing.
//
// A field with Combine makes one value of concurrent ones instead, so that neither is lost. A node answers a commit of a
// Confirmed field with a digest, from which the sequencer learns that the write would survive its death
// ([Replica.Confirmed]).
//
// # Messages
//
//	Digest    the sender's versions of its own shard and of the receiver's, and its context. It is sent on contact (a new
//	          peer, LinkUp), every 2 s to each reachable peer, and in reply to a digest whose sender has more, at most
//	          every 200 ms. What a digest shows to be missing is sent at once, and not again for a second. A peer with the
//	          same context gets only its checksum, because a context grows with each change of the sequencer. With
//	          more than 16 peers, the room state is sent only when a second digest lacks the same commit, or with occupants.
//	Ops       consecutive operations. Those that a peer missed come from a log of 256 operations and 1 MiB.
//	Snapshot  the whole shard, when the log does not reach back far enough, in chunks of 240 KiB. It is applied with the
//	          last chunk.
//	Commit    a write. It is applied if all its dependencies are present; otherwise a digest requests the room state.
//	State     the whole room state, in chunks of 240 KiB.
//	End       the sender leaves the room. Without a version it means that the sender does not know the room. A node sends
//	          that in reply to a digest for a room that it does not hold, so that peers notice a restart at once.
//
// The sender's name comes from its certificate. Ops, Snapshot and End always concern the sender's shard, and a Commit
// one of the sender's terms. A message is rejected as a whole if it exceeds a limit (see validate.go), is stamped more
// than [Drift] ahead of the clock, or announces another endpoint's sources. A State is trusted from any node that holds
// the room: a malicious member can change the room state, as it could by becoming the sequencer. Messages from one node
// must arrive in the order in which they were sent; they may be lost when the link fails.
//
// A node becomes a peer when the directory lists it ([Replica.SetPeers]) or when it sends a message. It remains one
// until it sends End, or has been neither listed nor heard from for 90 s. If a peer's digest shows a version of the
// local shard that is newer than the actual one, this node has restarted with a slower clock. It then raises its
// incarnation above that version and resends its shard.
//
// # Followers
//
// A [Follower] is a read-only copy at a node that may have to take the room over. It is no peer: it has no shard, is never
// the sequencer, confirms no write and sends no state, so nothing that it has missed can come back with it. It sends
// [Follow] to each holder on contact, when it notices a gap, and every 20 s. The holder sends what is missing and a
// [Summary], and then its operations and commits for 90 s. It repeats the summary 200 ms after its room state, its peers
// or its followers have changed. A follower's meeting yields to any other once no reachable holder has occupants in it.
// [Replica.Inherit] starts a replica with the copy, and the other followers follow that replica too.
//
// # The merged view
//
// Of all records of one endpoint in all shards, the one with the highest epoch is visible; other participants do not
// notice when it takes over. A stale record with a lower epoch does not become visible later either, up to a minute
// after the occupant has left. A peer that still has such a record of a departed occupant is told so ([Stale]), and
// again at each of its digests. Between equal epochs at two nodes the earlier join wins, then the lower node name, and
// the other node gets [Evict].
//
// When a peer is unreachable, or reachable but silent for 6 s, its occupants stay for the grace period (60 s). Then
// they vanish with the cause Gone, and the copy of its shard is dropped. They appear again when the peer is heard from
// again. Occupants whom a restarted node no longer has, and those removed with the cause Moved, also stay for the grace
// period, until another node has them. Every other change is reported at once. Each [Appeared] is followed by at most
// one [Vanished], and the occupant's messages are delivered between the two.
//
// A kick ([FieldKick]) at once hides, at every node, the occupancies that joined up to its time. The serving node then
// removes the occupant. The sequencer deletes a kick from the room state after 10 minutes.
//
// # Restrictions
//
// Each occupant records the context that it was admitted under. A commit that writes a restriction, such as a password,
// carries the versions of all shards that its writer knew, including those of nodes that have since become unreachable.
// Occupants in those versions predate the restriction and stay. When a restriction arrives at a
// node that did not know of it, the node emits a [Readmit], which names the field, for every local occupant who neither
// was admitted under it nor predates it. When a restriction replaces another that a node is not known to have received,
// the commit carries that node's version from the earlier restriction. An occupant who moves in from another node is
// checked for the restrictions that it has not passed there, according to the copy of that node's shard or to the list
// that moves with the occupant ([Replica.PassedRestrictions]).
//
// A peer that lacks the state of a restricted room gets it before the shard, so that it removes whoever may not be
// there before it shows them any occupant.
//
// # Meetings
//
// A room state belongs to one meeting. Two contexts belong to the same meeting if they have a commit in common, and so
// does an occupant by the context that it was admitted under. Occupants of another meeting are hidden, and its commits
// are ignored. Of two meetings whose states meet, one replaces the other ([MeetingChanged]). The first of these rules
// that applies says which stays:
//
//  1. one that somebody attends, over a vacant one ([Config].Vacant);
//  2. of two vacant ones, an idle one ([FieldIdle]), and the later one if neither is idle;
//  3. of two that were just restored, the later one, unless only that one is provisional ([Restoration]);
//  4. the one that began first.
//
// A node that has just created the room waits up to a second for the states of all its peers, and so yields only once.
//
// # After a restart
//
// When all nodes of a room stop, its state survives in saved copies ([Replica.Save]). [Replica.Restore] treats such a
// copy as if it came from the other side of a partition: it replaces a newly created meeting, and merges with its own.
// Copies can therefore arrive in any order and at any node, and an outdated one changes nothing. Writes since the
// restart are undone when a newer copy names other moderators.
// A copy holds 48 KiB; of a larger state, the Expendable fields are left out first.
//
// # Electing the sequencer
//
// The sequencer is the node of the highest term, as long as that node holds the room, is reachable and is not silent.
// Otherwise it is the first node in an order that all nodes compute alike; that node begins a term at once and records
// it in the room state. An unreachable sequencer keeps its role for 1.5 s: media is rerouted after a tenth of that
// time, but a short stall must not change the sequencer. A node can also take the role from a live sequencer
// ([Replica.TakeOver]).
//
// A term begins after every time that its node has seen, so terms increase. A node writes only in the last term that it
// knows, and only if its current replica began that term, so each term has one writer. The two sides of a partition
// have two sequencers; when the partition heals, the one with the higher term continues.
//
// A context distinguishes 64 terms. The sequencer merges further terms into one when they are more than an hour old.
package room
