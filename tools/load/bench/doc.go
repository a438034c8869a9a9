// Package bench measures a node beside its last release and other servers, in one run and under the same load.
//
// # Servers
//
// Every server is a separate process: the node, its last release, plain pion with or without the default interceptors (package
// plain), and Debian's Janus (package janus). All of them run for a whole scenario, with their clients joined. In a scenario
// that needs most of the machine ([Scenario.Heavy]), they run one after the other.
//
// # Load
//
// Each client negotiates ICE, DTLS and SRTP on its own socket. One goroutine sends for all publishers of a server, and one reads for
// all receivers (package socket), so the generator costs a fraction of any server. Receivers decrypt, send a receiver report every
// second, and send transport-wide feedback ten times a second if the server asks for it. By default they use no UDP GRO, so the kernel
// segments on the server's account, and they poll, so the server does not pay for waking them.
//
// A window is discarded if the generator skipped more than 2 % of its plan, less than 99 % arrived, or the median latency exceeded
// 20 ms. At most as many windows are repeated as were asked for. Fewer than three valid ones are inconclusive, which fails the run.
//
// # Ordinary meetings
//
// These scenarios come first: 20 calls of two, 10 meetings of four, and an office day of 52 people in meetings of 2 to
// 20, of whom 34 are muted. Cameras send Chromium's VP8 in one encoding, each with its own phase and place in the
// trace. The generator's timer has a grain of about 1 ms, so packets that are due within it leave together.
//
// Each runs on one node, and split: every second person is at a second node, everybody has a warm path, and the CPU
// time is that of both nodes. The run fails if a client has moved or has no standby, before or after the windows.
//
// The release, the node and, beside a split scenario, the same meetings on one node take turns in short windows,
// forwards and backwards. The others stay joined meanwhile. Each round gives one ratio. Allocations have a window of
// their own. Plain pion and Janus follow alone, on one node; the meetings share one room of Janus.
//
// A muted microphone sends 50 packets a second, or Chromium's two in 420 ms if the node's offer asks for DTX. The peers
// always get DTX. Silence does not count as delivered. No client sends sender reports.
//
// In 500-muted, rooms of ten are at one node. Everybody pings as the page does, and keeps an idle TLS socket at the
// standby. Nothing is delivered, so the figures are per participant and second, and there is no latency. The node
// must have read what was sent. Without DTX, the generator needs most of a core.
//
// The run ends with the headline: the ratios that headline.go lists, and every scenario's p99 latency relative to the
// release.
//
// # Regression check
//
// On a shared machine, the CPU time of one binary varies by a quarter from one window to the next. So the node and the release are
// loaded at the same time, in pairs of short windows, and each pair gives one ratio of CPU per packet. A heavy scenario loads them
// in turn, in alternating order.
//
// The median ratio of each scenario has a wide limit. The median over the pairs of all other single rooms on one node has the narrow
// one: it has the most samples, and every scenario starts new processes, which averages out their placement in memory and on cores.
// Both are printed with their 95 % confidence interval.
//
// # Figures
//
// For the figures and the comparison with other servers, the load goes to one server at a time, in an order that rotates.
//
// CPU is the server's user and system time per delivered packet. It includes receiving and, on loopback, the kernel's work for the
// receivers' sockets. Latency runs from the send time in the payload to the kernel's receive timestamp.
//
// For a cluster, the senders' node also has a figure per packet sent to it, less its idle load. Each packet wakes the reader, the
// link's pump and two goroutines of QUIC. These wake-ups are most of the figure, which therefore falls as the packet rate rises.
//
// The kernel's floor is the CPU time of a thread that only sends the same datagrams, at the same times, with sendmmsg and GSO.
//
// Memory is the growth of the resident set from the server's start, divided among the participants. It includes fixed costs, and
// the pages of the program's file, which the kernel maps and drops by the megabyte. The "own" figure leaves that file out. The
// memory-* scenarios start the node from disk, so that their figures do not depend on how the file was written.
//
// The round trips of a join are those that a client waits for until its first media packet, from the TCP handshake and without TLS.
//
// # Other scenarios
//
//   - Memory: see [MemoryBench].
//   - The class of 100: three speak and have a camera, and everybody sees the first at 720p and the others at 180p. The other 97 send
//     50 packets of silence a second, as a muted Chromium does without DTX.
//   - Standby records: their share of the nodes' CPU profiles in a room of 450 on three nodes. It leaves out what the links spend on
//     the records' frames, and the background work of the garbage collector.
//   - Recordings: the node's CPU time and memory while it records 20 meetings, less those of the same meetings unrecorded.
//   - Viewers: 400 arrive at three nodes within 10 s, and wait for a complete keyframe. Traffic between nodes and signalling to
//     participants are compared with those for 10 viewers, in windows that start after the arrivals and their keyframe requests.
//     The same with 1,000 runs only by name, because it saturates two cores.
//   - Shards: each goroutine's share of the packet work in a CPU profile, and the runtime's total wait for locks.
//   - Overload and failover: nodes run under a CPU quota, which stops and continues their process.
//
// tools/README.md lists the limits and goals. Only a limit fails the run ([Report.Err]).
package bench
