// Package edge is the WebRTC transport towards clients: one UDP port that carries ICE, DTLS and SRTP for every client
// of the node.
//
// It is a driver: it owns the sockets, its goroutines and the clock. Decisions are made by the engines below it:
// node/edge/ice (the ICE agent, which selects the candidate pair), node/edge/counter (packet indices, rollover counters
// and replay windows) and codel.go (whether a queue stands). DTLS handshakes use pion/dtls. SRTP with AES-GCM is
// implemented in srtp_gcm.go; the other profile uses pion/srtp. The sockets are node/edge/socket.
//
// # ICE sessions and transports
//
// An [ICESession] carries protected packets to and from one client. A [Transport] is one client's media state: SRTP
// keys, counters, replay windows and the DTLS association. A transport made by [Edge.NewTransport] owns an ICE session.
// When the transport moves to another node ([Transport.Export], [Edge.Import]), the session may stay behind: it is
// redirected ([ICESession.Redirect]) to whatever carries protected packets to the new node, and sends what comes back
// ([ICESession.Send], [Transport.SetPipe], [Transport.Deliver]). A standby has an ICE session without a transport
// ([Edge.NewICESession]), with the same credentials as the owner's session.
//
// # Contested clients
//
// When a holder and its standby lose each other, the client decides between them by the number of their nominations:
// [ICESession.Claim] outranks the holder's pair, [Transport.Fence] outranks the claim, and a transport that is imported
// from a record outranks both. A fence can come too late, and a client can resume at the standby. For 30 s the
// transport therefore sends nothing while the client's signalling is not here ([Signalled]). It ends without close_notify
// as soon as the client reports a sequence number that was not sent here, or has left 10 s of downlink unanswered.
//
// # Shards
//
// The edge has one shard per processor ([Config].Shards), at most 256, and only one where sockets cannot share a port.
// A shard has its own socket, send queue, timers and counters, and two goroutines. Its reader receives and runs the
// ticks. Its worker calls Pace and runs the tasks that others post to the [Shard].
//
// A transport belongs to one shard for life. Up to 16 transports of a room ([Member]) share a shard, so that the copies
// of a packet leave in one system call; the next goes to the shard with the fewest transports, where every room counts
// as at least 8. An ICE session that is made for no transport belongs to the first shard.
//
// The kernel steers a client's datagrams to the socket of its shard, by source address. The edge updates that table at
// most every 100 ms. Steering only saves work: any reader handles any datagram, so a client that changes its address
// loses nothing, and neither do those for which the table has no room ([socket.Socket]).
//
// A shard other than the first is dormant while it owns nothing and nothing is steered to it. Its reader then neither
// reads nor ticks, so an idle node wakes no more often for having many processors. While the edge has no transports,
// the first shard ticks only when an ICE session is due, and at least once a second.
//
// Ticks are 20 ms apart. While media arrives they are 19 to 30 ms apart, so that they need no wake-up of their own.
// A transport whose receiver rests ([Rester]) is ticked once a second.
//
// # Receiving
//
// The first byte demultiplexes a datagram (RFC 7983). A STUN binding request goes to the ICE session that its USERNAME
// names. Everything else goes to the session that owns its candidate pair, and a session owns a pair only after a
// binding request with the session's password arrived on it. DTLS and SRTP from any other address, and datagrams of any
// other protocol, are counted ([Edge.Stats]) and dropped. DTLS records that an outside attacker could use to end an
// association are dropped before pion sees them (see dtls_records.go).
//
// A packet is unprotected in the buffer it was read into and passed to the transport's [Receiver]. Up to 128 packets
// per session are buffered while the transport is not ready: until the handshake is complete and verified, and between
// export and redirection.
//
// RTCP arrives on a second socket of each shard, to which the kernel steers it, and wakes no goroutine: the reader
// polls it after it has read and sent media, at most every 4 ms, and with every tick. Where the kernel cannot steer,
// RTCP arrives with the rest. So a transport receives RTP in order and RTCP in order, except while its address moves to
// another socket, but the two are not ordered against each other.
//
// A receive batch ends when the socket is empty and no frame is incomplete: the first packets of a frame wait up to 2
// ms for its last one. A subscriber cannot use part of a frame, and a whole frame leaves as one datagram per client. A
// batch with STUN in it does not wait.
//
// # Sending
//
// [Transport.SendRTP] reserves the packet's index under the transport's lock and takes ownership of the buffer. Packets
// are copied next to each other and queued per client, in its shard. They wait while that shard has a batch in progress
// (of received datagrams, ticks, Pace calls or tasks) or is held ([Shard]), and otherwise leave at once. Then they are
// protected in place (AES-GCM; other profiles are protected in SendRTP) and sent with one system call per 64 clients.
// Packets of equal size for the same client leave as one datagram that the kernel or the network interface splits (UDP
// segmentation offload, GSO), where that works. Packets leave from the address that the client sent to. If the
// machine's addresses change, the sockets receive on all of them, and new clients are offered those of
// [Edge.SetAdvertised].
//
// The goroutine that ends a batch or a hold protects and sends the shard's packets, unless another is already doing so.
// At 1024 queued packets, or at 32 KB before another client, the caller sends them without waiting for the end. A large
// fan-out runs in parallel if its caller posts one task to each receiving shard.
//
// The same SSRC and index are never protected twice: [Transport.SendRTP] refuses. An index is used from the moment it
// is reserved, even if the packet is then not sent. For redundant audio, [Transport.Repeat] protects a packet once and
// sends it several times.
//
// A standby may continue with the same keys while this node still sends. The transport therefore refuses every index at
// or above the ceilings of that standby's record ([Transport.AddCeilings]), for each SSRC alone, in RTP and in RTCP.
//
// A receiver that paces its output more finely than the 20 ms tick asks for a call of Pace with [Transport.WakeAt]. One
// timer serves all transports of a shard, and it runs only while a request is pending.
//
// # Queue delay and overload
//
// Each shard has two queues, its socket and its tasks, and measures how long their oldest item has waited
// ([Edge.Load]). A queue is overloaded once that delay has stayed above 5 ms for 100 ms ([Edge.Overloads]). The edge
// only measures and drops; node/pressure decides what the rooms shed.
//
// An overloaded queue drops video that has waited for more than 20 ms, which bounds the delay of the audio behind it.
// The reader does so before it unprotects a packet, and takes all RTP for video that lacks [Config].AudioPayloadType. It
// never drops STUN, DTLS or RTCP for their delay. A shard refuses video tasks while 1024 tasks wait, and all at 4096.
//
// After [Edge.SetOverloaded], every queue drops late video, and a reader that has emptied its socket pauses for 3 ms,
// because larger batches are cheaper. The pause does not count as queue delay.
//
// # Life cycle of a transport
//
// The order is NewTransport, SetRemote, and then Receiver.Connected, once the handshake is complete, the client's
// certificate matches the signalled fingerprint and a candidate pair is valid. RTP and RTCP calls follow one at a time,
// each kind in order of arrival, with Tick and Pace running concurrently. Closed comes last and once, unless the owner
// has called Close or Export before. The owner must still call Close after Closed.
//
// The DTLS handshake is answered as soon as an authenticated connectivity check has arrived, even before the client's
// credentials are known here, so signalling does not delay its first flight.
//
// # Data channels
//
// A transport drops DTLS application data unless [Transport.AcceptDataChannel] was called. It then runs pion/sctp once it
// is connected, with a receive window of 272 KiB and one unsent message at most, and accepts one data channel. pion
// cannot export an association, so Export and Snapshot refuse such a transport. Its keys never leave this node, and no
// other node can repeat one of its record sequence numbers.
//
// # Sharing the port
//
// [Edge.Share] gives another ICE stack the datagrams that no session here owns, but only from addresses that have passed
// a check with the credentials it has claimed, and at a limited rate. The edge's own packets do not pay for that.
//
// # Panics
//
// A panic in a receiver that is a [Supervisor] aborts only that call. The edge does not recover from panics in its own
// code, because its locks and batches are shared by all clients.
//
// # Goroutines
//
// An edge has a reader and a worker for every shard, which CPU profiles label as reader-N and worker-N, and with several
// shards one goroutine that updates the steering. A transport has four (one of ours, three of pion/dtls) from its first
// DTLS record until the handshake is complete, and for 2 to 10 s after any later record; otherwise it has none. With
// SCTP it keeps them, and has four more (one of ours, three of pion/sctp). An ICE session has none. Each goroutine ends
// when its owner is closed.
package edge
