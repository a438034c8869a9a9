// Package conference runs the share of a meeting that lives at one node: one event loop, which orders everything in the
// main room and its breakout rooms.
//
// A [Conference] is one of these rooms. It owns four kinds of engine and calls them from the loop only: the XMPP room
// (signaling/muc), one Jingle session per participant (signaling/focus), the forwarding decisions (node/sfu) and the
// room's replica (cascade/room). It owns no socket. A client's XMPP stream, transport and bridge channel put events into
// its mailbox, and the loop sends to them without blocking.
//
//	stream ─────stanza──▶ ┌────────────┐ ──▶ muc ───▶ stanzas to local clients
//	transport ─connected▶ │ mailbox →  │ ──▶ focus ─▶ Jingle to one client
//	channel ───message──▶ │   loop     │ ──▶ sfu ───▶ source maps, forwarding tables
//	                      └────────────┘
//
// RTP never passes through the loop. A transport hands packets directly to its SFU participant, and a link does the
// same for participants of other nodes. [Rooms] finds the conference for a stanza, a bridge channel or a request of the
// admin API.
//
// # Structure
//
// The Conference itself only dispatches the engines' effects (effects.go) and the frames of other nodes (frame.go).
// Effects are applied depth first: whatever an effect causes is applied before the next effect of its batch.
//
// Its state belongs to parts (node/part), which parts.go builds and lists. A part depends on the shared core and on
// earlier parts, and reaches later ones only through effects. Those for replication and for media between nodes live in
// node/mesh/replication and node/mesh/exchange.
//
// # Ticks
//
// A round calls every part. There is one after each batch of events, and when a part's deadline comes. The few parts
// that media keeps busy are routine: each runs alone when it is due, and a round follows only if it causes effects. In
// a room with transports, a round with effects is followed by another at the next [part.NextTick], and the statistics
// cause one every two seconds. That bounds the delay of a part that watches something outside the loop, and is all that
// a quiet room ([sfu.Room.IsQuiet]) at one node does. A snapshot causes no round there.
//
// # Features
//
// The conference imports no feature. Each adds its parts ([Rooms.AddParts]), which seam.go builds and offers frames,
// stanzas and departures. An occupant that a feature speaks for (occupant.go) is a participant without a stream or a
// Jingle session, and passes the same admission as a client.
//
// # Other nodes
//
// A room may span several nodes, each with its own conference for its own clients. The replica carries what the other
// nodes must know: the occupants, their sources and messages, and the room state. A conference opens once the directory
// has said whether the room exists and the nodes that hold it have sent their state and occupants, or after
// [mesh.LookupTimeout]. Every entrance waits for that, and for nothing else (opening.go).
//
// The replica's room state is authoritative. At the sequencer's node the MUC writes to it. Other nodes forward stanzas
// that would change it to the sequencer, and answer the client when the change has come back. A node subscribes to
// remote media (cascade/route) while a local participant wants it, and sends media to the nodes that subscribe.
//
// A participant from whom nothing is received for five seconds, or whose node is unreachable or has restarted, stays in
// the room until its session ends. The others are told that its connection is lost, and it is no company. If it is
// the only owner, another occupant stands in.
//
// A client that resumes here after a crash learns within a second who has left at live nodes in the meantime. It keeps
// listing the other occupants of its crashed node until they resume or their minute is over, and nobody stands in for
// an owner among them for three seconds.
//
// # Standing by
//
// The standby of a participant ([Rooms.StandBy]) follows a room that it does not hold: it keeps a read-only copy of the
// replica and the history (follow.go). That is no conference and has no lease, so it takes no part in the meeting and
// nothing counts it. An adoption after a crash opens the room with the copy at once. It waits only for live holders
// that the copy lacks. Every other entrance discards the copy and asks the cluster.
//
// After a takeover, media flows while the stream is suspended, on the SSRCs that the client knows. A client without SSRC
// rewriting gets new ones when it resumes, and only if sources have changed since its record. A client whose bridge channel
// has not reopened 8 s after the takeover, and 2 s after it resumed, gets a new session: as soon as it has missed a source
// map, else when nobody has spoken for a second, and after a minute at the latest.
//
// A node that learns that another one has taken a session over cuts its socket and says nothing, so that the client
// resumes there. A holder whose client has accepted a new media session since outranks the standby ([session.Ownership]).
//
// # Meetings
//
// A meeting without a participant is vacant, whichever bots, encoders or nodes have stayed. It is over if a node has seen
// its last participant leave and has said so in a checkpoint (closing.go), and interrupted otherwise. Who enters next
// decides what becomes of it (meeting.go, ticket_redemption.go):
//
//	                           interrupted                            over
//	a session of the meeting   continues it                           continues it
//	a ticket of the meeting    continues it                           reopens it, unless it was ended for all
//	a seat token of it         continues it, if it passes its         is anybody else
//	                           restrictions
//	anybody else               must pass its restrictions, and        begins a meeting that inherits nothing
//	                           begins a meeting that inherits them
//
// An interrupted meeting is set aside for two minutes, in which any of its participants brings it back. When one meeting
// replaces another (cascade/room), the local occupants are admitted again before they are told anything of it. History,
// commands and waiting guests count only from nodes that hold the same meeting.
//
// # Admission
//
// Where users log in ([Login]), a conference request is answered like the join that follows it: a user who may not
// open the room waits until it is occupied.
//
// The lobby and the breakout rooms of a meeting refuse a client whose link has another key than the meeting's, as the
// main room does. A ticket counts only with the key of its meeting.
//
// Clients that ask for tickets (node/conference/ticket) get them. A ticket returns a client to its seat and restores the
// room after a restart.
//
// Whoever could enter without a password or the lobby may ask beforehand who is there (node/conference/preview).
//
// A large room admits joins only as fast as the joining clients read everybody's presence (internal/joinqueue).
//
// The main room's conference drives the lobby (signaling/lobby). A waiting guest keeps the conference open, but is in no
// roster and has no media. A client whom the login rules refuse cannot wait.
//
// # Stored rooms
//
// A stored room restricts what the login allows. Its part ([Config].StoredRoom) decides that, and the conference keeps the
// host keys that clients present.
//
// # Breakout rooms
//
// A breakout room is a conference on the loop of its main room, which opens before it and closes after it. Its visitor
// stays a participant of the main room, without media. Joins, roles, kicks and the configuration go to the main room
// (breakouts.go), which admits only its own participants and tells the breakout room who moderates and which rules hold (visitors.go).
//
// A session has one epoch in both rooms ([session.Ownership]), and a node that loses it in one loses it in both. The
// breakout room makes the visitor's standby record, which includes its membership in the main room.
//
// A participant may be between two rooms for 15 s before it leaves the meeting, and may stay for 10 s in a breakout room
// that was removed.
//
// # Panics
//
// A panic in a meeting's loop, or in a call from the edge or a link into one of its SFUs, ends its rooms at this node and
// nothing else. It is logged once with its stack and counted ([Rooms.Panics]). The other nodes see this node leave.
// Its clients get a stream error, reconnect and join a new conference, which takes the room state from the nodes that
// hold the room or, if there are none, from its clients' tickets. A panic while a stanza is routed ends that stream.
//
// A panic that starts in code shared by all rooms still ends the process, even if a room made the call: the edge with
// its send batches, the mesh with its links and directory, the stream server, login and hand-over. So does a panic
// while a stream or a bridge channel is read and parsed.
//
// # Order and choices
//
// Clients can rely on this order: an occupant's presence precedes its sources, a source map precedes the media of its
// slots, and a participant's Jingle session ends before its unavailable presence. A map travels on another connection than a
// presence, and is repeated if it may have overtaken that of an owner.
//
// These choices are made where the design is silent:
//
//   - A participant is invited once its features are known and somebody else is in the room.
//   - A recording or a broadcast counts as somebody else, with or without viewers.
//   - A client that only chats (node/gateway/c2s) is never invited, and is no company for others.
//   - A session that the client terminated without requesting a restart stays ended until the client joins again. An
//     occupant may do that, and gets a new session.
//   - A new session replaces a transport that fails while the stream is alive, even before the client's answer is read,
//     and an offer that is not accepted within a minute.
//   - The bridge channel is offered as a WebSocket. A client that supports SCTP and has not opened the WebSocket 4 s
//     after its media connected gets a new session with SCTP instead, and so are all its later sessions, also at other
//     nodes. A client that declines SCTP gets the WebSocket again. A new session replaces one whose data channel closed.
//   - After four sessions in a row, a participant gets one every ten seconds, so that a client that restarts forever
//     costs the others little.
package conference
