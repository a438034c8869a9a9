// Package resume implements XEP-0198 stream resumption across nodes: it finds the session of a client that reconnects
// to a different node, and proxies its bridge channel. It is a driver: it exchanges frames with other nodes and has a
// clock; the decisions are made in cascade/standby.
//
//	stream ──Fetch──▶ ┌─────────┐ ◀──SessionQuery, Standby…────▶ mesh
//	bridge ──Open───▶ │ Service │ ◀──ChannelOpen … Closed──────▶
//	                  └─────────┘ ──Transfer, Restore──▶ [Mover]   ──Snapshot──▶ rooms
//
// # Resuming a session that is not here
//
// The search asks the session's holder, which verifies the resume token and gives the session up. A participant moves
// with its media ([Mover.Transfer]), and its ICE session stays behind until a new one is made; a client that is in no
// room moves as serialized state. If the holder is dead, its standby answers with the last record that the holder
// pushed; the record's counters and epoch are advanced, and [Mover.Restore] continues from it. All WebSockets that
// present the same token at once share one search. If two nodes ask at once, the second is redirected to the first.
//
// The standby keeps a record until the node that borrowed it confirms the adoption (wire.SessionAdopted). If the reply is lost, or the
// borrower dies or runs out of time, the record is lent again, but without its keys: the client then keeps its place in the room and gets
// a new media session. So does the client of a record that is 20 s old: its holder may be cut off, and then takes the SRTP indices back.
//
// A node that pins its sessions ([Config].PinSessions, --handover off) gives none up: the client is told that there is
// no such session, and starts a new one.
//
// # Routing a client
//
// A client that has come by the cluster's name is first routed ([Service.Route]), so that its meeting stays together.
// At most 16 neighbours are probed. The client goes to its holder or, if that is silent, to its standby. It stays where
// it is if neither is found, or if the holder has missed its media for a second.
//
// # Locating a BOSH session
//
// The requests of a BOSH session may reach any node, so the session stays at its holder. [Service.Locate] is the same
// search, but the holder only names itself. If the likely nodes do not know the session, all others are asked. If the
// holder is dead, the standby continues from its record, unless it drains: then the asking node does.
//
// # Standby records
//
// With standby enabled, the rooms are asked once a second for the records that are outdated, and they push records
// themselves when somebody joins ([Service.Pusher]). Changes are pushed to the participant's standby ([standby.Replicator]),
// usually a few hundred bytes; unchanged records are refreshed every 10 s. The client's stanzas are acknowledged only
// as far as the record that the standby has confirmed ([stream.Session.Guard]). The standby is told when the session
// ends; if it misses that, the record expires there.
//
// Each round also checks the standbys against the cluster ([standby.Placement]). One that can no longer serve is replaced
// at once, and one whose link or process is new gets the whole record. A meeting changes to a better standby at
// most once in 30 s, and at most 100 sessions a round follow. Standbys and off-site nodes (cascade/standby) keep a
// copy of the rooms of their records.
//
// A record leaves this node only once its transport stays below the record's SRTP ceilings ([standby.Reservations]). A
// holder that changes its standby erases the record first, because the acknowledgement raises those ceilings. Ceilings
// do not travel with a session, so a participant moves without its keys while an unreachable standby has a reservation
// ([Service.KeysArePinned]).
//
// An outdated record must not be revived after a newer one, because the same jump would repeat SRTP indices. A holder
// therefore tells a standby that it has left as soon as that node is reachable again. It may die before, so a node that
// revives a session tells all members that may carry the room, in one frame a round. Neither notice reaches a standby
// that is cut off. One that has lost a further member therefore lends no keys ([standby.MayHaveUnseenSuccessor]), unless
// the client has chosen its warm path ([WarmPaths]).
//
// # Pauses
//
// With fast heartbeats a node counts as dead after 80 ms. For another 500 ms it stays a standby and is sent its records,
// its channels stay open, transfers to it continue, and a BOSH session is not revived. Only a client that asks to resume
// does not wait: it has left its holder, so it gets the record at once. If the holder was only pausing, it gives way to
// the higher epoch.
//
// Records must not overflow the link that all rooms share. While its send queue is long, a record is postponed: its
// standby keeps the previous one, and a later round pushes the participant's state as it is by then.
//
// Every record lists the room's occupants. The list comes first and is encoded once per room and round
// ([standby.Prefix]), so the holder's work for one record does not depend on the size of the room.
//
// # Bridge channels
//
// The channel of a participant at another node is opened at the node that the room's replica names, else at the one in
// the URL, else at the one it is reported to have moved to. A Jitsi client keeps the URL of a node that has died, so the
// other members are asked next, one at a time and the nearest first. Each direction numbers its messages. If one is
// missing or the node becomes unreachable, the channel is closed, and the client reopens it.
//
// # Regions
//
// A participant of a room that is bound to regions has its standby in those regions. A node outside them is refused the
// session, the record and the channel.
//
// # Limits
//
// There are at most 64 outgoing transfers and 4096 channels in each direction. The callers of [Service.Fetch] limit the
// searches, and cascade/standby limits the records.
package resume
