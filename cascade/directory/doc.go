// Package directory tracks which nodes hold a room. Its types are engines: time is an argument, and frames to send and
// events to report are returned as a list of effects.
//
// # Servers
//
// Every room has three directory servers: the first three live members in the order of [Rank], which is rendezvous
// hashing of the room's name. No coordinator assigns them, and a member that joins or leaves affects only the rooms
// that it serves. Members whose views briefly differ use different sets of servers, but those sets mostly overlap. The
// servers and holders of a room that is bound to regions are members in those regions ([Client.Restrict]).
//
// [Rank] is part of the protocol and must not change. The score of a node is
//
//	mix(FNV-1a(key) xor mix(FNV-1a(node)))
//
// where FNV-1a is the 64-bit variant and mix is one step of splitmix64: its increment, then its finaliser. The highest
// score ranks first, and ties are broken by name.
//
// # Leases
//
// A node that holds a room has a 30 s lease at each of the three servers, and renews it every 10 s. A server records a
// lease only for the peer that sent it. When the set of servers changes, the holder immediately acquires leases at the
// new servers and then releases those at the former ones. A server sends the list of holders to all holders of a room
// whenever the list changes, and to a single holder at each of its renewals. Whatever frames are lost, all holders
// therefore know each other one renewal after the network has recovered. Nothing is persisted, and a lease that is not
// renewed expires. A server forgets a room with its last lease, but no sooner than 75 s after the end of a lease that
// was not released: the sessions of that holder can still resume, and need the room's restrictions.
//
// A lease carries the incarnation of its holder's shard of the room. A server ignores a lease or release as stale if
// its incarnation is lower than that of the stored lease.
//
// A lease also carries a copy of the room state in three cases: when the state has changed since
// the last copy, at most once a second unless it is urgent; when the server or the link to it is new;
// and once a minute regardless. A server stores one copy per room, the last that it received, and treats it as opaque.
// The copy is for the next node that opens the room: that node must know the room's restrictions even when all current
// holders are unreachable. The answer to a renewal names the checksum of the copy that it brought.
//
// In a room on many nodes, only the first eight live holders by name send changes of the state. Above 16 holders, a
// server gathers changes of the list for 250 ms.
//
// # Claims
//
// A node that does not hold a room queries the three servers before it admits anybody. There are three answers:
//
//	Exists   a server names a live holder, or all live servers have answered and one of them has the room's state
//	Absent   no live server knows the room, no server is stalled, and this node is not cut off
//	Unknown  anything else, for as long as it lasts. The caller decides how long it waits
//
// A node is cut off while it is joining the cluster, while it hears fewer than half of the members, and for a room whose
// three servers among all members are dead.
//
// Heartbeats can declare a member dead within 80 ms, so at first it counts as stalled ([Membership]). If a room has no
// live holder, Exists names the stalled ones, and the caller waits for them.
//
// # Merging the lists
//
// A holder considers another node a holder of the room while that node is alive and is on the list of at least one
// server. A list is valid until the same server sends the next one, and for at most 30 s. The lists of former servers
// stay valid for just as long, so a change of servers never removes a node that still holds the room.
//
// # Limits
//
// A [Service] stores leases for at most 100,000 rooms, with at most 512 holders per room, 20,000 leases per peer and
// 128 MiB of room state in total. It refuses anything beyond that with [ErrFull], which is not the sender's fault. All
// other errors from Handle are the sender's fault, and the driver counts them. A lease lasts at most a minute, whatever
// TTL it requests.
package directory
