// Package edge is the WebRTC transport towards clients: one UDP port that carries ICE, DTLS and SRTP for every client
// of the node.
//
// It is a driver: it owns the socket, its goroutines and the clock. Decisions are made by the engines below it:
// node/edge/ice (the ICE agent, which selects the candidate pair) and node/edge/counter (packet indices, rollover
// counters and replay windows). DTLS handshakes use pion/dtls. SRTP with AES-GCM is implemented in srtp_gcm.go; the
// other profile uses pion/srtp. The socket is node/edge/socket.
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
// RTCP arrives on a second socket of the same port, to which the kernel steers it, and wakes no goroutine: the read
// loop polls it after it has read and sent media, at most every 4 ms, and with every tick. Where the kernel cannot
// steer, RTCP arrives with the rest. So a transport receives RTP in order and RTCP in order, but the two are not
// ordered against each other.
//
// A receive batch ends when the socket is empty and no frame is incomplete: the first packets of a frame wait up to 2
// ms for its last one. A subscriber cannot use part of a frame, and a whole frame leaves as one datagram per client. A
// batch with STUN in it does not wait.
//
// # Sending
//
// [Transport.SendRTP] reserves the packet's index under the transport's lock and takes ownership of the buffer. Packets
// are queued per ICE session, in the shard that sends for it, and leave at the end of the read loop's current batch, or
// at once if no batch is in progress. Then they are protected in place (AES-GCM; other profiles are protected in
// SendRTP) and sent with one system call per 64 clients. Packets of equal size for the same client leave as one
// datagram that the kernel or the network interface splits (UDP segmentation offload, GSO), where that works. Packets
// leave from the address that the client sent to. If the machine's addresses change, the socket receives on all of
// them, and new clients are offered those of [Edge.SetAdvertised].
//
// There is one shard per processor. The goroutine that ends a batch protects and sends it; in a large batch, every
// shard but the first does its own part in parallel, on its own goroutine.
//
// The same SSRC and index are never protected twice: [Transport.SendRTP] refuses. An index is used from the moment it
// is reserved, even if the packet is then not sent. For redundant audio, [Transport.Repeat] protects a packet once and
// sends it several times.
//
// A receiver that paces its output more finely than the 20 ms tick asks for a call of Pace with [Transport.WakeAt]. One
// timer serves all transports, and it runs only while a request is pending.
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
// An edge has one for the read loop, which also drives the ticks, one that calls Pace, and one for every processor but
// the first. A transport has four (one of ours, three of pion/dtls) from its first DTLS record until the handshake is
// complete, and for 2 to 10 s after any later record; otherwise it has none. With SCTP it keeps them, and has four more
// (one of ours, three of pion/sctp). An ICE session has none. Each goroutine ends when its owner is closed.
package edge
