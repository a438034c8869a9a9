// Package route decides which way media takes between nodes. It is an engine: no sockets, no clocks; one goroutine uses a
// value at a time.
//
// # Links
//
// A node has one [Table]. It holds the node's own links as they are measured ([Table.Set]) and what others say of theirs
// ([Table.Learn], frames wire.LinkState). A link is up when frames can be sent over it and its heartbeats come: whoever
// calls Set waits for both.
//
// A node tells its links to all that it has an up link to: every 2 s, and at once when one or its media connection went up or down or its minimum
// RTT changed by more than 10 % (and 1 ms), though never sooner than 100 ms after the time before. Sequence numbers are at
// least the clock in milliseconds, so that a node goes on above where it was before a restart. What a node said is forgotten when
// it has not said it again for 10 s, and when the own link to it is down for 5 s; a link that comes up begins anew.
//
// # Frames
//
// A control frame takes the direct link whenever that is up, else the allowed relay of the least cost ([Table.Via]):
//
//	half the round trip of each of the two links
//	+ 1 ms for each link
//	+ loss of each link x twice its round trip
//
// Costs are noisy. Relays of one target stand in an order that is kept: one goes before another only when it is better by
// more than 5 ms and more than 5 %. The order is the same for all rooms; each takes the first relay that it is allowed.
//
// # Routes
//
// The subscriber chooses the [Route] of each origin's sources, with one [Planner] per room:
//
//	route    path                             Subscribe goes to   rank
//	direct   origin, subscriber               the origin          0
//	relay    origin, holder, subscriber       the holder          1
//	transit  origin, other node, subscriber   the origin          1
//	ingress  origin, ingress, subscriber      the ingress         2
//
// A holder is a node at which the room has participants. A relay shares its own copy of the source; a transit node only forwards
// datagrams. An ingress may use a detour (relay or transit) itself and then tells its leaves (wire.Routed), so the longest path has
// four nodes. No path has two detours: one captures 96 % of what more could save.
//
// A node serves a route only while all its own subscriptions of that source have a lower rank. That excludes loops, whatever
// the nodes believe of each other. A node that serves keeps to a low rank as long as it has such a route, and ends what it serves
// when it has none. A leaf that is asked to relay refuses, subscribes directly, and accepts a later attempt. A subscriber that is
// refused uses its next route meanwhile: ingress, detour, direct. While nodes disagree, a region therefore gets a second copy.
//
// # Ingress
//
// The ingress of a region is the holder there with the highest hash of (origin, node, room); draining nodes come last. All
// sources of one origin share it, which keeps the number of links with fast heartbeats low. The next holder in that order is
// its successor. A node counts only holders with its own region name whose link is up and has a minimum RTT of at most 40 ms;
// it stops counting one above 55 ms or 10 % loss. No ingress is used near the origin, by nodes without a region, or in a room with
// a holder of wire version 4 or below.
//
// # Detours
//
// The cost of a path is half the minimum RTT and 1 ms for each link, plus 30 ms for each percent by which the sum of the links' loss
// exceeds 6 %. The minimum RTT leaves queuing delay out; the carrier repairs less loss than that. A link's loss is that of its worse
// direction. A node that would not get the source from the origin anyway adds 15 ms, a draining one 1 s.
//
//	leave the direct link   at once when it is down
//	                        when a detour saves 25 ms and a quarter of the cost for 3 s
//	return to it            when it costs at most 10 ms more and loses at most 4 % (or no more than the detour), for the hold time
//	                        at once when no detour is left, or the detour has become lossy and much worse
//	change the third node   at once when it fails; when another saves 25 ms and a quarter for 10 s
//
// The hold time is 2 s after a cut and 10 s otherwise. It doubles when the link is left again within 30 s, up to 30 s and 5 min.
//
// # Backups
//
// For every direct and ingress subscription the subscriber names a third node (wire.Backup). When the upstream sees the link
// fail, it replays the last RTT and 120 ms through that node and goes on sending there, without waiting for the subscriber. The
// dominant speaker's audio always takes both. The third node holds no subscription, and its links keep slow heartbeats but for 5 s of
// warm-up. [Network.Backup] picks no node that the packets pass before or after this hop, and prefers a third region. A detour has
// no backup.
//
// # Subscriptions
//
// A room at a node has one [Pulls], the asking side, and one [Serving], the side that is asked:
//
//	subscriber                        upstream (origin or relay)
//	Subscribe{Sub, Source, Path} ──▶
//	                             ◀── Subscribed{Sub, Code}       0: media follows under Sub
//	Update{Sub, Heights}         ──▶                             more at once, less after 2 s
//	                             ◀── Subscribed{Sub, Code}       not 0, at any time: it is over
//	Unsubscribe{Sub}             ──▶                             5 s after nobody wants it; at once when the source ends
//
// Sub is chosen by the subscriber, once for each subscription of the whole node: connections are shared by rooms, and media
// says only Sub. Media may come before the answer. A refusal, and silence for 2 s, is followed by another attempt after
// 500 ms, doubling to 5 s, or at once when the way has changed. Subscriptions end with the control connection that they were made over.
// A transit subscription needs none: its Subscribe is repeated every 2 s, and it ends 10 s after the last.
//
// Of video all heights are told that somebody behind the subscriber wants: each encoding that one of them needs comes over the link, once. A
// subscriber that speaks a version before 4 tells the greatest alone, and gets one encoding at a time.
//
// A source has one upstream. When the way changes, the new upstream is asked first, and the old one sends on until 500 ms after
// the first packet of the new one, or for 2 s (a muted source sends none). While the new one refuses, the old one stays. When
// there is no way at all, the subscription stays where it is: the link may have missed a few heartbeats only, and
// whoever takes it away says PeerGone.
//
// Both sides of a make-before-break are the same node in every switch among direct and transit routes, and when a source has moved to
// another origin behind a relay. Such a switch has no overlap: a peer that has two subscriptions for one source gets its packets once,
// under the newer. The old subscription only takes the packets that are still under way.
//
// Relayed frames overtake those that wait on a cut link. The upstream therefore refuses a Subscribe for 10 s after its Unsubscribe, and
// the subscriber answers the acceptance of an unknown Sub with Unsubscribe.
package route
