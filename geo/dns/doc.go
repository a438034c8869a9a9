// Package dns is the authoritative server for the cluster's own DNS zone. geo/dns/zone decides the zone's contents, and
// geo/place decides which nodes are near a client. This package is the driver: it parses and serializes messages with
// github.com/miekg/dns, but owns the sockets itself, because it enforces all rate and connection limits.
//
// # Delegation
//
// As a one-time step, the operator delegates the domain in the parent zone to the nodes' names, with their addresses as
// glue:
//
//	meet.example.org.             NS  ubiig7mfa4.meet.example.org.
//	ubiig7mfa4.meet.example.org.  A   192.0.2.1
//
// Two or three long-lived nodes are enough, because a resolver that queries one of them learns about the others. A node
// keeps its name for as long as it keeps its data folder.
//
// # Queries
//
// Queries of class IN for the domain and the names below it are answered authoritatively. All other queries get
// REFUSED: the server does not recurse and never sets RA. An opcode other than QUERY gets NOTIMP, an EDNS version other
// than 0 gets BADVERS (RFC 6891), and a malformed query gets FORMERR. A message that is itself a response is dropped.
// Answers preserve the case of the queried name.
//
// An EDNS Client Subnet option (RFC 7871) with a non-zero prefix length is used as the client's address, and the
// response echoes it with the scope for which the answer is valid. An option that has address bits set beyond its
// prefix, or a non-zero scope, gets FORMERR. Without the option, the query's source address is used. The server returns
// its node's name on request (NSID, RFC 5001).
//
// A UDP response has at most 1232 bytes, and no more than the query allows. A longer one is truncated and has TC set. A
// TCP connection can carry several queries, which are handled in sequence (RFC 7766).
//
// # Limits
//
// Over UDP, response rate limiting allows each network (IPv4 /24, IPv6 /56) 100 responses per second, with a burst of
// 200. Above that, every second query gets an empty response with TC, and the rest are dropped. A legitimate resolver
// then retries over TCP, which proves its address, and spoofed queries yield less traffic than they cost to send. The
// limiter tracks 16384 networks. While its table is full of active networks, all new ones share one token bucket.
//
// Each UDP socket is read by one goroutine per processor, up to four. They answer inline, and the kernel drops the
// queries that they cannot keep up with.
//
// The server holds at most 256 TCP connections, and 16 per network. A further connection evicts the oldest one of its
// network, or the oldest of all. A connection is closed after 10 s without a complete query, or after 100 queries.
package dns
