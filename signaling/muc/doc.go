// Package muc implements one multi-user chat room: the part of XEP-0045 that Jitsi clients use. It is an engine package
// without sockets, goroutines, clock or randomness. Time is an argument, and the stanzas to send and the events for
// other nodes are returned as a list of [Effect] values. The caller gives a room one stanza at a time.
//
// # State
//
// A room's data has two halves. The room state (subject, affiliations, grants, kicks, configuration) applies to the
// whole room; each of its fields is declared by a [room.Field], with its merge rule. The roster lists the occupants and
// their presence, and with it goes the table of pending relayed IQs. The history holds the last messages: each node
// keeps those that it received, and a node that opens the room copies another node's ([Room.History],
// [Room.MergeHistory]). The attendance is kept and copied in the same way ([Room.Attendees], [Room.MergeAttendees]): when
// up to 1,000 people joined and left, and how long they were present and spoke. When the last occupant of the whole
// room leaves from this node, the room state, the history and the attendance are dropped too.
//
// # Parts
//
// [Room] is a facade over parts that each have one job. room.go lists them, and dispatch.go says which gets which stanza.
//
// # Modules
//
// Features beyond presence, chat and roles are modules (signaling/module, [Config].Modules), among them the password
// and the lobby. They bound their own values, such as the length of a password. They greet an occupant with their state
// when it enters, arrives from another node ([Room.Greet]) or becomes a moderator. The stanzas of a module with a
// confirmed field are wrapped in [AfterConfirmation].
//
// While the lobby is on, a moderator's mediated invitation makes the invitees members; signaling/lobby tells them. If
// more than 250 members are absent at an invitation, not counting those invited in the last minute, all of them lose
// their membership.
//
// # Several nodes
//
// A room can span several nodes. Each has a Room with the whole roster, and delivers stanzas to its local occupants
// only. The two halves are replicated differently.
//
// The roster is the union of what each node announces about its local occupants. Local events are emitted as [Joined],
// [Updated], [Left], [Groupchat] and [DirectedToRemote]. Remote events are passed to [Room.Appear], [Room.Change],
// [Room.Vanish], [Room.DeliverGroupchat] and [Room.Directed]. They are trusted as far as they are well-formed: they are
// sanitized like client input, what cannot be parsed is ignored, and no other node can act for a local occupant. The
// caller must ensure that a node acts only for its own occupants. A stanza from an occupant who is not visible at this
// node is dropped.
//
// Only the sequencer ([Room.SetSequencer]) writes the room state. It checks and applies the command of an owner or
// moderator, and emits [Write] as the first effect of the call. A caller that applies effects in order therefore
// informs the other nodes before any client has the answer. Every other node emits a [Command] for the sequencer's
// Room, whose answer is a [Deliver] to the remote client. Writes return to every node through [Room.SetState], which
// compares them with the current state. Unchanged values have no effect, so a Room finds nothing new in its own writes,
// and its state after a write is the same as after SetState with that write. Requests for the configuration or for
// lists are answered by the client's own node.
//
// The roster is ordered by (join time, nick). The serving node stamps the join time, so the order is the same at every
// node. A kick ends the occupancies of a nick that joined up to its time: it applies wherever and whenever it is
// received, and does not affect a rejoin. An occupant whom the room state excludes is hidden, even if its node does not
// know that yet. It stays hidden until it is gone, or becomes visible when the room state allows it again. The same
// holds for a remote occupant with the nick or the JID of an occupant who is already present.
//
// An occupant moves to another node without any stanza: [Room.Remove] with [Moved] at the old node, [Room.Admit] at the
// new one, [Room.Appear] at all others. If no node announces its arrival within a minute, it is gone (status 333). An
// IQ that is in flight from or to it may lose its response.
//
// # Occupants
//
// An occupant's nick is its endpoint id. If the localpart of its JID begins with eight hexadecimal digits and a hyphen,
// the nick must be those digits; otherwise it may be any eight lower-case hexadecimal digits. Every other nick, a
// change of nick and the nick of the focus are refused with not-acceptable. The focus is an occupant that the room
// itself provides, with the nick "focus", the affiliation owner and the role moderator. It is never counted and never
// leaves. Every node shows its own.
//
// When login is enabled ([Config].Rights), hosts own the room while they are present, and followers never become its
// founder, nor a stand-in unless an owner has promoted them. A node describes its client's login in the presence
// (urn:atoll:login, and Jitsi's identity element).
//
// An occupant without media ([Rights].ChatOnly) is marked in its presence, with or without login, and is a follower. It
// is refused a name (XEP-0172) that another occupant has, with conflict.
//
// An encoder ([EncoderJID]) passes login, password and lobby, because its node has checked the stream key. It cannot open
// a room or moderate one. Its kick replaces the stream key.
//
// A caller ([CallerJID]) is a guest who cannot open a room or moderate one either. A moderator's invitation, which needs no lobby
// for a caller, takes the place of its login and password.
//
// A join that only [Limits].Occupants keeps out is refused with <overflow xmlns="urn:atoll:broadcast"/> if the room can
// have viewers. During a broadcast that has a pass for watching, and the error's text has the link. Holders of tickets,
// moderators, encoders and viewers who are invited on stage have reserves beyond that limit, but not beyond a module's.
//
// Rooms are non-anonymous: items carry the real full JID. Owners are affiliations in the room state, by bare JID, and
// survive a rejoin. A grant of the moderator role alone is a field by nick; it ends when the occupant leaves or is
// removed, but not when its connection is lost. An admin is stored as a member with such a grant for its bare JID.
// A visitor is an occupant whose seat or nick has lost its voice.
//
// # Ownership
//
// Roles are stored. In a meeting without an owner, the sequencer writes the seat of the first participant as its founder
// and owner. Every occupant of that seat moderates, also while its connection is lost. Until a founder is written,
// each node presumes the first participant to be it.
//
// While no owner is connected, the sequencer writes a stand-in: the most senior connected moderator whom an owner has
// promoted, or else the most senior connected participant. One deadline delays that: 3 seconds after an owner's node has
// crashed or stopped, and 30 seconds after the room state was restored ([room.Restoration]). The stand-in's role and the
// roles that it grants are interim: they are ordinary affiliations and grants with a mark
// ([room.FieldInterim]), and they end when an owner is connected again. The holder of an interim role cannot demote, kick
// or ban an owner, nor end the meeting while an owner may be in it. An owner who returns with a ticket passes the
// password and the lobby.
//
// # Meetings
//
// [Room.SetMeeting] replaces the room state by that of another meeting. It removes the local occupants whom that meeting
// would refuse before it tells anybody anything of it. A room with only bots and encoders is vacant ([Room.IsVacant]);
// the caller decides what ends then.
//
// # Admission
//
// [Decide] is the one decision on who may enter or open a meeting, and [Admission] gathers its inputs. An occupant is
// checked again when its login changes ([Room.RefreshRights]), when its node learns of a restriction late
// ([Room.Readmit]), and in [Room.SetMeeting].
//
// A ban names a JID, and holds for the user who was logged in with it until that JID's ban is lifted. A kick or a ban
// also withdraws the keys and links that the person was given, unless a user removes another of their own devices.
//
// # Seats
//
// Every stream has a new JID, so the room state does not recognize a client that reloads or rejoins. A client that
// holds tickets ([Room.Redeem]) has a stable identity, its seat: the bare JID of its first occupancy, which travels in
// its presence as the occupant id of XEP-0421. The affiliations, grants and kicks of a seat apply to its occupants, and
// an occupant who returns to a seat keeps its place in the join order. So a return writes nothing, and what a moderator
// decided in the meantime still applies. A kick ends the seat's rights. A claim that names only the seat, as a
// browser's seat token does, gets the seat's roles and a new place in the join order. It passes the lobby only for
// a moderator, or while the seat has an occupant. The caller ends what a seat has with its user's login
// ([Room.KickSeat], [Room.DemoteSeat]).
//
// # Places
//
// Once a meeting has had a breakout room, an occupant who sends unavailable presence stays in the main room's roster,
// in transit. The others see it leave. The caller then moves it to a breakout room ([Room.Relocate]) or removes it, and
// a join brings it back without a new admission. One without media leaves at once. Each change is emitted as [Relocated], and the place travels in the
// presence. An occupant who is away keeps its role. It gets no presence or chat of this room, only the notices of the
// modules that apply to the whole meeting, and may still administer the room and invite.
//
// A breakout room is another Room. It takes an occupant's role and seat from the main room, through [Rights].
//
// # Messages
//
// A groupchat message with a body and no id is given one. A message may amend an earlier one: its author may edit it
// (XEP-0308, or Jitsi Meet's editChat) or retract it (XEP-0424), and a moderator may remove it (XEP-0425), which the
// room announces from its bare JID. One message holds at most two amendments. The room checks authorship only for
// messages in its history; clients check the rest. The history holds the result of an amendment, not the amendment. It
// holds 500 messages and 512 KiB, each with its sender's name and [module.Mark], and up to 44 reactions of at most 1 KiB,
// which displace no message. Of encrypted chat it holds only who wrote when, because no later joiner has the key. The
// sequencer applies amendments to pinned messages too.
//
// A joiner gets the last 20 messages. For the others an occupant sends the room an IQ get with
// <history xmlns="urn:atoll:chat" before="cursor"/>, at first without a cursor. The result is a [module.HistoryPage] of
// about 100 messages or 32 KiB. A cursor is valid at one node. [module.HistoryChanged] tells the occupant to begin again.
//
// A private message with a body that does not arrive is answered with an error: by the recipient's node ([Room.Bounce]),
// when that node cannot be reached ([Room.FailDirected]), or when a recipient leaves whose connection was lost.
//
// # Order of stanzas
//
// A joiner receives this burst:
//
//  1. the presence of the focus;
//  2. the presence of the other occupants, in join order;
//  3. the greetings of the modules that greet early, such as the room's metadata;
//  4. its own presence, with status 100 and 110, and 201 if the join created the room;
//  5. the last 20 messages with a body and their reactions, marked as delayed (XEP-0203), as far as it asks for them;
//  6. the subject, which is empty if none was set, and comes from the room if its author has left;
//  7. the greetings of the other modules.
//
// The other occupants receive the joiner's presence before the joiner does. [Joined] and [Updated] follow the stanzas
// that they describe. [Left] precedes them, so that an occupant's sources can be removed before it is seen to leave.
// [Groupchat] follows the deliveries. A join by a current occupant is answered with the same burst, without the
// history and the greetings.
//
// # Sanitizing client stanzas
//
// The following are removed from a client's presence and messages at any depth, together with the direct child that
// contains them: muc and muc#user elements (the former holds the password), delays, occupant ids, hats, everything in
// the namespace of the focus, and status codes. The following are removed as direct children: identity, permissions,
// and region and features in a namespace of Jitsi. Messages also lose forwarded addresses, injected display names and
// stanza ids. Groupchat messages lose the sender's nickname (XEP-0172) as well; the history takes it from the sender's
// presence. A subject next to a body, or in a private message, is removed, because Jitsi clients would show it as the
// room's subject. In presence the room's muc#user element comes first, because Jitsi clients use the first one that
// they find at any depth. Everything else passes byte for byte, except the largest elements of a presence that exceeds
// [Limits].Presence.
//
// # IQs
//
// Every get and set from a local client is answered or passed on as an effect. An IQ to room/nick is relayed with the
// sender rewritten to its occupant JID. A result or error passes only in response to a request that was relayed in the
// other direction with the same id, once, and within [Limits].PendingTimeout. Between two nodes both track the request:
// the responder's node so that the response passes once, the requester's node so that the requester is told when the
// responder is lost. A ping to the sender's own occupant JID (XEP-0410) is answered locally. Everything to room/focus
// is emitted as [FocusIQ].
package muc
