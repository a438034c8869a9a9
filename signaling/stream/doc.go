// Package stream implements the server side of XMPP client streams: XMPP over WebSocket (RFC 7395) with anonymous
// login, resource binding, and stream management (XEP-0198), which lets a session outlive its socket.
//
// # Structure
//
// Three types are engines, without sockets, goroutines or clocks: engine is the state machine of one stream from
// <open/> to <close/>, ledger is the stream management state of one session, and queue holds the output that waits for
// a socket.
//
// Three types are drivers. [Server] accepts WebSockets. A socket owns one reader goroutine, and a writer goroutine
// while it has something to write. A [Session] is the state that survives the loss of a socket.
//
// # Stream
//
// Each text message holds one element. The server answers <open/> with <open/> and the stream features. SASL offers
// ANONYMOUS and the mechanisms of [Login]. After authentication the client restarts the stream, then binds a resource
// or resumes a session. The session IQ is optional, and is answered if the client sends it.
//
// The client's JID is <uuid>@<domain>/<resource>, and a resource that the client requests is ignored. The first eight
// hex digits of the UUID are the endpoint id.
//
// On a stream error the server sends the error, then <close/>, and then closes the socket. A <close/> from the client
// is answered with <close/> and ends the session permanently. So does a WebSocket close with status 1001, which
// browsers send when a page is closed.
//
// After authentication, characters that are illegal in XML are stripped from the client's messages, because users paste
// them and browsers send them unchecked.
//
// Stanzas are passed to the [Handler] with their from attribute set to the client's full JID. A stanza whose from names
// somebody else causes the stream error invalid-from. This package answers an IQ of an unknown type or a request
// without an id with bad-request, and drops a result or error without an id. It also rejects a request that does not
// have exactly one child, and a second bind. All other IQs go to the handler.
//
// # Stream management
//
// From <enable/> on, iq, message and presence stanzas are counted in both directions. The counters never decrease and
// last as long as the session. The server requests an acknowledgement about every 16 stanzas or 32 KiB, and for any
// remainder with the next ping, or at once for [Session.AfterAck] and [Session.Probe]. A client that sends two XMPP pings within 2 s gets an unrequested
// acknowledgement every second from then on, which Jitsi clients take in place of a ping's answer.
//
// If the socket is lost without <close/>, the session is suspended for Limits.Resume, and stanzas for it are queued.
// The client reconnects with its resume token both in the URL (?previd=) and in <resume/>. An anonymous login with a
// valid previd takes over the old identity, and only the identity that owns a token can resume its session.
// Unacknowledged stanzas are then retransmitted. A second resumption replaces the first, whose socket is closed with
// the stream error conflict.
//
// A resume token has the form <node>-<16 characters><32 characters>, in the alphabet [A-Za-z0-9_-]. Its parts are the
// node that issued it, the session's address, and a secret of 192 random bits that is compared in constant time. The
// token is valid for the life of the session.
//
// # Several servers
//
// If the server does not know a token, whether in the URL or in <resume/>, it fetches the session from the other
// servers ([Elsewhere]). The socket waits for at most Limits.Fetch, and closing it ends the search. After that either the
// session has moved to this server or the client gets item-not-found, the same answer as for a forged token. If the
// search times out or cannot start, the socket is cut without an answer, so that the client tries again. The token
// does not change when its session moves.
//
// Before it accepts a stream whose session is not here, the server offers it to [Config].Divert, which may pass it on to
// another server. While [Config].Exhausted reports true, a WebSocket that binds a new session ends with
// resource-constraint.
//
// A server that takes a session over from a failed server has the counters of an earlier snapshot ([Session.Snapshot],
// [Server.Arrive]). The client may then acknowledge more stanzas than this server knows to have been sent, and the
// server accepts that. In the other direction, the client retransmits what it sent after the snapshot. To make that
// possible, the client's stanzas are acknowledged only up to the latest snapshot for as long as snapshots are kept
// ([Session.Guard]), because clients break when a counter decreases. A resumption waits for the next snapshot, for at
// most 1.5 s.
//
// # Idle sockets
//
// A client may keep a socket at its session's standby, with ?previd=TOKEN&standby=1. It is never passed on to another server and starts
// no search. Unless [Config].Standby knows the token, the server closes it without a message; it also does so when it is no longer the
// standby. An idle socket is pinged like any other, has no deadline, and carries three empty elements in urn:atoll:standby:
//
//	<ready/>    server: it stands by. This is the first message, and the answer to <lost/>.
//	<lost/>     client: its socket at the holder is gone.
//	<claimed/>  server: the holder has failed. The client has Limits.Negotiation to begin a stream.
//
// Any other message from the client begins an ordinary stream, which can resume a session but not bind one. That needs no <claimed/>,
// except at a server that refuses new streams. A login token in the URL is ignored, because it may be outdated by then: the client stays
// who it was in its session.
//
// # BOSH
//
// [Server.ServeBOSH] carries the same streams over BOSH (XEP-0124, XEP-0206), without stream management. The session id
// has the form of a resume token. internal/bosh orders the requests, and a poller drives it. A request is held for at
// most Limits.Hold. After 5 s without one the session is suspended, and the next request resumes it. A request for a
// session of another server is forwarded there ([Holders]); if that server cannot be reached, the session is fetched.
// Export loses nothing. After a failure, what the client sent since the snapshot is lost.
//
// # Order of handler calls
//
// Handler calls for one session are serialized and come in this order:
//
//	Bound or (after Import) nothing, { Stanza }, { Suspended, Resumed, { Stanza } }, [ Suspended ], Closed
//
// A resumption waits for a Stanza call that is still running for the old socket. Nothing else waits for the handler:
// Send, Close, Suspend, Export and Yield may be called from any goroutine, including from within a handler call.
//
// # Limits
//
// See [Limits]. If a client exceeds its rate, the server stops reading from it until it is within the rate again. If a
// client does not read, so that its queue of unsent or of unacknowledged stanzas overflows, its session ends with
// resource-constraint.
package stream
