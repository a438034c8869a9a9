// Package simnet is an in-memory network. Inside a testing/synctest bubble its time is virtual: a simulated day takes
// only its CPU time, and durations are exact.
//
//	network := simnet.New(seed)
//	defer network.Close()
//	a, b := network.Host("10.0.0.1"), network.Host("10.0.0.2")
//	network.Connect(a, b, simnet.Link{Delay: 40 * time.Millisecond, Loss: 0.02})
//	conn, err := a.ListenPacket("udp", ":10000")
//
// # Topology
//
// A [Host] has addresses, UDP-like packet sockets and TCP-like streams. A [NAT] has a public address and hosts behind
// it. The hosts and NATs of one address space are each a [Site]. Every pair of sites has two directions, each with its
// own [Link], cut state and [Stats]. A host behind a NAT uses the NAT's directions, and reaches the NAT without delay.
// A direction without its own link uses the network's default, which is initially ideal. A site reaches itself without
// delay.
//
// # Links
//
// A packet is dropped if the direction is cut, if it exceeds the MTU, by random loss, or if the bottleneck queue is
// full. Otherwise it leaves the queue in turn and arrives after delay plus jitter, in order unless the link reorders.
// Sizes count the payload only. A link change or a cut affects only later packets; those in flight arrive.
//
// # Streams
//
// A stream is delivered reliably and in order, in segments of at most 1400 bytes. A lost segment is retransmitted after
// max(200 ms, two RTTs) with exponential backoff, and the connection fails after 15 retransmissions. Connecting takes
// one RTT. A writer blocks when the peer has 256 KiB unread, and segments wait in a full queue instead of being
// dropped. There is no congestion control.
//
// # Randomness
//
// Each direction has its own generator, seeded from the network's seed and the two sites' addresses, and draws twice
// per packet. A direction's behaviour therefore depends only on the order of its own packets, and a test that sends
// from one goroutine is exactly reproducible. Packets with the same arrival time are delivered in sending order.
//
// # Shutdown and faults
//
// The network runs on one timer and has no goroutines. [Network.Close] closes every socket and drops the packets in
// flight, so that a bubble can end. [Host.Close] simulates a power loss: the sockets close and no peer is notified.
// [Host.Kill] ends only the process, and [Host.Stall] delays the host's packets.
package simnet
