// Package member tracks cluster membership by gossip, using hashicorp/memberlist over its own transport. It reports
// which nodes are members, their addresses and the metadata that each publishes. Room data and media never travel by
// gossip, and callers that need fast failure detection use the link heartbeats instead.
//
// # Wire format
//
// Packets (UDP) and streams (TCP) share one port. They carry memberlist's protocol, encrypted with AES-256-GCM under a
// key derived from the cluster secret ("gossip", see identity.GossipKey). Every packet and stream begins with
// memberlist's label header
//
//	244, length, label
//
// where the label is 16 hex digits derived from the secret ("gossip label"). The transport checks the label before it
// passes anything to memberlist, and drops traffic with a different label. It answers such a stream with its own label,
// so that both nodes can report that their secrets differ. It keeps no state for rejected packets or streams.
//
// The transport does the encryption, in memberlist's format. It sends under the keyring's primary secret, accepts the
// labels of all secrets, answers a stream under the secret that opened it, and closes it when that secret is removed.
//
// A push/pull carries Atoll's own data beside memberlist's (sizes in bytes): version (1), the sender's clock (8, Unix
// milliseconds), its name (10) and its domain (the rest). A node logs a different domain, and a clock offset of more
// than a minute that it sees twice in a row.
//
// # Queries
//
// A stream with a separate label ("gossip question label") carries one query and its response, each as
//
//	version (1), nonce (12), length (2), ciphertext
//
// The ciphertext is JSON ([Query], [Response]) encrypted with AES-256-GCM under a key derived from the secret
// ("gossip question"). The additional authenticated data is "atoll question" for a query. For a response it is
// "atoll answer" followed by the query's nonce, which binds the response to that query.
//
// Before it joins, a node sends a query to learn the cluster's domain and the address at which others see it
// ([SeedClient.Query]). It repeats that to learn which node is at an address, and its clock. A replayed query costs the
// responder one connection and reveals nothing to the attacker. A node serves at most eight queries at a time.
//
// All other requests use streams that begin with a TLS record, which go to [Config].AcceptTLS.
//
// # Metadata
//
// A node's name is derived from its public key. Its metadata has at most 512 bytes. Sizes are in bytes, and integers
// are big-endian:
//
//	1   version, 1
//	32  public key, Ed25519
//	    body, see below; later versions append fields, and readers skip what follows the known ones
//	64  signature over "atoll member metadata" and all preceding bytes
//
//	body: gossip address
//	      boot (8), issued (8), started (8)
//	      flags (1): 1 draining, 2 leaving, 4 location known, 8 serves DNS, 16 login enabled
//	      load (1)
//	      latitude (2), longitude (2)
//	      oldest (2) and newest (2) protocol version
//	      region (text), build (text)
//	      count (1) and link addresses
//	    * count (1) and media addresses, TURN port (2), TURN over TLS port (2)
//	    * URL (text)
//	    * DNS bitmap (1): the media addresses (bits 1 to 8) and link addresses (bits 16 to 128) at which the node
//	      serves DNS; 255 means all
//	    * HTTPS port (2), HTTP port (2)
//	    * certificate authority (4)
//	    * digest of the region bindings (4); omitted when it is 0 and nothing follows
//	    * port of XMPP over TCP (2); likewise
//	    * founding (8); likewise
//	address: length of the IP (1 byte: 4 or 16), IP, port (2)
//	text: length (1), printable UTF-8 of at most 48 bytes, or 90 for the URL
//
// The body of a node that is too old may end before any line marked with *. All times are Unix milliseconds.
//
// An alive message is rejected unless its name matches the key, the signature is valid, its address is the signed one,
// and boot and issued are at most a minute ahead of the local clock. Knowing the cluster secret is therefore not enough
// to impersonate a node or to change its address.
//
// # Ordering and address changes
//
// Metadata is ordered by (boot, issued): boot is when the node started, and issued is when it signed the metadata. The
// newest metadata wins regardless of memberlist's incarnation number. That number orders liveness only, because a
// restarted node begins with a low one. Memberlist rejects a known name with a new address. Since the address is
// signed, newer metadata updates memberlist's entry in place (see table.admit), so a node whose address changed is
// recognised at once.
//
// A node may receive metadata under its own name that is newer than its current metadata. If the address is its own,
// its clock went back between two starts, and it raises boot above the received value. If the address differs, another
// node is running with a copy of its key. The node logs an error, and whichever of the two started last is the member.
//
// A machine's address may change while its node runs ([List.Move]). The node keeps its sockets and its member table,
// signs metadata with the new address, and starts a new memberlist instance, which exchanges state with all members
// that were alive. A member that is not contacted again within 10 s is considered dead.
//
// Two names share an address after a node has restarted with an empty data folder. Both are pinged by name. The one
// that replies is the member, and the other is considered dead long before memberlist would detect that. Until one
// replies, the one that has been known for longer is the member. Any other name at the local node's address is
// considered dead.
//
// # Joining and healing partitions
//
// Every 5 s, for as long as it runs, a node exchanges state with addresses that belong to no live member. The interval
// is shorter after the start and after a member has joined. The addresses are those of the seeds, which are resolved
// again in each round, and four of the up to 64 members saved in the file "members": the two seen most recently and two
// at random. Partitions of any duration therefore heal. Failures are logged at most once a minute and are never fatal.
//
// A seed is an IP address or a host name, with or without a port. A name without a port is looked up as an SRV record
// (_atoll._udp.<name>) and, if there is none, as an address with port 7946.
//
// # Refused nodes
//
// A node whose protocol versions do not overlap with this one's is no member. It stays in gossip, so that an upgrade is
// noticed at once. While it runs, [List.Refused] lists it, and an error once a minute says which node to upgrade.
//
// # Strangers
//
// A node that [Config].Admission turns away does not enter gossip, so its cluster and this one lose sight of each other
// when no seed or stored member leads from one to the other. [List.Strangers] lists it until then.
//
// # Leaving and failure detection
//
// A leaving node signs metadata with the leaving flag and sends it directly to every member, twice, as a user message.
// This lets the recipients tell a graceful leave from a crash. Memberlist's probes detect a crash after about 9 s.
// Members that left or died stay listed for ten minutes.
//
// # Concurrency
//
// Memberlist's callbacks only update a table under a briefly held lock. One goroutine compares the table with what it
// last reported and calls [Config.Changed], which may block without affecting gossip but must not call Close. It then
// pauses for 25 ms per 50 members.
//
// Close stops all goroutines, except that a memberlist probe in progress may run for up to 8 s more, without side
// effects.
package member
