// Package liveness is the failure detector for links. It defines the heartbeats that members exchange, and derives
// reachability, RTT and loss from them. It is an engine package: it has no sockets and no clock.
//
// # Heartbeat format
//
// Every member sends one datagram to every other member once a second (the slow rate) or every 20 ms (the fast rate).
// The first byte is below 0x40, which is never the case for a QUIC packet, so both can share a port. Numbers are
// big-endian.
//
//	 0      version, 1
//	 1      flags: 1 the sender hears the receiver; 2 it requests the fast rate; 4 it sends at the fast rate;
//	        8 it wants a link (always set: nodes before wire version 19 dial on request);
//	        16 it agrees to sparse heartbeats
//	 2..11  name of the sender
//	12..21  name of the receiver
//	22..29  start time of the sender, Unix milliseconds
//	30..33  sequence number, per receiver
//	34..41  send time, microseconds: the Unix time at the sender's start plus the monotonic time since
//	42..49  echo: the send time of the last heartbeat from the receiver, by the receiver's clock; 0 if none
//	50..53  microseconds since that heartbeat arrived
//	54..57  number of heartbeats received from the receiver since it started
//	58..61  highest sequence number among them
//	62..79  fingerprints of the sender's other secrets, padded with zeros; omitted if it has only the one that signs
//	..      fields added by later versions
//	last 16 HMAC-SHA-256 of all preceding bytes, truncated, with a key derived from the cluster secret
//
// A heartbeat has at most [MaxSize] bytes. One that is malformed, is addressed to another node or does not come from a
// member is dropped ([Codec.Parse]) and leaves no state. Heartbeats are authenticated by the cluster secret, not by the
// node's key, so one member could forge those of another. That would only make a link appear alive; establishing a link
// requires the key.
//
// # Failure detection
//
// A heartbeat is accepted if its send time is later than that of all accepted before, or if it echoes a local heartbeat
// that none before it has echoed. The second rule covers nodes that restart with their clock set back. A replayed
// heartbeat is never accepted.
//
// A node hears a peer from its first heartbeat until 3 s pass without one. When this node has requested the fast rate
// and the peer sends at it, three heartbeats are required, and the timeout is
//
//	the mean interval between heartbeats + 6 mean deviations, at least 80 ms and at most 250 ms
//
// A peer that has been silent since it was asked for the fast rate times out after two RTTs plus 250 ms, so a caller
// that suspects a failure learns the answer quickly. Media from the peer also resets the timeout. A peer is [Alive]
// when both nodes hear each other. Both ends therefore detect a one-way outage at the same time, and a media sender
// needs no separate notification. When the caller ticks late, it gets a grace period of 40 ms to read pending datagrams
// before a timeout is declared, up to 16 times in a row.
//
// Both nodes send at the fast rate when either requests it. A node returns to the slow rate when neither does, or when
// it has received nothing for 30 s. It first announces the change in ten heartbeats at the fast rate. When its flags
// change, a node sends a heartbeat immediately, but no sooner than 20 ms after the previous one.
//
// # Sparse heartbeats
//
// While both nodes agree, each omits fast heartbeats as long as its media leaves the socket without a gap of 30 ms, but
// sends one every 200 ms. The timeout stays the same, and the source address of media counts like that of a heartbeat.
// A node agrees if its caller allows it, the peer is alive, the timeout is at its minimum, and it has lost neither
// media in the last second nor more than 0.2 % of its heartbeats. A path with loss or much jitter is therefore
// measured at the full rate.
//
// On a path that is as steady, heartbeats that are not sparse leave with the first media after 18 ms, or after 25 ms.
// They return to the common 20 ms once the media has paused for 30 ms.
//
// # Addresses
//
// While the peer's heartbeats arrive, heartbeats are sent to their source address. Otherwise they are sent to the
// peer's advertised addresses, at most [MaxAddrs], and to the last source address.
//
// # RTT and loss
//
// An RTT sample is the time from sending a heartbeat to receiving the first one that echoes it, minus the time that the
// peer held it. The package reports the RTT smoothed with a gain of 1/8, and the minimum of the last 10 s. Loss is
// measured for outgoing heartbeats, from the counts that the peer reports. It is averaged over about 64 heartbeats, or
// 256 at the fast rate, and excludes periods in which the peer was not alive.
package liveness
