// Package route selects the paths that media and control frames take between nodes. It is an engine package: it has no
// sockets and no clocks, and its types are not safe for concurrent use.
//
// # Link state
//
// Each node has one [Table]. It holds the measurements of the node's own links ([Table.Set]) and the link state that
// other nodes announce ([Table.Learn], [Table.LearnChanges]). A link is up while heartbeats flow in both directions.
//
// A node sends its whole table (wire.LinkState) once on each control connection, and then only the rows that have
// changed (wire.LinkChanges). The lane is reliable and ordered, so nothing is repeated.
//
//	a link or its media connection goes up or down,   at once, in one frame every 100 ms
//	or a member comes or goes
//	the minimum RTT moves by 10 % and 5 ms,           likewise, while the budget lasts
//	under media the smoothed RTT by 50 % and 25 ms,
//	or loss by a tenth and 1 point (3 below 3 %)
//	any other change                                  16 rows every 2 s, or every 150 ms x peers if that is longer,
//	                                                  while the budget lasts
//
// Above 16 peers, a link without media that is new or goes up or down waits 6 ms per peer for further ones. However
// such links flap, they cost at most 170 frames a second.
//
// The budget is 1,000 rows a second over all recipients, about 180 kbit/s at any size of cluster, and can be saved up
// for 8 s. The largest changes go first, and those of a link on which media flows count eightfold.
//
// A peer's link state is kept until 5 s after its control connection has ended, and gives routes only while the link to
// that peer is up. With a peer of version 18, whole tables are exchanged instead, at each change and every 2 s, and
// expire after 10 s. Their sequence numbers are never below the clock in milliseconds.
//
// # Control frames
//
// A control frame takes the direct link whenever that is up, and otherwise the permitted relay with the lowest cost
// ([Table.Via]):
//
//	half the RTT of each of the two links
//	+ 1 ms for each link
//	+ loss rate of each link x twice its RTT
//
// Costs are noisy, so the relays for a target are ranked with hysteresis: one overtakes another only when it is cheaper
// by more than both 5 ms and 5 %. All rooms share the ranking, and each uses the first relay that it is permitted to
// use.
//
// # Routes
//
// The subscriber chooses the [Route] for each origin's sources, with one [Planner] per room:
//
//	route    path                             Subscribe goes to   rank
//	direct   origin, subscriber               the origin          0
//	relay    origin, holder, subscriber       the holder          1
//	transit  origin, other node, subscriber   the origin          1
//	ingress  origin, ingress, subscriber      the ingress         2
//
// A holder is a node at which the room has receivers. A relay serves its own copy of the source, whereas a transit
// node only forwards datagrams. An ingress may itself use a detour (relay or transit), and then informs its
// subscribers, the leaves (wire.Routed). The longest path therefore has four nodes. No path has two detours, because
// one achieves 96 % of the possible saving.
//
// A node serves a route only while all its own subscriptions to that source have a lower rank. This prevents loops even
// when the nodes' views disagree. A serving node stays on a low-ranked route as long as it has one, and ends the
// subscriptions that it serves when it has none. A leaf that is asked to relay refuses, subscribes directly, and
// accepts a later attempt. Meanwhile the refused subscriber uses its next route, in the order ingress, detour, direct.
// While nodes disagree, a region therefore receives a second copy.
//
// # Ingress
//
// The ingress of a region is the holder in that region with the highest hash of (origin, node, room); draining nodes
// rank last. All sources of one origin share an ingress, which keeps the number of links with fast heartbeats low. The
// next holder in that order is the successor. A node considers only holders in its own region whose link is up and has
// a minimum RTT of at most 40 ms, and stops considering one above 55 ms or 10 % loss. No ingress is used near the
// origin, or by nodes without a region.
//
// A node whose receivers are no participants is known as a holder only in its own region (wire.Receiving). It ranks
// after the nodes with participants, so those elect the same ingress whether or not they know of it.
//
// # Detours
//
// The cost of a path is half the minimum RTT plus 1 ms for each link, plus 30 ms for each percentage point by which the
// sum of the links' loss rates exceeds 6 %. The minimum RTT excludes queuing delay, and the carrier repairs loss below
// that threshold. A link's loss rate is that of its worse direction. A third node adds 15 ms if it would not otherwise
// receive the source from the origin, and 1 s if it is draining.
//
//	leave the direct link   immediately when it is down
//	                        when a detour has saved 25 ms and a quarter of the cost for 3 s
//	return to it            when, for the hold time, it has cost at most 10 ms more and lost at most 4 %
//	                        (or no more than the detour)
//	                        immediately when no detour is left, or the detour has become lossy and much worse
//	change the third node   immediately when it fails
//	                        when another has saved 25 ms and a quarter of the cost for 10 s
//
// The hold time is 2 s after an outage and 10 s otherwise. It doubles when the link is abandoned again within 30 s, up
// to 30 s and 5 min respectively.
//
// # Backups
//
// For every direct and ingress subscription, the subscriber names a third node as a backup (wire.Backup). When the
// upstream detects a link failure, it replays the packets of the last RTT plus 120 ms through the backup and continues
// sending there, without waiting for the subscriber. The dominant speaker's audio always takes both paths. The backup
// node holds no subscription, and its links keep slow heartbeats except during 5 s of warm-up. [Planner.Backup] never
// picks a node that the packets pass before or after this hop, and prefers a node in a third region. A detour has no
// backup.
//
// While a direct link or a backup works and its loss is repaired, the search for a better third node pauses for 25 ms
// per node of the cluster, so that a room costs the same at any size.
//
// # Subscriptions
//
// At each node, a room has one [Subscriptions], the subscribing side, and one [Serving], the upstream side:
//
//	subscriber                        upstream (origin or relay)
//	Subscribe{Sub, Source, Path} ──▶
//	                             ◀── Subscribed{Sub, Code}       0: accepted, media follows under Sub
//	Update{Sub, Heights}         ──▶                             added heights at once, removed ones after 2 s
//	                             ◀── Subscribed{Sub, Code}       not 0, at any time: the subscription has ended
//	Unsubscribe{Sub}             ──▶                             after 5 s without demand; at once when the source ends
//
// Sub is the subscription ID. The subscriber chooses it to be unique across the whole node, because rooms share
// connections and media packets carry only Sub. Media may arrive before the response. After a refusal, or 2 s without a
// response, the subscriber retries with a back-off that doubles from 500 ms to 5 s, or immediately if the route has
// changed. Subscriptions end with the control connection over which they were made. A transit subscription does not
// depend on one: its Subscribe is repeated every 2 s, and it expires 10 s after the last.
//
// For video, the subscriber lists every height that a receiver behind it wants. Each encoding that one of those heights
// needs crosses the link once.
//
// A source has one upstream, and route changes are make-before-break. The subscriber first subscribes at the new
// upstream. The old one keeps sending until 500 ms after the first packet from the new one, or for 2 s if none arrives
// (a muted source sends no packets). The old subscription stays for as long as the new upstream refuses. It also stays
// when there is no route at all, because the link may only have missed a few heartbeats; if the link does close, the
// caller reports that with [Subscriptions.PeerGone].
//
// The old and the new upstream are the same node in every switch among direct and transit routes, and when a source has
// moved to another origin behind a relay. Such a switch has no overlap: a peer with two subscriptions to one source
// receives each packet once, under the newer subscription. The old subscription only receives the packets that are
// still in flight.
//
// Relayed frames can overtake frames that are queued on a failed link. The upstream therefore refuses a Subscribe that
// arrives within 10 s after its Unsubscribe, and the subscriber answers the acceptance of an unknown Sub with
// Unsubscribe.
package route
